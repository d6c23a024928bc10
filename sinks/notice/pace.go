package notice

import (
	"maps"
	"time"
)

// Pace says when gathered events are sent. With the zero value, they are sent at once.
type Pace struct {
	// Gathering ends when no event has come for Settle, or else after Gather.
	Settle, Gather time.Duration
	// Any is the least pause between any two notices.
	Any Distance
	// Repeat is the pause between two notices about the same rule and state, and Flapping is that pause
	// for alarms that flap. A notice about other events is not delayed, and includes the waiting events.
	Repeat, Flapping Distance
}

// Distance is a pause that begins at Min, and doubles up to Max while events keep coming.
type Distance struct{ Min, Max time.Duration }

// ForPeople returns the pace of messages that people read. After a quiet time, an event is sent within
// ten seconds. Further events of the same rule and state are gathered for minutes.
func ForPeople() Pace {
	return Pace{
		Settle: 3 * time.Second, Gather: 8 * time.Second, Any: Distance{5 * time.Second, time.Minute},
		Repeat: Distance{time.Minute, 5 * time.Minute}, Flapping: Distance{5 * time.Minute, 15 * time.Minute},
	}
}

// ForPrograms returns the pace of messages that a program reads, which only joins a burst.
func ForPrograms() Pace { return Pace{Settle: 500 * time.Millisecond, Gather: 3 * time.Second} }

// pause is the current distance after a notice.
type pause struct {
	length time.Duration
	ends   time.Time
}

// forgotten reports whether the pause has been over for as long as it lasted.
func (p pause) forgotten(now time.Time) bool { return !now.Before(p.ends.Add(p.length)) }

// next returns the pause after a notice that was sent at now, and whose first event came at first.
func (p pause) next(d Distance, first, now time.Time) pause {
	length := d.Min
	if !p.forgotten(first) {
		length = min(2*p.length, d.Max)
	}
	return pause{length, now.Add(length)}
}

// gathering is a notice that is still growing, with the times at which its events came.
type gathering struct {
	Notice
	from  int64 // the offset at which the batch of the first event begins
	began time.Time
	kinds map[kind]arrivals

	passed    int        // how many of the events were sent
	announced []numbered // not sent yet
}

// arrivals are the times of the first and the last event of a kind.
type arrivals struct{ first, last time.Time }

// pacer remembers the notices that were sent, and decides when the next one is due.
type pacer struct {
	Pace
	any    pause
	byKind map[kind]pause
}

// due returns when a notice must be sent, unless further events come. That is the earliest time
// at which one kind of its events has been gathered and has no pause.
func (p *pacer) due(g *gathering) (due time.Time) {
	for k, a := range g.kinds {
		start := later(a.first, p.byKind[k].ends)
		at := a.last.Add(p.Settle)
		if limit := start.Add(p.Gather); at.After(limit) {
			at = limit
		}
		if at = later(at, start); due.IsZero() || at.Before(due) {
			due = at
		}
	}
	return later(due, p.any.ends)
}

// sent starts the pauses that follow a notice.
func (p *pacer) sent(g *gathering, now time.Time) {
	p.any = p.any.next(p.Any, g.began, now)
	if p.byKind == nil {
		p.byKind = map[kind]pause{}
	}
	for k, a := range g.kinds {
		d := p.Repeat
		if k.flapping {
			d = p.Flapping
		}
		p.byKind[k] = p.byKind[k].next(d, a.first, now)
	}
	// This bounds the map by the number of notices that fit into the longest pause.
	maps.DeleteFunc(p.byKind, func(_ kind, old pause) bool { return old.forgotten(now) })
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
