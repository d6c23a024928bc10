package eventlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/logserver/batch"
)

// mixedFormats returns a message in format 0, a compressed message in format 1, and a batch.
func mixedFormats(t testing.TB) []byte {
	encode := func(m interface{ AppendTo([]byte) []byte }) []byte {
		b := m.AppendTo(nil)
		binary.BigEndian.PutUint32(b[lengthAt:], uint32(len(b)-lengthEnd))
		binary.BigEndian.PutUint32(b[lengthEnd:], crc32.ChecksumIEEE(b[formatAt:]))
		return b
	}
	inner, err := batch.Compress(batch.Gzip, slices.Concat(
		encode(&kmsg.MessageV1{Magic: 1, Timestamp: 10, Value: []byte("b")}),
		encode(&kmsg.MessageV1{Magic: 1, Offset: 1, Timestamp: 20, Value: []byte("c")})))
	if err != nil {
		t.Fatal(err)
	}
	var w batch.Builder
	w.Add(30, nil, []byte("d"), nil)
	last := w.Seal(batch.Producer{ID: -1})
	batch.SetBase(last, 7)
	return slices.Concat(encode(&kmsg.MessageV0{Offset: 3, Value: []byte("a")}),
		encode(&kmsg.MessageV1{Magic: 1, Offset: 6, Attributes: int8(batch.Gzip), Timestamp: 20, Value: inner}), last)
}

func TestOldMessagesAreConvertedToBatches(t *testing.T) {
	raw, d := mixedFormats(t), kgo.DefaultDecompressor()
	converted, err := convertOldMessages(slices.Concat(raw, raw[:20]), d) // the broker has cut off the last message
	if err != nil {
		t.Fatal(err)
	}
	b := Batch{packed: &packedRecords{raw: converted, left: 4}}
	records, err := b.Take(new(Piece), 4)
	var got []string
	for _, r := range records {
		got = append(got, fmt.Sprintf("%d %s %d", r.Offset, r.Value, r.Timestamp.UnixMilli()))
	}
	if want := []string{"3 a -1", "5 b 10", "6 c 20", "7 d 30"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	raw[lengthEnd]++
	if _, err := convertOldMessages(raw, d); !errors.Is(err, ErrCorrupt) {
		t.Errorf("a wrong checksum: %v", err)
	}
}

func FuzzOldMessages(f *testing.F) {
	f.Add(mixedFormats(f))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if _, err := convertOldMessages(raw, kgo.DefaultDecompressor()); err != nil && !errors.Is(err, ErrCorrupt) {
			t.Error(err)
		}
	})
}
