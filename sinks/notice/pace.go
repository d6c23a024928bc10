package notice

import (
	"fmt"
	"hash/fnv"
	"maps"
	"time"

	"github.com/gemello/gemello/device/alarm"
)

// Pace says when gathered events are sent. With the zero value, they are sent at once.
type Pace struct {
	// Gathering ends when no event has come for Settle, or else after Gather.
	Settle, Gather time.Duration
	// Any is the least pause between any two notices. See [pacer] for the exception.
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
	lanes map[lane]arrivals

	passed    int        // how many of the events were sent
	announced []numbered // not sent yet
	ids       []numbered // of the first events of any origin that were not sent yet
}

// lane is a kind of events that has pauses of its own.
type lane struct {
	kind
	// first marks the raises of alarms that the sink has not reported within alarm.FlapWindow.
	first bool
}

// arrivals are the times of the first and the last event of a lane.
type arrivals struct {
	first, last time.Time
	once        int // in a first lane, the number of alarms that have not been raised again since
}

// lanePause is the pause of a lane, with the events of the notice that began the pause.
type lanePause struct {
	pause
	after arrivals
}

// recentRaises are the recent raises of one alarm.
type recentRaises struct {
	first, last time.Time
	repeated    bool
}

// maxRecent is the number of alarms at which a pacer forgets which alarms it has seen.
const maxRecent = 20_000

// pacer remembers the notices that were sent, and decides when the next one is due.
//
// An alarm that keeps coming back must not delay the first alarm of another key, even before it counts as
// flapping. But the first alarms of a power cut must still be gathered. So:
//
//   - First raises have lanes of their own, and wait only for the pauses that other first raises began.
//   - Such a pause ends when all alarms that began it have been raised again, because they were no burst.
type pacer struct {
	Pace
	any, anyFirst pause
	byLane        map[lane]lanePause
	recent        map[uint64]recentRaises // by the hash of cause, rule and key
}

// gathered notes an event that was added to a gathering.
func (p *pacer) gathered(g *gathering, e *Event, now time.Time) {
	l := lane{kind: kindOf(e)}
	if p.Repeat.Min > 0 && e.State == alarm.Raised && e.Reminder == 0 {
		if first := (lane{kind{l.rule, l.state, false, l.cause}, true}); p.raised(g, first, e.Key, now) {
			l = first
		}
	}
	a, known := g.lanes[l]
	if !known {
		a.first = now
	}
	if a.last = now; l.first {
		a.once++
	}
	g.lanes[l] = a
}

// raised notes a raise, and reports whether it belongs to the first lane l of its rule.
func (p *pacer) raised(g *gathering, l lane, key string, now time.Time) (first bool) {
	hash := fnv.New64a()
	fmt.Fprintf(hash, "%d/%s/%s", l.cause, l.rule, key) // missing data must not make the first real alarm a repeat
	r, seen := p.recent[hash.Sum64()]
	if !seen || now.Sub(r.last) >= alarm.FlapWindow {
		if p.recent == nil || len(p.recent) >= maxRecent {
			p.recent = map[uint64]recentRaises{}
		}
		p.recent[hash.Sum64()] = recentRaises{first: now, last: now}
		return true
	}
	p.recent[hash.Sum64()] = recentRaises{r.first, now, true}
	if r.repeated {
		return false
	}
	if waiting, ok := g.lanes[l]; ok && !r.first.Before(waiting.first) {
		waiting.once--
		g.lanes[l] = waiting
	} else if current, ok := p.byLane[l]; ok && !r.first.Before(current.after.first) {
		current.after.once--
		if p.byLane[l] = current; current.after.once <= 0 {
			delete(p.byLane, l)
		}
	}
	return false
}

// due returns when a notice must be sent, unless further events come. That is the earliest time
// at which one lane of its events has been gathered and has no pause.
func (p *pacer) due(g *gathering) (due time.Time) {
	for l, a := range g.lanes {
		start := later(a.first, p.byLane[l].ends)
		at := a.last.Add(p.Settle)
		if limit := start.Add(p.Gather); at.After(limit) {
			at = limit
		}
		if at = later(at, start); l.first {
			at = later(at, p.anyFirst.ends)
		} else {
			at = later(at, p.any.ends)
		}
		if due.IsZero() || at.Before(due) {
			due = at
		}
	}
	return due
}

// sent starts the pauses that follow a notice.
func (p *pacer) sent(g *gathering, now time.Time) {
	p.any = p.any.next(p.Any, g.began, now)
	if p.byLane == nil {
		p.byLane = map[lane]lanePause{}
	}
	var firstCame time.Time
	for l, a := range g.lanes {
		if l.first && a.once <= 0 {
			continue
		}
		if l.first && (firstCame.IsZero() || a.first.Before(firstCame)) {
			firstCame = a.first
		}
		d := p.Repeat
		if l.flapping {
			d = p.Flapping
		}
		p.byLane[l] = lanePause{p.byLane[l].next(d, a.first, now), a}
	}
	if !firstCame.IsZero() {
		p.anyFirst = p.anyFirst.next(p.Any, firstCame, now)
	}
	// This bounds the map by the number of notices that fit into the longest pause.
	maps.DeleteFunc(p.byLane, func(_ lane, old lanePause) bool { return old.forgotten(now) })
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
