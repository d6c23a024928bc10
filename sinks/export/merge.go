package export

import (
	"cmp"
	"container/heap"
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/persistence/eventlog"
)

// ErrOvertaken means that retention deleted records in the middle of an export.
var ErrOvertaken = errors.New("retention deleted records before the export had read them; export a shorter time range, or raise the topic's retention")

// merge reads several partitions, and returns the record with the oldest timestamp among their
// next records. Its cursors share the log's memory budget for readers.
type merge struct {
	log         *eventlog.Log
	topic       string
	all         []*source
	waiting     oldestFirst // the sources that have a head; nil before the first call of next
	read, total int64       // offsets
}

// source is one partition of a merge.
type source struct {
	partition int32
	cursor    *eventlog.Cursor
	left      span             // what follows the head
	head      *eventlog.Record // nil at the end
	used      span             // covers the records for which use was called
}

func newMerge(log *eventlog.Log, topic string, spans map[int32]span) *merge {
	m := &merge{log: log, topic: topic}
	for partition, s := range spans {
		m.all = append(m.all, &source{partition: partition, cursor: log.NewCursor(topic, partition, s.from), left: s})
		m.total += log.Gaps(topic, partition).Count(s.from, s.to)
	}
	return m
}

// next returns the source whose head is the next record, or nil at the end and after an error.
func (m *merge) next(ctx context.Context) (*source, error) {
	if m.waiting == nil {
		m.waiting = oldestFirst{}
		for _, s := range m.all {
			if err := m.advance(ctx, s); err != nil {
				return nil, err
			}
			if s.head != nil {
				heap.Push(&m.waiting, s)
			}
		}
	} else if err := m.advance(ctx, m.waiting[0]); err != nil {
		return nil, err
	} else if m.waiting[0].head == nil {
		heap.Pop(&m.waiting)
	} else {
		heap.Fix(&m.waiting, 0)
	}
	if len(m.waiting) == 0 {
		return nil, nil
	}
	return m.waiting[0], nil
}

// advance reads the next head of a source. If retention has deleted the start of a partition of
// which no record is used yet, the result is the same as if the export had begun a moment later.
// Afterwards, skipping would leave a gap in the file.
func (m *merge) advance(ctx context.Context, s *source) (err error) {
	for {
		s.cursor.MoveTo(s.left.from)
		if s.head, err = s.cursor.Peek(ctx, s.left.to); !errors.Is(err, eventlog.ErrOffsetOutOfRange) {
			break
		}
		ranges, rangesErr := m.log.Offsets(ctx, m.topic)
		start := ranges[s.partition].Start
		if rangesErr != nil || start <= s.left.from {
			return cmp.Or(rangesErr, err)
		}
		if s.used.to > 0 {
			return fmt.Errorf("cannot export partition %d: %w", s.partition, ErrOvertaken)
		}
		m.moveTo(s, min(start, s.left.to))
	}
	if s.head != nil {
		m.moveTo(s, s.head.Offset+1)
	}
	return err
}

func (m *merge) moveTo(s *source, offset int64) {
	m.read += m.log.Gaps(m.topic, s.partition).Count(s.left.from, offset)
	s.left.from = offset
}

// use notes that the head is part of the export.
func (s *source) use() {
	if s.used.to == 0 {
		s.used.from = s.head.Offset
	}
	s.used.to = s.head.Offset + 1
}

// used returns the spans that cover all used records.
func (m *merge) used() map[int32]span {
	spans := map[int32]span{}
	for _, s := range m.all {
		if s.used.to > 0 {
			spans[s.partition] = s.used
		}
	}
	return spans
}

func (m *merge) progress() float64 { return float64(m.read) / float64(max(m.total, 1)) }

func (m *merge) close() {
	for _, s := range m.all {
		s.cursor.Close()
	}
}

// oldestFirst implements heap.Interface.
type oldestFirst []*source

func (h oldestFirst) Len() int      { return len(h) }
func (h oldestFirst) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *oldestFirst) Push(s any)   { *h = append(*h, s.(*source)) }

func (h oldestFirst) Less(i, j int) bool {
	return cmp.Or(h[i].head.Timestamp.Compare(h[j].head.Timestamp), cmp.Compare(h[i].partition, h[j].partition)) < 0
}

func (h *oldestFirst) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
