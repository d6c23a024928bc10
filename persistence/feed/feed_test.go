package feed

import (
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func record(offset int64, size int) *eventlog.Record {
	return &eventlog.Record{Offset: offset, Value: make([]byte, size)}
}

// What is kept ends where the partition does, and begins where there is room for it.
func TestATailKeepsTheNewest(t *testing.T) {
	const most = 1 << 20
	half := most/2 - eventlog.RecordBytes(record(0, 0))
	tl := &tail{first: 10, next: 10, moved: make(chan struct{})}
	moved := tl.moved
	tl.add(&eventlog.Batch{First: 10, Next: 13, Records: []*eventlog.Record{record(10, half), record(11, half)}}, nil, most)
	select {
	case <-moved:
	default:
		t.Error("readers that wait were not told")
	}
	if tl.first != 10 || tl.next != 13 {
		t.Errorf("[%d, %d)", tl.first, tl.next)
	}
	tl.add(&eventlog.Batch{First: 13, Next: 14, Records: []*eventlog.Record{record(13, 1)}}, nil, most)
	if tl.first != 11 || tl.next != 14 || len(tl.records) != 2 {
		t.Errorf("[%d, %d), %d records", tl.first, tl.next, len(tl.records))
	}
	tl.add(&eventlog.Batch{First: 3, Next: 5, Records: []*eventlog.Record{record(3, 1)}}, nil, most)
	if tl.next != 14 {
		t.Error("a batch of an earlier assignment was taken")
	}
}
