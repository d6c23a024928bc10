package feed

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// Newest says which event of a partition is the newest committed one. Its offset is not the one before
// the partition's end: the mark that ends a transaction takes a place, too.
type Newest struct {
	Offset   int64     // -1 if the partition has no event
	Number   int64     // the next event has this number plus one, also if the partition has no event
	Enqueued time.Time // zero if the partition has no event
}

// Partition is what of a partition is there.
type Partition struct {
	Start, End int64 // End is the last stable offset
	First      int64 // number of the oldest event, or of the next event if there is none
	Newest     Newest
}

// Partition describes a partition as it is on the log.
func (f *Feed) Partition(ctx context.Context, partition int32) (Partition, error) {
	s, err := f.search(ctx, partition)
	if err != nil {
		return Partition{}, err
	}
	p := Partition{Start: s.bounds.Start, End: s.bounds.Stable}
	if p.Newest, err = s.newest(ctx); err != nil {
		return Partition{}, err
	}
	p.First = p.Newest.Number + 1
	oldest, number, err := s.first(ctx, p.Start, p.Newest.Offset+1)
	if oldest != nil {
		p.First = number
	}
	return p, err
}

// ErrPastEnd is returned for a sequence number that is greater than the number of the next event.
var ErrPastEnd = errors.New("the sequence number is past the end of the partition")

// Seek returns the offset from which a reader receives exactly the events whose sequence number is
// at least the given one. The offset may be before the start of the partition.
func (f *Feed) Seek(ctx context.Context, partition int32, number int64) (int64, error) {
	s, err := f.search(ctx, partition)
	switch {
	case err != nil:
		return 0, err
	case s.numbering == nil && number > s.bounds.Stable:
		return 0, ErrPastEnd
	case s.numbering == nil || number < s.numbering.First:
		return min(number, s.bounds.Stable), nil
	}
	newest, err := s.newest(ctx)
	switch {
	case err != nil:
		return 0, err
	case number-1 > newest.Number && number > s.numbering.Next: // a restore leaves out numbers
		return 0, ErrPastEnd
	case number > newest.Number:
		return s.bounds.Stable, nil
	}
	return s.find(ctx, number, newest.Offset-(newest.Number-number))
}

// search finds events in one partition.
type search struct {
	feed      *Feed
	partition int32
	bounds    eventlog.Range
	numbering *eventlog.Numbering // covers at least the records before bounds.Stable
}

func (f *Feed) search(ctx context.Context, partition int32) (*search, error) {
	bounds, err := f.bounds(ctx, partition)
	if err != nil {
		return nil, err
	}
	numbering, err := f.numberings.of(partition).covering(ctx, bounds.Stable)
	return &search{f, partition, bounds, numbering}, err
}

func (f *Feed) bounds(ctx context.Context, partition int32) (eventlog.Range, error) {
	return boundsOf(ctx, f.log, f.topic, partition)
}

func boundsOf(ctx context.Context, log *eventlog.Log, topic string, partition int32) (eventlog.Range, error) {
	ranges, err := log.Offsets(ctx, topic)
	if err != nil {
		return eventlog.Range{}, err
	}
	r, ok := ranges[partition]
	if !ok {
		return r, eventlog.ErrNoTopic
	}
	return r, nil
}

// isEvent reports whether readers receive a record, and counts the record as searched.
func (s *search) isEvent(r *eventlog.Record) bool {
	s.feed.searched.Add(1)
	_, ok := s.numbering.NumberOf(r)
	return ok
}

// first returns the first event in [from, to) and its number, or nil if there is none.
func (s *search) first(ctx context.Context, from, to int64) (*eventlog.Record, int64, error) {
	for from, to := range s.numbering.Spans(from, to) {
		r, err := s.feed.log.FirstMatch(ctx, s.feed.topic, s.partition, from, to, s.isEvent)
		if err != nil {
			return nil, 0, err
		}
		if r != nil {
			number, _ := s.numbering.NumberOf(r)
			return r, number, nil
		}
	}
	return nil, 0, nil
}

// newest returns the last event before the last stable offset.
func (s *search) newest(ctx context.Context) (Newest, error) {
	var spans [][2]int64
	for from, to := range s.numbering.Spans(s.bounds.Start, s.bounds.Stable) {
		spans = append(spans, [2]int64{from, to})
	}
	for _, span := range slices.Backward(spans) {
		r, err := s.feed.log.LastMatch(ctx, s.feed.topic, s.partition, span[0], span[1], s.isEvent)
		if err != nil {
			return Newest{}, err
		}
		if r != nil {
			number, _ := s.numbering.NumberOf(r)
			return Newest{Offset: r.Offset, Number: number, Enqueued: r.Timestamp}, nil
		}
	}
	next, err := s.nextNumber(ctx)
	return Newest{Offset: -1, Number: next - 1}, err
}

// nextNumber returns the number of the first event at or after the last stable offset, which may
// not exist yet.
func (s *search) nextNumber(ctx context.Context) (int64, error) {
	switch {
	case s.numbering == nil:
		return s.bounds.Stable, nil
	case s.numbering.Next == s.numbering.First && s.numbering.From <= s.bounds.Stable:
		return s.numbering.Next, nil
	}
	// The numbering may be newer than the bounds, and then it counts events that came after them.
	now, err := s.feed.bounds(ctx, s.partition)
	if err != nil {
		return 0, err
	}
	r, number, err := s.first(ctx, s.bounds.Stable, now.High)
	if r == nil {
		number = s.numbering.Next
	}
	return number, err
}

// find returns the offset of the event with a number, which is at the offset last or before it. If
// retention has deleted the event, find returns an offset before all later events.
//
// It is a binary search. Because numbers rise by one and each event takes an offset, an event whose
// number is off by n also rules out the n offsets next to it.
func (s *search) find(ctx context.Context, number, last int64) (int64, error) {
	low, high := max(s.bounds.Start, s.numbering.From), last
	for _, g := range s.numbering.Gaps {
		if g.Next <= number {
			low = max(low, g.To)
		} else {
			high = min(high, g.From-1)
		}
	}
	for low <= high {
		middle := low + (high-low)/2
		r, found, err := s.first(ctx, middle, high+1)
		switch {
		case err != nil:
			return 0, err
		case r == nil:
			high = middle - 1
		case found < number:
			low = r.Offset + number - found
		case found > number:
			high = min(middle-1, r.Offset-(found-number))
		default:
			return r.Offset, nil
		}
	}
	return min(low, s.bounds.Stable), nil
}
