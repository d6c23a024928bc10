package feed

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

// check compares the feed's description of the partition, its events, and the result of a seek to
// every number with what the rig has written.
func (r *rig) check() {
	r.t.Helper()
	first, last := r.events[0], r.events[len(r.events)-1]
	p, err := r.feed.Partition(r.ctx, 0)
	r.must(err)
	if p.First != first.number || p.Newest.Number != last.number || p.Newest.Offset != last.offset || p.Newest.Enqueued.IsZero() {
		r.t.Errorf("the partition is %+v, want the events %v to %v", p, first, last)
	}
	if got := r.read(0, len(r.events)); !slices.Equal(got, r.events) {
		r.t.Errorf("read %v, want %v", got, r.events)
	}
	for number := max(0, first.number-3); number <= last.number+1; number++ {
		offset, err := r.feed.Seek(r.ctx, 0, number)
		r.must(err)
		got := slices.IndexFunc(r.events, func(e event) bool { return e.offset >= offset })
		if want := slices.IndexFunc(r.events, func(e event) bool { return e.number >= number }); got != want || offset > p.End {
			r.t.Fatalf("a seek to number %d gives offset %d, which is event %d instead of event %d of %v", number, offset, got, want, r.events)
		}
	}
	for _, number := range []int64{p.End + 1, math.MaxInt64} {
		if _, err := r.feed.Seek(r.ctx, 0, number); !errors.Is(err, ErrPastEnd) {
			r.t.Errorf("a seek to number %d after number %d: %v", number, last.number, err)
		}
	}
}

func TestEventsAreFoundInOldAndNumberedRecords(t *testing.T) {
	r := newRig(t, 0)
	r.commit("e-e")
	r.commit("-")
	r.check()
	r.beginNumbering()
	r.commit("--")
	r.check()
	random := rand.New(rand.NewPCG(1, 2))
	for range 12 {
		var letters strings.Builder
		for range random.IntN(4) {
			letters.WriteString(strings.Repeat("e", random.IntN(3)) + strings.Repeat("-", random.IntN(40)))
		}
		r.commit(letters.String())
		if random.IntN(2) == 0 {
			r.noteGap()
		}
	}
	r.check()
	last := r.events[len(r.events)-1].number
	if _, err := r.feed.Seek(r.ctx, 0, last+2); !errors.Is(err, ErrPastEnd) {
		t.Errorf("a seek to two after the last number: %v", err)
	}
}

func TestAPartitionWithoutEventsTellsTheNextNumber(t *testing.T) {
	for name, c := range map[string]struct {
		start     int64 // retention has deleted the records before this offset
		numbering *eventlog.Numbering
		letters   string
		next      int64
	}{
		"new":                        {},
		"restored":                   {start: 1 << 50, next: 1 << 50},
		"only system events":         {numbering: &eventlog.Numbering{}, letters: "---"},
		"all records have expired":   {start: 1000, numbering: &eventlog.Numbering{Next: 700}, next: 700},
		"only system events survive": {start: 1000, numbering: &eventlog.Numbering{Next: 700}, letters: "---", next: 700},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, 0)
			if c.start > 0 {
				r.must(r.server.Begin(r.ctx, r.topics.Events, 0, c.start))
			}
			if r.numbering = c.numbering; r.numbering != nil {
				r.commit(c.letters)
			}
			p, err := r.feed.Partition(r.ctx, 0)
			if want := (Newest{Offset: -1, Number: c.next - 1}); err != nil || p.First != c.next || p.Newest != want {
				t.Errorf("the partition is %+v, want the next number %d: %v", p, c.next, err)
			}
			if r.numbering == nil {
				r.beginNumbering()
			}
			r.commit("-ee-e-")
			if r.events[0].number != c.next {
				t.Errorf("the next event has number %d, want %d", r.events[0].number, c.next)
			}
			r.check()
		})
	}
}

// A checkpoint that is newer than the bounds counts events that a reader must not skip.
func TestAnEmptyPartitionDoesNotCountLaterEvents(t *testing.T) {
	r := newRig(t, 0)
	r.beginNumbering()
	bounds := r.bounds()
	r.commit("-ee")
	s := &search{feed: r.feed, bounds: bounds, numbering: r.numbering}
	if got, err := s.newest(r.ctx); err != nil || got != (Newest{Offset: -1, Number: -1}) {
		t.Errorf("the newest event is %+v: %v", got, err)
	}
}

func TestSearchesDoNotReadGaps(t *testing.T) {
	const hidden = 5000
	r := newRig(t, 0)
	r.beginNumbering()
	for _, events := range []string{"ee-e", "e-ee", ""} {
		r.commit("-----")
		r.noteGap()
		r.commit(strings.Repeat("-", hidden))
		r.noteGap()
		r.commit("-----" + events)
	}
	r.check()
	// Each of these searches looks at a few dozen records at most.
	if searched := r.feed.searched.Load(); searched > hidden/10 {
		t.Errorf("the searches looked at %d records", searched)
	}
}

// A reader that follows a partition learns that the numbering has begun before it gets the next record.
func TestAReaderFollowsAPartitionIntoItsNumbering(t *testing.T) {
	r := newRig(t, 0)
	r.commit("e-")
	reading, stop := context.WithCancel(r.ctx)
	defer stop()
	var got []event
	err := r.feed.Read(reading, 0, 0, func(record *eventlog.Record, number int64, newest Newest) bool {
		// The newest event is not the marker that ends its transaction, nor a record without a number.
		if want := r.events[len(r.events)-1]; newest.Offset != want.offset || newest.Number != want.number {
			t.Errorf("beside offset %d the newest event is %+v, want %v", record.Offset, newest, want)
		}
		switch got = append(got, event{record.Offset, number}); len(got) {
		case 2:
			r.commit("-")
		case 3:
			r.beginNumbering()
			r.commit("-e-")
		case 4:
			if !newest.Enqueued.Equal(record.Timestamp) {
				t.Errorf("enqueued %v, the record has %v", newest.Enqueued, record.Timestamp)
			}
			stop()
		}
		return true
	}, nil)
	if want := []event{{0, 0}, {1, 1}, {3, 3}, {6, 4}}; !errors.Is(err, context.Canceled) || !slices.Equal(got, want) {
		t.Errorf("read %v, want %v: %v", got, want, err)
	}
}
