package store

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const runLength = minRunBytes / (4 << 10)

func queueKey(queue byte, n int) []byte {
	return binary.BigEndian.AppendUint64([]byte{'q', queue}, uint64(n))
}

// appendRuns adds the n-th run to each of two queues, and writes the last value of the run before again.
func appendRuns(b *Batch, m state, n int) {
	random, value := rand.NewChaCha8([32]byte{byte(n)}), make([]byte, 4<<10)
	for queue := range byte(2) {
		for i := n * runLength; i <= (n+1)*runLength; i++ {
			_, _ = random.Read(value) // never fails
			b.Set(queueKey(queue, i), value)
			m.set(string(queueKey(queue, i)), string(value))
		}
	}
}

func TestCompactionsCopyLittleOfAQueue(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	s, flushed := open(t, vfs.NewMem()), int64(0)
	for n := range 100 {
		b := s.NewBatch()
		appendRuns(b, state{}, n)
		if err := s.Flush(b, Applied{}); err != nil {
			t.Fatal(err)
		}
		flushed += b.Bytes()
		waitFor(t, "compactions", func() bool { return pebbleDB(s.db).Metrics().Compact.NumInProgress == 0 })
	}
	copied := int64(pebbleDB(s.db).Metrics().Total().TableBytesCompacted)
	if t.Logf("compactions have copied %d of %d bytes", copied, flushed); copied > 3*flushed {
		t.Fail()
	}
	b := s.NewBatch()
	b.DeleteRange(queueKey(0, 0), queueKey(2, 0))
	if err := s.Flush(b, Applied{}); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "an emptied store to be small", func() bool { return int64(s.tableBytes()) <= flushed/10 })
}

func TestACrashKeepsAllTablesOfAFlushOrNone(t *testing.T) {
	crashDuringFlushes(t, 71)
}

func TestCrashesAtManyPointsKeepAllTablesOfAFlushOrNone(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	crashDuringFlushes(t, 11)
}

// crashDuringFlushes crashes a store in each round, step file operations later than in the round before.
func crashDuringFlushes(t *testing.T, step int) {
	for k := 40; ; k += step {
		fs, states := newCrashingFS(k, k%2*50), []state{{}}
		s := open(t, fs)
		for n := range 3 {
			b, m := s.NewBatch(), maps.Clone(states[n])
			// The range begins in older data, and ends inside a run of this flush.
			lo, hi := queueKey(0, n*runLength/2), queueKey(1, n*runLength+9)
			b.DeleteRange(lo, hi)
			m.deleteRange(string(lo), string(hi))
			appendRuns(b, m, n)
			if err := s.Flush(b, Applied{Offset: int64(n + 1)}); err != nil {
				t.Fatal(err)
			}
			if !maps.Equal(contents(t, s), m) || s.tables != uint64(5*(n+1)) {
				t.Fatalf("flush %d has the wrong contents or number of tables (%d so far)", n+1, s.tables)
			}
			states = append(states, m)
			fs.mu.Lock()
			fs.completed++
			fs.mu.Unlock()
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if fs.image == nil {
			return
		}
		checkAfterCrash(t, k, fs, states)
	}
}
