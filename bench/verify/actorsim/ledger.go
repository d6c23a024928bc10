package actorsim

import (
	"maps"
	"slices"
)

// Row is what an actor emits. N counts the rows of its owner and kind, and a timer has the N of the row that set it.
type Row struct {
	ID, Owner, Site, Kind string
	N                     int
	Now                   float64 // milliseconds since 1970

	Input string  // of a count: the ID of the message or row
	Due   float64 // of a count: the time of its timer
	Total int     // of a beat: the count in the state
}

// ledger compares the input of one pipeline's actors with their rows, which may come in any order.
type ledger struct {
	name     string
	verdict  *Verdict
	accounts map[string]*account // by device or site
	noBeats  bool                // the actors run the code of [CodeWithoutBeats]
}

type account struct {
	inputs int
	// owed says how much more often each input was sent than handled. It has no zeros.
	owed map[string]int
	// These have the times of the timers that were set, of those that have fired, and of the beats, by N.
	due, fired, beats map[int]float64
	lastBeat          Row
	firstBeat         int // from which there must be no gap; 0: the next beat
}

func (l *ledger) account(owner string) *account {
	if l.accounts[owner] == nil {
		l.accounts[owner] = &account{owed: map[string]int{}, due: map[int]float64{}, fired: map[int]float64{}, beats: map[int]float64{}, firstBeat: 1}
	}
	return l.accounts[owner]
}

func (a *account) owe(id string, n int) {
	if a.owed[id] += n; a.owed[id] == 0 {
		delete(a.owed, id)
	}
}

// expect notes an input of an actor.
func (l *ledger) expect(owner, id string) {
	a := l.account(owner)
	a.inputs++
	a.owe(id, 1)
}

// add notes an emitted row, and reports a repeat at once.
func (l *ledger) add(r *Row) {
	a, v := l.account(r.Owner), l.verdict
	seen, at := a.beats, r.Now
	switch r.Kind {
	case "count":
		seen, at = a.due, r.Due
		a.owe(r.Input, -1)
	case "timer":
		seen = a.fired
		v.Timers++
	default:
		if v.Timers++; r.Now > a.lastBeat.Now {
			a.lastBeat = *r
		}
		if a.firstBeat == 0 {
			a.firstBeat = r.N
		}
	}
	if _, twice := seen[r.N]; twice {
		v.Note(&v.Repeated, "pipeline %s has emitted %q twice", l.name, r.ID)
	}
	if seen[r.N] = at; r.Kind != "beat" && r.Owner != r.Site {
		l.expect(r.Site, r.ID)
	}
}

// behind returns an actor that has had no beat after a time, or "".
func (l *ledger) behind(millis int64) string {
	for _, owner := range slices.Sorted(maps.Keys(l.accounts)) {
		if l.accounts[owner].lastBeat.Now <= float64(millis) {
			return owner
		}
	}
	return ""
}

// skipBeats allows a gap before each actor's next beat.
func (l *ledger) skipBeats() {
	for _, a := range l.accounts {
		a.firstBeat = 0
	}
}

// check must be called when all timers but the beats are over.
func (l *ledger) check() {
	v := l.verdict
	for _, owner := range slices.Sorted(maps.Keys(l.accounts)) {
		a, who := l.accounts[owner], "in pipeline "+l.name+", the actor of "+owner
		for _, id := range slices.Sorted(maps.Keys(a.owed)) {
			if a.owed[id] > 0 {
				v.Note(&v.Lost, "%s did not get %q", who, id)
			} else {
				v.Note(&v.Repeated, "%s got %q more often than it was sent", who, id)
			}
		}
		if !l.noBeats && a.lastBeat.Total != a.inputs {
			v.Note(&v.Wrong, "%s has the count %d instead of %d", who, a.lastBeat.Total, a.inputs)
		}
		for n := 1; n <= max(len(a.due), len(a.fired)); n++ {
			switch due, fired := a.due[n], a.fired[n]; {
			case due == 0:
				v.Note(&v.Lost, "%s did not emit the count %d", who, n)
			case fired == 0:
				v.Note(&v.Lost, "%s did not fire timer %d", who, n)
			case max(fired-due, due-fired) >= 1:
				v.Note(&v.Wrong, "%s fired timer %d at %.0f instead of %.0f", who, n, fired, due)
			}
		}
		for n := a.firstBeat; n < a.lastBeat.N; n++ {
			if a.beats[n] == 0 {
				v.Note(&v.Lost, "%s did not fire beat %d", who, n)
			}
		}
	}
}
