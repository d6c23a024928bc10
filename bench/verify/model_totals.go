package verify

import "time"

// Window gives the fault tests in other packages the reference model of tumbling, hopping and session windows.
type Window struct {
	Size, Hop, Offset time.Duration
	// Timeout makes the window a session, whose maximum duration is Size.
	Timeout time.Duration
}

// Reading is an input record of a [Window].
type Reading struct {
	Group string
	Time  time.Time
	Value int64
}

// Totals calls visit, in no particular order, for each row that the readings cause if no further reading comes.
func (w Window) Totals(readings []Reading, visit func(group string, end time.Time, count, sum int64)) {
	facts := make([]fact, len(readings))
	for i, r := range readings {
		facts[i] = fact{device: r.Group, t: r.Time.Add(-w.Offset), v: r.Value}
	}
	q := query{size: w.Size, hop: w.Hop, timeout: w.Timeout}
	never := time.Date(9999, time.January, 1, 0, 0, 0, 0, time.UTC)
	for g, r := range q.expect(facts, never) {
		visit(g.member, g.end.Add(w.Offset), r.n, r.s)
	}
}
