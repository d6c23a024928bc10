package storage

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"
)

// Whatever is appended, committed and aborted, a read gives the same result with and without the
// tail cache.
func TestTailCacheAgreesWithTheDatabase(t *testing.T) {
	l := openMem(t)
	l.tail.ring = l.tail.ring[:2000]
	mustCreate(t, l, "a", 2)
	random := rand.New(rand.NewPCG(1, 2))
	id, epoch, err := l.InitProducer(ctx, "txn", time.Minute, -1, -1)
	if err != nil {
		t.Fatal(err)
	}
	var sequence [2]int32
	hits, aborts := 0, 0
	for range 400 {
		tp := at("a", random.Int32N(2))
		values := make([]string, 1+random.IntN(3))
		for i := range values {
			values[i] = strings.Repeat("v", random.IntN(1<<random.IntN(11)))
		}
		entry := Append{TopicPartition: tp, Batch: data{values: values}.bytes()}
		write := appendAll
		switch step := random.IntN(12); {
		case step == 0:
			// A new owner of the transactional ID aborts the open transaction.
			if id, epoch, err = l.InitProducer(ctx, "txn", time.Minute, -1, -1); err != nil {
				t.Fatal(err)
			}
			sequence = [2]int32{}
		case step < 6:
			entry.Batch = data{values: values, id: id, epoch: epoch, seq: sequence[tp.Partition], txn: true}.bytes()
			entry.TxnID, entry.Implicit = "txn", true
			sequence[tp.Partition] += int32(len(values))
			if step < 3 {
				write = commitAll
			}
		}
		if r := write(l, entry)[0]; r.Err != nil {
			t.Fatal(r.Err)
		}

		p := l.directory.Load().partition(tp)
		high := p.published.Load().high
		for range 8 {
			r := Read{
				TopicPartition: tp, Offset: max(0, high-random.Int64N(16)), MaxBytes: random.IntN(1500),
				Committed: random.IntN(2) == 0, AtLeastOne: random.IntN(2) == 0,
			}
			if _, cached := l.tail.read(p, r, high, nil); cached {
				hits++
			}
			got, tail := l.Read(r, []byte("x")), p.tail
			p.tail = nil
			want := l.Read(r, []byte("x"))
			p.tail = tail
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("%+v:\n got %+v\nwant %+v", r, got, want)
			}
			aborts += len(want.Aborted)
		}
	}
	if hits < 500 || aborts < 50 {
		t.Errorf("the test is too weak: %d reads from the cache, %d aborted transactions", hits, aborts)
	}
}

func TestTailCacheKeepsFewBatchesOfAPartition(t *testing.T) {
	c, p := tailCache{ring: make([]byte, 1<<20)}, newPartition(1, at("a", 0), &config{}, partitionValue{})
	for i := range int64(1000) {
		c.add([]newBatch{{p, i, i + 1, []byte{byte(i)}}})
	}
	if len(p.tail) > maxTailBatches {
		t.Errorf("%d batches are cached", len(p.tail))
	}
	if got, _ := c.read(p, Read{Offset: 998, MaxBytes: 10}, 1000, nil); string(got) != "\xe6\xe7" {
		t.Errorf("the last two batches are %x", got)
	}
	if _, cached := c.read(p, Read{Offset: 0, MaxBytes: 10}, 1000, nil); cached {
		t.Error("the first batch is still cached")
	}
}
