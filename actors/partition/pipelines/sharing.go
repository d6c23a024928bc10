package pipelines

import (
	"math"
	"math/bits"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// sharing says which pipelines of a core share a timeline (see shared).
type sharing struct {
	shared []*shared
	alone  []*pipeline // the others
	at     visits      // where those are
	visits visits      // by the record at hand

	accepted visits // those whose WHERE is known to be true for it

	// Pipelines that began at different times often can't share at once, but a few
	// records later.
	retryIn int // records until the next attempt; negative: there is nothing to gain
	retry   int // how many they were the last time
}

// maxRetry bounds the records between two attempts.
const maxRetry = 4096

// visits is a set of the core's pipelines.
type visits []uint64

func (v visits) add(i int) { v[i>>6] |= 1 << (i & 63) }

// likeness is what pipelines that share have in common.
type likeness struct {
	format  *format
	policy  windows.Policy
	time    string // TIMESTAMP BY
	stamped bool
	hides   bool // the payload's deviceId
	clocks  windows.Clocks
	repairs bool
}

// trailsFirstWatermark reports whether the pipeline's watermark has yet to jump to that of an earlier hub, or
// to that of the older partitions. The jump must not move the clocks of other pipelines.
func (p *pipeline) trailsFirstWatermark() bool { return p.trailsBackup() || p.trailsInherited() }

// likeness reports false for a pipeline that can't share.
func (p *pipeline) likeness(offset int64) (likeness, bool) {
	hasBegun := p.reads(offset) && !p.trailsFirstWatermark()
	hasOwnTiming := p.accepts || p.chained() || len(p.query.Over) > 0
	hasOwnSteps := p.graph || p.dedup != nil || p.calls != nil
	if !hasBegun || hasOwnTiming || hasOwnSteps {
		return likeness{}, false
	}

	policy := p.policy()
	if p.timeline.Watermark(nil) >= policy.Leads.From { // from here on, it makes no difference
		policy.Leads.From = windows.Unset
	}
	l := likeness{
		format: p.format, policy: policy, time: p.query.TimePlan(), stamped: p.stamped(), hides: p.query.HidesDevice(),
		clocks: p.timeline.Clocks(), repairs: p.def.Repair > 0,
	}
	return l, true
}

// share has the pipelines share that can, from the record at an offset on.
func (c *Core) share(offset int64) error {
	if err := c.part(); err != nil {
		return err
	}
	like, kinds := map[likeness][]int{}, map[likeness]int{}
	for i, p := range c.pipes {
		l, ok := p.likeness(offset)
		if !ok {
			continue
		}
		if like[l] = append(like[l], i); len(like[l]) == 1 {
			l.clocks, l.policy.Leads.From = windows.Clocks{}, windows.Unset
			kinds[l]++
		}
	}
	s := &c.sharing
	s.retry, s.retryIn = min(2*s.retry+1, maxRetry), -1
	for _, n := range kinds {
		if n > 1 {
			s.retryIn = s.retry
		}
	}
	if slices.ContainsFunc(c.pipes, func(p *pipeline) bool { return p.from > offset || p.trailsFirstWatermark() }) {
		s.retryIn = s.retry // a postponed or restored pipeline can share once it has begun
	}
	words := (len(c.pipes) + 63) / 64
	s.at, s.visits, s.accepted, s.alone = make(visits, words), make(visits, words), make(visits, words), nil
	for i, p := range c.pipes {
		l, ok := p.likeness(offset)
		members := like[l]
		switch {
		case !ok || len(members) < 2:
			s.alone = append(s.alone, p)
			s.at.add(i)
		case members[0] == i:
			s.shared = append(s.shared, c.newShared(members, l.hides))
		}
	}
	return nil
}

// attempt shares if it is time to try.
func (c *Core) attempt(offset int64) error {
	if c.sharing.retryIn == 0 {
		return c.share(offset)
	}
	c.sharing.retryIn--
	return nil
}

func (c *Core) newShared(members []int, hides bool) *shared {
	lead := c.pipes[members[0]]
	s := &shared{
		core: c, lead: lead, timeline: lead.timeline, members: members, hides: hides,
		lookup: c.scanner.Lookup(members), next: make([]windows.Tick, len(members)), due: math.MaxInt64,
	}
	inputs := map[string]*pipeline{}
	for place, i := range members {
		p := c.pipes[i]
		p.shared, p.place, p.timeline = s, place, s.timeline
		if plan := p.query.InputPlan(); plan != "" {
			if first := inputs[plan]; first == nil {
				inputs[plan] = p
			} else {
				p.input, p.env = first.query, first.env
			}
		}
		s.note(p)
	}
	return s
}

// part gives all pipelines a timeline of their own again. Something is about to happen to one
// of them, or they can share with more.
func (c *Core) part() error {
	s := &c.sharing
	for _, sh := range s.shared {
		sh.handOutRemarks()
		for _, i := range sh.members {
			p := c.pipes[i]
			if err := p.part(); err != nil {
				return err
			}
			p.input, p.env = p.query, c.scanner.Env(i)
		}
	}
	s.shared, s.alone, s.retryIn = nil, c.pipes, 0
	return nil
}

func (p *pipeline) part() error {
	if err := p.catchUp(); err != nil {
		return err
	}
	s := p.shared
	addFigures(&p.figures, &s.figures)
	p.shared, p.timeline = nil, windows.NewTimeline(p.policy(), p.timeMode())
	p.timeline.Reset(s.timeline.Clocks())
	return nil
}

// catchUp brings the operator of a pipeline that shares to the watermark. It emits nothing.
func (p *pipeline) catchUp() error {
	if p.shared == nil {
		return nil
	}
	return p.fire(nil)
}

// toAll gives a record or event to the pipelines that it concerns, by name.
func (c *Core) toAll(r *partition.Record, alone func(*pipeline, *partition.Record) error) error {
	for i, set := range c.sharing.visits {
		accepted := c.sharing.accepted[i]
		c.sharing.accepted[i] = 0
		for ; set != 0; set &= set - 1 {
			at := bits.TrailingZeros64(set)
			p := c.pipes[i<<6+at]
			var err error
			if p.shared != nil {
				err = p.follow(r, accepted>>at&1 != 0)
			} else if p.reads(r.Offset) && c.concerns(p.format) {
				err = alone(p, r)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
