package batch

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"
)

func TestRecompress(t *testing.T) {
	recs := []rec{{delta: 0, key: []byte("k"), value: bytes.Repeat([]byte("v"), 1000)}, {delta: 1, time: 5, value: []byte("w"), headers: 2}}
	for from := None; from <= Zstd; from++ {
		for to := None; to <= Zstd; to++ {
			t.Run(fmt.Sprintf("%s to %s", from, to), func(t *testing.T) {
				b := build(t, from, recs, nil)
				before := slices.Clone(b)
				var u Unpacker
				got, err := u.Recompress(b, to, 1<<20)
				if err != nil {
					t.Fatal(err)
				}
				if !bytes.Equal(b, before) {
					t.Error("the batch was changed")
				}
				c, err := Check(got)
				if err != nil || c.Codec() != to || c.Size() != len(got) {
					t.Fatalf("%+v of %d bytes: %v", c.Header, len(got), err)
				}
				was, _ := Peek(b)
				was.Length, was.CRC, was.Attributes = c.Length, c.CRC, c.Attributes
				if c.Header != was {
					t.Errorf("the header is %+v, was %+v", c.Header, was)
				}
				var have, want []string
				for r, err := range Records(got, 1<<20) {
					if err != nil {
						t.Fatal(err)
					}
					have = append(have, string(r.Raw))
				}
				for r, err := range Records(b, 1<<20) {
					if err != nil {
						t.Fatal(err)
					}
					want = append(want, string(r.Raw))
				}
				if !slices.Equal(have, want) {
					t.Errorf("%d records, want %d", len(have), len(want))
				}
			})
		}
	}
	var u Unpacker
	if _, err := u.Recompress(build(t, Zstd, recs, nil), Gzip, 100); !errors.Is(err, ErrTooLarge) {
		t.Errorf("beyond the limit: %v", err)
	}
}
