package past

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
)

func newSorter(t *testing.T, maxBytes int, keep int64) *sorter {
	store := &blockStore{dir: t.TempDir(), maxMemory: 1 << 10, maxDisk: 1 << 30}
	t.Cleanup(func() {
		if err := store.close(); err != nil {
			t.Error(err)
		}
	})
	return &sorter{codec: &codec{store: store}, pacer: &pacer{ctx: t.Context(), stopped: new(atomic.Bool)}, maxBytes: maxBytes, keep: keep}
}

func TestSorterAgreesWithASortInMemory(t *testing.T) {
	for seed := range uint64(24) {
		r := rand.New(rand.NewPCG(seed, 2))
		keep := []int64{all, 1, 40, 700}[seed%4]
		s := newSorter(t, []int{2 << 10, 50 << 10, 1 << 20}[seed%3], keep)
		var want, got [][]byte
		for i := range 2000 {
			key := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, r.Uint64N(300)), uint32(i))
			value := bytes.Repeat(key, r.IntN(4)+r.IntN(500)/499*4000) // a few are larger than a block
			if want = append(want, slices.Concat(key, value)); !s.rejects(key) {
				if err := s.add(key, value); err != nil {
					t.Fatal(err)
				}
			}
		}
		for _, limit := range []uint64{0, 100, 101, 300} {
			if err := s.drain(binary.BigEndian.AppendUint64(nil, limit), func(key, value []byte) error {
				if got = append(got, slices.Concat(key, value)); binary.BigEndian.Uint64(key) >= limit {
					t.Fatalf("seed %d: the key %x is not before %d", seed, key, limit)
				}
				return nil
			}); err != nil {
				t.Fatal(err)
			}
		}
		slices.SortFunc(want, bytes.Compare)
		if n := min(keep, int64(len(want))); int64(len(got)) < n || !slices.EqualFunc(got[:n], want[:n], bytes.Equal) {
			t.Errorf("seed %d: the %d entries are not the first %d in order", seed, len(got), n)
		}
		if len(s.runs) > 0 || s.codec.store.memory != 0 {
			t.Errorf("seed %d: %d runs and %d bytes are left", seed, len(s.runs), s.codec.store.memory)
		}
	}
}

func TestEqualKeysKeepTheOrderOfTheirRuns(t *testing.T) {
	s := newSorter(t, 1, all)
	for i := range 100 {
		if err := s.write(func(add func(key, value []byte) error) error { return add([]byte("key"), []byte{byte(i)}) }); err != nil {
			t.Fatal(err)
		}
	}
	if len(s.runs) > leastFanIn {
		t.Errorf("%d runs would be read at once", len(s.runs))
	}
	var got []byte
	err := s.drain(nil, func(_, value []byte) error {
		got = append(got, value...)
		return nil
	})
	if err != nil || len(got) != 100 || !slices.IsSorted(got) {
		t.Errorf("%v, %v", got, err)
	}
}
