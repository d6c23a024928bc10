package placement

import (
	"slices"
	"time"
)

const (
	// cutFor is how long a cut must be unchanged before its losers step aside.
	cutFor = 5 * time.Second
	// healedFor is how long a process that has stepped aside must be among the winners before
	// it serves again.
	healedFor = 3 * time.Second
)

// cut is this process's part in a network that is partly broken.
//
// # Steps
//
//  1. Every process publishes through the log whom it reaches ([Report]).
//  2. Each time it reads its own report, a process computes the [Winners]. All processes read
//     the same reports and checkpoints, so they come to the same result.
//  3. A process that is no winner for cutFor, while the winners stay the same, steps aside: it
//     releases its partitions and its devices, and says so in its reports.
//  4. The winners take the released partitions.
//  5. A process that has stepped aside serves again when it has been a winner for healedFor,
//     or at once when no other process serves.
//
// A process that has lost the log reads no reports. It steps aside when, for cutFor, a member
// says by gossip that it does have the log. If the log is down for all, nobody steps aside.
//
// # Invariants
//
//   - A process decides only for itself. Nobody takes a partition because its owner has lost:
//     the owner releases it. So a wrong or late decision costs time, and nothing else.
//   - A process that dies makes nobody step aside: its last report is stale after gap, which
//     is shorter than cutFor. A longer failure timeout extends both by the same amount.
//
// Why not a majority by gossip: two nodes would have none, nor would the last survivor of three,
// and with one broken link among three nodes every node sees a majority.
type cut struct {
	winners []string      // the newest result
	since   time.Duration // since when the result has been the same

	alone      bool          // this process has lost the log while a member has it
	aloneSince time.Duration // since when

	aside bool
	why   Aside
}

// Aside says why this process has stepped aside.
type Aside struct {
	Since time.Duration
	// NoLog: it has lost the log while other processes have it.
	NoLog bool
	// Unreached are the nodes among the winners that it does not reach, sorted.
	Unreached []string
}

// Aside reports whether this process has stepped aside, and why.
func (t *Table) Aside() (Aside, bool) { return t.cut.why, t.cut.aside }

// judge has this process step aside or serve again, as the newest reports demand.
func (t *Table) judge(now time.Duration) {
	c, all := &t.cut, t.contenders()
	winners := Winners(all)
	if !slices.Equal(winners, c.winners) {
		c.winners, c.since = winners, now
	}
	if !slices.Contains(winners, t.self.Process) {
		if now-c.since >= cutFor+t.slack {
			t.stepAside(Aside{Unreached: t.unreached(winners)}, now)
		}
		return
	}
	othersServe := slices.ContainsFunc(all, func(o Contender) bool {
		return o.Process != t.self.Process && !o.Aside && o.Weight > 0
	})
	if c.aside && (now-c.since >= healedFor || !othersServe) {
		c.aside, c.why = false, Aside{}
		t.membersChanged(now)
	}
}

// judgeLog has this process step aside when it alone has lost the log.
func (t *Table) judgeLog(now time.Duration) {
	c := &t.cut
	alone := !t.Works(now) && slices.ContainsFunc(t.members, func(m Member) bool {
		return m.Process != t.self.Process && !m.NoLog && m.claim() > 0
	})
	if alone && !c.alone {
		c.aloneSince = now
	}
	if c.alone = alone; alone && now-c.aloneSince >= cutFor+t.slack {
		t.stepAside(Aside{NoLog: true}, now)
	}
}

func (t *Table) stepAside(why Aside, now time.Duration) {
	if why.Since = t.cut.why.Since; !t.cut.aside {
		why.Since = now
		t.membersChanged(now)
	}
	t.cut.aside, t.cut.why = true, why
}

// unreached returns the nodes of the processes with which this process has no link that both
// ends report.
func (t *Table) unreached(processes []string) []string {
	var nodes []string
	for _, process := range processes {
		other := t.reports[process]
		if slices.Contains(t.reports[t.self.Process].Reaches, process) && (other == nil || slices.Contains(other.Reaches, t.self.Process)) {
			continue
		}
		nodes = append(nodes, NodeOf(process))
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
