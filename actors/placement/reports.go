package placement

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Report is what a process publishes through the log about itself: once a second, and when
// the report changes. docs/internals/formats/reports.md describes the encoding.
type Report struct {
	Process string   `json:"process"`
	Node    string   `json:"node"`
	Weight  int      `json:"weight"`            // 0 while it is leaving
	Aside   bool     `json:"aside,omitempty"`   // it has stepped aside
	Reaches []string `json:"reaches,omitempty"` // processes to which it has a link, sorted
	Next    []int32  `json:"next,omitempty"`    // partitions that it takes first if their owners die
}

// heard is the newest report of a process. A member that is expected to report and has not
// done so yet has an empty one.
type heard struct {
	Report
	at      time.Duration
	asideAt time.Duration // when the process was first heard to have stepped aside
	stale   bool          // this process's own reports have arrived for longer than gap since
}

func (h *heard) fresh() bool { return h != nil && h.Process != "" && !h.stale }

// Report returns what this process has to publish. linked are the processes to which it has a
// link, sorted.
func (t *Table) Report(linked []string) Report {
	r := Report{Process: t.self.Process, Node: t.self.Node, Weight: t.self.claim(), Aside: t.cut.aside, Reaches: linked}
	t.arrange()
	for p := range int32(len(t.parts)) {
		if t.isNext(p) {
			r.Next = append(r.Next, p)
		}
	}
	return r
}

// claim is the weight that a member adds to its group.
func (m *Member) claim() int {
	if m.Leaving {
		return 0
	}
	return m.Weight
}

// Reported takes a report that was read from the log.
//
// All reports are in one partition of the log. So when a process reads its own report, it has
// read all that the others wrote before. Only then does it judge who has fallen silent and who
// wins: a log that is down or slow for everybody changes nothing.
func (t *Table) Reported(r Report, now time.Duration) {
	own, was := t.reports[t.self.Process], t.out(r.Process)
	h := &heard{Report: r, at: now, asideAt: now}
	before := t.reports[r.Process]
	if before.fresh() && before.Aside {
		h.asideAt = before.asideAt
	}
	if !before.fresh() || !slices.Equal(before.Next, r.Next) {
		t.arranged = false
	}
	t.reports[r.Process] = h
	if t.out(r.Process) != was {
		t.membersChanged(now)
	}
	if r.Process != t.self.Process {
		return
	}
	if !own.fresh() || now-own.at > gap {
		t.echoes, t.cut.since = now, now
	}
	for process, h := range t.reports {
		switch {
		case now-h.at > time.Hour && t.member(process) == nil:
			delete(t.reports, process)
		case !h.stale && now-max(h.at, t.echoes) > gap+t.slack:
			h.stale = true
			if t.member(process) != nil {
				t.membersChanged(now)
			}
		}
	}
	t.judge(now)
}

// out reports whether a process has lost the log or has stepped aside. Such a process takes no
// partition and keeps no copy.
func (t *Table) out(process string) bool {
	if process == t.self.Process {
		return t.cut.aside
	}
	h := t.reports[process]
	return h != nil && (h.stale || h.Aside)
}

// Heard reports whether a process still publishes its reports.
func (t *Table) Heard(process string) bool { return t.reports[process].fresh() }

// HasSteppedAside reports whether a process has said so, and therefore has no sessions.
func (t *Table) HasSteppedAside(process string) bool {
	h := t.reports[process]
	return h.fresh() && h.Aside
}

// contenders returns the processes that are known to reach the log.
func (t *Table) contenders() []Contender {
	all := map[string]Contender{}
	for process, h := range t.reports {
		if !h.fresh() {
			continue
		}
		all[process] = Contender{Process: process, Weight: h.Weight, Aside: h.Aside, Reaches: h.Reaches}
	}
	for i := range t.parts {
		at := &t.parts[i]
		if at.owner == "" || at.released {
			continue
		}
		if c, known := all[at.owner]; known {
			c.Owns++
			all[at.owner] = c
		}
	}
	return slices.Collect(maps.Values(all))
}

// Reach is what is known of the connections of a live process.
type Reach struct {
	Process, Node string
	Member        bool     // it is in this process's view; otherwise it is heard only through the log
	NoLog         bool     // it has lost the log
	Aside         bool     // it has stepped aside
	Reaches       []string // processes, by its newest report; must not be changed
}

// Reach lists the members and the processes that are heard only through the log, sorted by
// process.
func (t *Table) Reach(now time.Duration) []Reach {
	var list []Reach
	for _, m := range t.members {
		r := Reach{Process: m.Process, Node: m.Node, Member: true, NoLog: m.NoLog}
		if h := t.reports[m.Process]; h != nil {
			r.NoLog, r.Aside, r.Reaches = r.NoLog || h.stale, h.Aside, h.Reaches
		}
		if m.Process == t.self.Process {
			r.NoLog, r.Aside = !t.Works(now), t.cut.aside
		}
		list = append(list, r)
	}
	for process, h := range t.reports {
		// A report from before the process left the view says nothing about the present.
		if t.member(process) == nil && h.fresh() && now-h.at <= gap && h.at > t.left[process].at {
			list = append(list, Reach{Process: process, Node: h.Node, Aside: h.Aside, Reaches: h.Reaches})
		}
	}
	slices.SortFunc(list, func(a, b Reach) int { return cmp.Compare(a.Process, b.Process) })
	return list
}
