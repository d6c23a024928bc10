package queries

import (
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// mergeInterval is how long the reader of a query with latest values is left alone after it has
// taken events.
const mergeInterval = time.Second

// eventMerger keeps a device that sends many messages from flooding a live query that reads latest
// values. Events wait for up to mergeInterval, and a change of a row replaces the row in an event
// that still waits. The query's lock guards the merger.
//
// Why not hold the changes back in the core: the position of a live query would pass them, and a
// reader that resumed from there would miss them.
type eventMerger struct {
	waiting map[device.Ref]int // the index of each row's newest event in the query's queue
	takenAt time.Time
	wake    func()
	armed   bool // wake will be called when the interval ends
}

func newEventMerger(wake func()) *eventMerger {
	return &eventMerger{waiting: map[device.Ref]int{}, wake: wake}
}

// merge applies events to those in the queue where that is possible. It returns the other events,
// which the caller must append to the queue, and by how many bytes the queue has grown.
func (m *eventMerger) merge(queue, events []query.Event) (rest []query.Event, growth int) {
	rest = events[:0]
	for _, e := range events {
		if i, ok := m.waiting[e.Ref]; ok && i < len(queue) && e.Kind == query.Changed {
			growth += len(e.Row) - len(queue[i].Row)
			queue[i].Row = e.Row
			continue
		}
		m.waiting[e.Ref] = len(queue) + len(rest)
		rest = append(rest, e)
	}
	return rest, growth
}

// taken notes that the reader has emptied the queue.
func (m *eventMerger) taken(hadEvents bool) {
	if hadEvents {
		m.waiting, m.takenAt, m.armed = map[device.Ref]int{}, time.Now(), false
	}
}

// delays reports whether the reader has to wait. If so, the merger wakes the reader later.
func (m *eventMerger) delays() bool {
	left := mergeInterval - time.Since(m.takenAt)
	if left > 0 && !m.armed {
		m.armed = true
		time.AfterFunc(left, m.wake)
	}
	return left > 0
}
