package verify

import (
	"slices"
	"time"
)

// sessions computes the rows of a session window from the facts. A session ends q.timeout after
// its last fact, or at the first multiple of q.size at which it has lasted that long.
func (q *query) sessions(facts []fact, until time.Time) map[group]row {
	members := map[string][]fact{}
	for _, f := range byTime(facts) {
		member := q.by.member(f.device, f.site)
		members[member] = append(members[member], f)
	}
	rows := map[group]row{}
	for member, list := range members {
		for start := list[0].t; len(list) > 0; {
			cut := roundUp(start.Add(q.size), q.size)
			n := 1
			for n < len(list) && !list[n].t.After(cut) && list[n].t.Sub(list[n-1].t) <= q.timeout {
				n++
			}
			expires := list[n-1].t.Add(q.timeout)
			if end := slices.MinFunc([]time.Time{cut, expires}, time.Time.Compare); !end.After(until) {
				rows[group{end, member}] = q.total(list[:n])[member]
			}
			if list = list[n:]; len(list) > 0 && list[0].t.After(expires) {
				start = list[0].t
			} else {
				start = cut // the session continues in a new row
			}
		}
	}
	return rows
}

// roundUp returns the first multiple of d at or after t.
func roundUp(t time.Time, d time.Duration) time.Time { return t.Add(d - 1).Truncate(d) }

// byTime returns a copy of the facts in the order of their event times.
func byTime(facts []fact) []fact {
	return slices.SortedFunc(slices.Values(facts), func(a, b fact) int { return a.t.Compare(b.t) })
}
