package verify

import (
	"fmt"
	"slices"
	"time"
)

// joinText is a left join of the devices' messages with the records of the run's own topic. Its key
// is the site, by which neither side is partitioned, so all rows go through the shuffle topic.
func (q *query) joinText(hub string) string {
	return fmt.Sprintf(`SELECT a.deviceId, a.seq, b.deviceId AS partner, b.seq AS partnerSeq, a.v + COALESCE(b.v, 0) AS s, System.Timestamp() AS e
		INTO %s FROM devices a TIMESTAMP BY t LEFT JOIN %s b TIMESTAMP BY t
		ON a.site = b.site AND DATEDIFF(second, a, b) BETWEEN -%[3]d AND %[3]d`, q.into(hub), inputTopic(hub), int(q.within.Seconds()))
}

// pair is a row of the join. right is the zero message if the left message has no partner.
type pair struct {
	left, right message
	sum         int64
	t           time.Time
}

func (p pair) String() string {
	partner := "no partner"
	if p.right != (message{}) {
		partner = fmt.Sprintf("record %d from %s", p.right.seq, p.right.sender)
	}
	return fmt.Sprintf("message %d from %s with %s, the sum %d and the time %s", p.left.seq, p.left.sender, partner, p.sum, p.t.Format(time.RFC3339Nano))
}

// pairs computes how often each row of the join must exist. A message that was sent again may be in
// the log twice, and then has all its rows twice.
func (q *query) pairs(left, right []fact, until time.Time) map[pair]int {
	right = byTime(right)
	rows := map[pair]int{}
	add := func(p pair) {
		if !p.t.After(until) {
			rows[p]++
		}
	}
	for _, l := range left {
		name, last, matched := message{l.device, l.seq}, l.t.Add(q.within), false
		i, _ := slices.BinarySearchFunc(right, l.t.Add(-q.within), func(f fact, t time.Time) int { return f.t.Compare(t) })
		for ; i < len(right) && !right[i].t.After(last); i++ {
			if r := right[i]; r.site == l.site {
				matched = true
				add(pair{name, message{r.device, r.seq}, l.v + r.v, slices.MaxFunc([]time.Time{l.t, r.t}, time.Time.Compare)})
			}
		}
		if !matched {
			add(pair{left: name, sum: l.v, t: last})
		}
	}
	return rows
}

// judgePairs compares the committed rows of a join with the model's.
func (v *Verdict) judgePairs(q *query, got, want map[pair]int) {
	for p, n := range got {
		v.Rows += n
		switch {
		case want[p] == 0:
			v.find(&v.Wrong, "%s: there is an unexpected row for %s", q.name, p)
		case n > want[p]:
			v.find(&v.Doubled, "%s: there are %d rows for %s; expected %d", q.name, n, p, want[p])
		}
	}
	for p, n := range want {
		if got[p] < n {
			v.find(&v.Lost, "%s: there are %d rows for %s; expected %d", q.name, got[p], p, n)
		}
	}
}
