package edgesim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/bench/verify"
)

// clockSlack covers the rounding of times, and small steps of the machine's clock.
const clockSlack = 50 * time.Millisecond

// Verdict is the result of Run.
type Verdict struct {
	Nodes, Rounds, Acknowledged, Windows int

	Lost, Doubled, OutOfOrder int
	Wrong                     int // messages that nobody sent or with a wrong time, and wrong windows
	verify.Findings
}

// Passed reports whether each acknowledged message arrived once, in order and in its window.
func (v *Verdict) Passed() bool { return v.Lost+v.Doubled+v.OutOfOrder+v.Wrong == 0 }

func (v *Verdict) String() string {
	return fmt.Sprintf("%s: %d acknowledged messages in %d windows (nodes: %d, rounds: %d): %d lost, %d doubled, %d out of order, %d wrong",
		verify.ResultWord(v.Passed()), v.Acknowledged, v.Windows, v.Nodes, v.Rounds, v.Lost, v.Doubled, v.OutOfOrder, v.Wrong)
}

// judge compares the messages of each child with the hub's events and windows.
func (v *Verdict) judge(sent map[string][]message, a *arrivals) {
	for _, id := range slices.Sorted(maps.Keys(a.events)) {
		if _, ok := sent[id]; !ok {
			v.Findings.Note(&v.Wrong, "the hub has messages of %s, which sent none", id)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(sent)) {
		v.judgeChild(id, sent[id], a.events[id])
	}
	v.Windows = len(a.rows)
	for _, finding := range wrongWindows(a) {
		v.Findings.Note(&v.Wrong, "%s", finding)
	}
}

func (v *Verdict) judgeChild(id string, sent []message, events []event) {
	seen, newest := make([]bool, len(sent)), -1
	for _, e := range events {
		if e.Seq < 0 || e.Seq >= len(sent) {
			v.Findings.Note(&v.Wrong, "the hub has a message that %s did not send", id)
			continue
		}
		switch m := sent[e.Seq]; {
		case seen[e.Seq]:
			v.Findings.Note(&v.Doubled, "message %d of %s is in the hub's events more than once", e.Seq, id)
		case e.Seq < newest:
			v.Findings.Note(&v.OutOfOrder, "message %d of %s follows message %d in the hub's events", e.Seq, id, newest)
		case e.created.Before(m.sent.Add(-clockSlack)) || !m.acked.IsZero() && e.created.After(m.acked.Add(clockSlack)):
			v.Findings.Note(&v.Wrong, "message %d of %s has the creation time %s, but was sent at %s", e.Seq, id, stamp(e.created), stamp(m.sent))
		}
		seen[e.Seq], newest = true, max(newest, e.Seq)
	}
	for seq, m := range sent {
		if m.acked.IsZero() {
			continue
		}
		if v.Acknowledged++; !seen[seq] {
			v.Findings.Note(&v.Lost, "message %d of %s was acknowledged at %s, but is not in the hub's events", seq, id, stamp(m.acked))
		}
	}
}

// wrongWindows describes each window whose row differs from the events with a creation time in the
// window. A window includes its end.
func wrongWindows(a *arrivals) (findings []string) {
	size, want := window.Milliseconds(), map[windowKey]row{}
	for key := range a.rows {
		want[key] = row{}
	}
	for id, events := range a.events {
		for _, e := range events {
			key := windowKey{id, (e.created.UnixMilli() + size - 1) / size * size}
			want[key] = row{want[key].N + 1, want[key].Total + e.Seq}
		}
	}
	for key, w := range want {
		if got := a.rows[key]; got != w {
			findings = append(findings, fmt.Sprintf("the window of %s that ends at %s has %d messages with the sum %d, instead of %d with the sum %d",
				key.device, stamp(time.UnixMilli(key.end)), got.N, got.Total, w.N, w.Total))
		}
	}
	slices.Sort(findings)
	return findings
}

func stamp(t time.Time) string { return t.UTC().Format("15:04:05.000") }
