package store

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestALargeBatchKeepsItsValuesOnDisk(t *testing.T) {
	fs := vfs.NewMem()
	s := open(t, fs)
	key := func(i int) []byte { return fmt.Appendf(nil, "k%05d", i) }
	value := func(i int) []byte { return bytes.Repeat(key(i), 1+i%2*1400) } // short and long in turn
	const count = 5000
	b := s.NewBatch()
	for i := count - 1; i >= 0; i-- {
		b.Set(key(i), value(i))
	}
	b.Set(key(1), value(3))
	b.DeleteRange(key(10), key(20))
	inMemory := 0
	for _, p := range b.points {
		inMemory += len(p.value)
	}
	if b.Bytes() < batchMemory+4<<20 || inMemory > batchMemory+1<<20 {
		t.Fatalf("%d of %d bytes are in memory", inMemory, b.Bytes())
	}
	if err := s.Flush(b, Applied{Offset: 1}); err != nil {
		t.Fatal(err)
	}
	b.Reset()
	for i := range count {
		want := value(i)
		if i == 1 {
			want = value(3)
		} else if i >= 10 && i < 20 {
			want = nil
		}
		if got, err := s.Get(key(i)); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%s has %d bytes, want %d; %v", key(i), len(got), len(want), err)
		}
	}
	if left, err := fs.List(s.path(incomingDir)); err != nil || len(left) > 0 {
		t.Errorf("the files %v are left; %v", left, err)
	}
}
