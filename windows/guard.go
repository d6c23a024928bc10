package windows

// Guard is one look at a node's clocks, by which the timestamps that producers
// gave to their records are judged (semantics 1.2a): Wall is the wall clock,
// Idle the arrival clock of the partition had it been idle (semantics 3.1).
//
// A timestamp up to the early tolerance beyond Wall counts as it is, however far
// it lies from the one before: a meter may write once in ten minutes, and a topic
// may begin with a record stamped 0. One that lies further ahead comes from a
// wrong clock and would end every window; it counts as Idle.
//
// Each look that is in force is journaled, so that a replay judges by the same.
// The zero Guard is none: what was committed before there were any is replayed
// by the rule of then, which is rising.
type Guard struct{ Wall, Idle Tick }

// GuardEvery is how old a look must be before a newer one takes its place. A
// tolerance below it counts as this much: what was written since the look is not
// ahead.
const GuardEvery = Second

// SetGuard sets the look that timestamps are judged by from here on.
func (t *Timeline) SetGuard(g Guard) {
	t.guard, t.chained = g, g == ChainGuard()
	switch {
	case !t.policy.ProducerTime, t.chained:
		t.limit = Unlimited
	case g == Guard{}:
		t.limit = Unset
	default:
		t.limit = g.Wall + max(t.policy.Early, GuardEvery)
	}
}

// Limit is the greatest timestamp that counts as it is, whoever set it.
func (t *Timeline) Limit() Tick { return t.limit }

// ArrivalOf returns the arrival of the next record, given its timestamp and
// whether the log set that, which can't be ahead.
func (t *Timeline) ArrivalOf(stamp Tick, byLog bool) Tick {
	if stamp <= t.limit {
		return stamp
	}
	return t.judge(stamp, byLog)
}

func (t *Timeline) judge(stamp Tick, byLog bool) Tick {
	switch {
	case t.guard == Guard{}:
		return t.rising(stamp)
	case byLog:
		return stamp
	}
	return max(t.arrival, t.guard.Idle)
}

// rising is the rule of the releases that journaled no looks: the arrival clock
// rises by at most the early tolerance a record, the first one excepted.
func (t *Timeline) rising(stamp Tick) Tick {
	if t.arrival == Unset {
		return stamp
	}
	return min(stamp, t.arrival+t.policy.Early)
}
