package lead

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// leaseTime is how long a node leads without a new answer from the chair.
const leaseTime = 3 * time.Second

// request is what a node tells the chair. Its JSON is sent between nodes, as is that of an answer.
type request struct {
	Process string   `json:"lead"`
	Node    string   `json:"node"`
	Number  int64    `json:"number"` // rises with each request of the process
	Unfit   bool     `json:"unfit,omitempty"`
	Offers  []string `json:"offers,omitempty"`
	Holds   []string `json:"holds,omitempty"`
}

type answer struct {
	Leases  []string          `json:"leases,omitempty"`
	Leaders map[string]string `json:"leaders,omitempty"` // the names of nodes, by job
}

// candidate is the newest request of a process. Holds includes the leases of the answer.
type candidate struct {
	request
	at time.Time
}

// chair grants leases for as long as one process owns partition 0.
type chair struct {
	process, node string
	pinned        []string // the jobs that the chair leads without a lease
	term          int64
	since         time.Time
	informed      bool                  // no lease of an earlier chair is unknown
	candidates    map[string]*candidate // by process
	planned       map[string]string     // processes, by job
}

// answer returns false if the chair cannot answer yet, or if a newer request has overtaken q.
func (c *chair) answer(q request, now time.Time, processes func() []string) (a answer, ok bool) {
	maps.DeleteFunc(c.candidates, func(_ string, k *candidate) bool { return now.Sub(k.at) >= leaseTime })
	if last := c.candidates[q.Process]; last != nil && last.Number >= q.Number {
		return a, false
	}
	asker := &candidate{q, now}
	c.candidates[q.Process] = asker
	c.informed = c.informed || now.Sub(c.since) >= leaseTime || !slices.ContainsFunc(processes(), func(p string) bool { return c.candidates[p] == nil })
	if !c.informed {
		return a, false
	}
	c.plan()
	for _, job := range q.Offers {
		if c.planned[job] == q.Process && !c.heldByAnother(job, asker) {
			a.Leases = append(a.Leases, job)
		}
	}
	asker.Holds = append(asker.Holds, a.Leases...)
	a.Leaders = map[string]string{}
	for _, k := range c.candidates {
		for _, job := range k.Holds {
			a.Leaders[job] = k.Node
		}
	}
	for _, job := range c.pinned {
		a.Leaders[job] = c.node
	}
	return a, true
}

func (c *chair) heldByAnother(job string, asker *candidate) bool {
	for _, k := range c.candidates {
		if k != asker && slices.Contains(k.Holds, job) {
			return true
		}
	}
	return false
}

// plan chooses a process for each job. A job moves only to a better process, so the plan comes to rest.
func (c *chair) plan() {
	offers := map[string][]*candidate{}
	for _, k := range c.candidates {
		for _, job := range k.Offers {
			offers[job] = append(offers[job], k)
			if c.planned[job] == "" && slices.Contains(k.Holds, job) {
				c.planned[job] = k.Process // the choice of the previous chair
			}
		}
	}
	maps.DeleteFunc(c.planned, func(job, _ string) bool { return offers[job] == nil })
	load := map[string]int{c.process: len(c.pinned)}
	for _, process := range c.planned {
		load[process]++
	}
	for _, job := range slices.Sorted(maps.Keys(offers)) {
		current := c.planned[job]
		load[current]--
		best := slices.MinFunc(offers[job], func(a, b *candidate) int {
			return cmp.Or(cost(a.Unfit)-cost(b.Unfit), load[a.Process]-load[b.Process],
				cost(a.Process != current)-cost(b.Process != current), cmp.Compare(a.Process, b.Process))
		})
		c.planned[job] = best.Process
		load[best.Process]++
	}
}

func cost(drawback bool) int {
	if drawback {
		return 1
	}
	return 0
}
