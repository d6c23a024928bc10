package eventlog

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/gemello/gemello/persistence/logserver/batch"
)

func TestBatchesAreCompressedWhereThatPays(t *testing.T) {
	random := make([]byte, 100_000)
	source := rand.New(rand.NewPCG(1, 2))
	for i := range random {
		random[i] = byte(source.Uint32())
	}
	var p packers
	for _, tc := range []struct {
		name  string
		value []byte
		codec batch.Codec
	}{
		{"nothing", nil, batch.None},
		{"little", bytes.Repeat([]byte("a"), 900), batch.None},
		{"enough", bytes.Repeat([]byte("a"), 1000), batch.LZ4},
		{"more than a block", bytes.Repeat([]byte(`{"temperature":21.5}`), 50_000), batch.LZ4},
		{"noise", random, batch.None},
		{"after noise", bytes.Repeat([]byte("b"), 1000), batch.LZ4},
	} {
		t.Run(tc.name, func(t *testing.T) {
			var b batch.Builder
			b.Add(1, nil, tc.value, nil)
			p.compress(&b, batch.LZ4, 1000)
			sealed := b.Seal(batch.Producer{})
			h, err := batch.Peek(sealed)
			if err != nil || h.Codec() != tc.codec {
				t.Fatalf("codec %s, %v; want %s", h.Codec(), err, tc.codec)
			}
			for r, err := range batch.Records(sealed, 2<<20) {
				if err != nil || !bytes.Equal(r.Value, tc.value) {
					t.Errorf("came back as %d bytes of %d, %v", len(r.Value), len(tc.value), err)
				}
			}
		})
	}
}
