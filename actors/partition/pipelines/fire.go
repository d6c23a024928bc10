package pipelines

import (
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// dirtyEvery is the grid of the arrival clock on which revised rows are emitted
// (semantics 5.3).
const dirtyEvery = 500 * windows.Millisecond

// fire closes what the watermark has passed. With a timeline a key that is first the
// windows of the record's key, for that key alone, and then those that the floor has
// passed, for all others.
func (p *pipeline) fire(over []byte) (err error) {
	if over != nil {
		err = p.fireKey(over)
	}
	switch w := min(p.timeline.Watermark(nil), p.closesUpTo); {
	case err != nil || len(p.stages) == 0:
	case p.horizon != nil:
		err = p.advanceInStrides(w)
	default:
		err = p.advanceStages(w)
	}
	if err != nil {
		return p.stagesFailed(err)
	}
	return nil
}

// fireKey closes the windows of the leaves that the watermark of one key has passed.
func (p *pipeline) fireKey(over []byte) error {
	for _, n := range p.nodes {
		if s, ok := n.stage.(stage.Direct); ok && n.query.IsLeaf() {
			if err := s.AdvanceKey(over, p.timeline.Watermark(over)); err != nil {
				return err
			}
		}
	}
	return nil
}

// strideBits divides event time into strides of a little less than a second.
const strideBits = 23

// advanceInStrides advances all stages to the end of each stride in which one of them has work, and
// then to w. If the watermark jumped by hours at once, each stage would have to store all that the
// stage before it emits, and none would forget expired rows on the way.
func (p *pipeline) advanceInStrides(w windows.Tick) error {
	for last := w >> strideBits; p.stride < last; {
		if !p.stagesDue(last << strideBits) {
			p.stride = last
			break
		}
		quiet, due := p.stride, last
		for try := quiet + 1; try < due; try = due - (due-quiet)/2 {
			if p.stagesDue(try << strideBits) {
				due = try
			} else {
				quiet = try
			}
		}
		p.stride = due
		if err := p.advanceStages(due << strideBits); err != nil {
			return err
		}
		if err := p.work(); err != nil {
			return err
		}
	}
	return p.advanceStages(w)
}

func (p *pipeline) advanceStages(w windows.Tick) error {
	for _, s := range p.stages {
		if err := s.Advance(w); err != nil {
			return err
		}
	}
	return nil
}

// revise emits what late records changed when the arrival clock, about to move
// to a, crosses a multiple of dirtyEvery. What arrives there comes after it.
//
// It follows the arrival clock and not the commits, which would be the obvious moment:
// no replay knows when those were.
func (p *pipeline) revise(a windows.Tick) error {
	if !p.crosses(a) {
		return nil
	}
	if err := p.direct.Revise(); err != nil {
		return p.stagesFailed(err)
	}
	return nil
}

// crosses reports whether the arrival clock at a is due for revisions, if there
// are any.
func (p *pipeline) crosses(a windows.Tick) bool {
	if !p.accepts || p.direct == nil {
		return false
	}
	now := p.timeline.Arrival()
	return now != windows.Unset && dirtyGrid(a) > dirtyGrid(now)
}

// dirtyGrid is the newest multiple of dirtyEvery at or before a.
func dirtyGrid(a windows.Tick) windows.Tick {
	return a - ((a%dirtyEvery)+dirtyEvery)%dirtyEvery
}

// due reports whether the idle clock at a is a reason to advance.
func (p *pipeline) due(a windows.Tick) bool { return !p.chained() && p.dueAt(a) }

// dueAt reports whether the arrival clock at a would close a window, emit a
// revision, or pass a slice that the merging cores wait for, or a watermark that a chain awaits.
func (p *pipeline) dueAt(a windows.Tick) bool {
	if p.closes(a) || p.reachesAwaited(a) {
		return true
	}
	w := a - p.lateness()
	return p.sender != nil && !p.suspended && a > p.timeline.Arrival() && p.passed(w) > p.told && p.demanded(w)
}

// closes reports whether the arrival clock at a would close a window, make another stage emit or
// forget something, or emit a revision.
func (p *pipeline) closes(a windows.Tick) bool {
	if p.suspended || len(p.stages) == 0 || a <= p.timeline.Arrival() {
		return false
	}
	if p.crosses(a) && p.direct.Dirty() || p.dedup != nil && !p.chained() && p.dedup.Lapsed(a-p.dedup.linger) {
		return true
	}
	return p.stagesDue(a - p.lateness())
}

func (p *pipeline) stagesDue(w windows.Tick) bool {
	return slices.ContainsFunc(p.stages, func(s stage.Stage) bool { return s.Due(w) })
}

// rest gives back memory that idle stages don't need.
func (c *Core) rest() error {
	for _, p := range c.pipes {
		for _, s := range p.stages {
			if s, ok := s.(stage.Rester); ok {
				s.Rest()
			}
		}
	}
	return nil
}
