package input

import (
	"context"

	"github.com/gemello/gemello/persistence/eventlog"
)

// storedMarks is about how many marks the positions of all sources have, because every commit stores them.
const storedMarks = 512

// mark adds an applied record to the trail. Kafka can set one partition back and keep the stored
// positions. The embedded log goes back only as a whole, and needs no trails.
func (l *lane) mark(r *eventlog.Record) {
	if !l.source.in.o.Log.Remote() {
		return
	}
	if eventlog.StampedByLog(r) { // one timestamp of the log tells where new records begin
		l.trail.Marks = nil
	}
	l.trail = l.trail.With(eventlog.MarkOf(r))
}

// trails returns the trails to store, each with as many of its newest marks as its share allows.
func (s *Source) trails() map[int32]eventlog.Trail {
	trails := map[int32]eventlog.Trail{}
	for _, l := range s.lanes {
		if t := l.trail; len(t.Marks) > 0 {
			share := max(1, storedMarks/len(s.in.sources)/len(s.lanes))
			t.Marks = t.Marks[max(0, len(t.Marks)-share):]
			trails[l.number] = t
		}
	}
	return trails
}

// retrace moves the position to the first new record if the partition was set back.
func (l *lane) retrace(ctx context.Context, topic eventlog.TopicInfo, r eventlog.Range) error {
	o := &l.source.in.o
	left, setBack, err := o.Log.Retrace(ctx, topic, l.number, l.trail)
	if !setBack {
		return err
	}
	next := left.Next
	if len(left.Marks) == 0 { // reading the whole partition would raise alarms for rows that are older than the rules
		next = l.trail.Marks[0].Offset
	}
	l.next, l.trail = min(next, r.Stable), left
	o.OnGap(l.source, Gap{Cause: "the log was set back"})
	return nil
}
