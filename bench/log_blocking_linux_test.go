package bench

import (
	"bytes"
	"testing"

	"github.com/gemello/gemello/persistence/logserver/batch"
)

func TestOneRecordIsABatch(t *testing.T) {
	for _, size := range []int{0, 10, 150, 5000} { // lengths of one byte and of more
		value := bytes.Repeat([]byte{'x'}, size)
		b := oneRecord([]byte("device"), value, 1_700_000_000_000)
		if _, err := batch.Check(b); err != nil {
			t.Fatalf("%d bytes: %v", size, err)
		}
		for r, err := range batch.Records(b, 1<<20) {
			if err != nil || string(r.Key) != "device" || !bytes.Equal(r.Value, value) || r.Timestamp != 1_700_000_000_000 {
				t.Errorf("%d bytes: got key %q, %d bytes at %d, %v", size, r.Key, len(r.Value), r.Timestamp, err)
			}
		}
	}
}
