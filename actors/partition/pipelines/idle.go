package pipelines

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// idling is what a pipeline over timestamps of producers keeps to move its clock while its
// partition is silent. There the wall clock says nothing about the next record, which may be a
// year old, and every needless step of the clock would make such a record late.
//
// # Steps
//
// At each tick, every pipeline decides for itself. Its clock moves
//
//  1. by the partition's idle clock, if that closes a window with rows of this partition: one of
//     its own, or one that its partials went into (closingMerged);
//  2. otherwise, if it sends partials and other partitions have passed a slice that it has not:
//     as far as they have come, and no further (following). While a backfill begins, and while this
//     partition is being backfilled, it first waits for settleTime.
//
// An empty partition follows the watermark of the others, which leaves it out of the least
// watermark. A partition that has had records follows their idle clock, so that its records keep
// the tolerance for being late.
//
// # Example
//
// Windows of 10 s, late 5 s. A week after the pipeline was applied, partition 0 gets records of
// 08:00:01 and 08:00:21, and partition 1 stays empty.
//
//	at once      0 sends the slice up to 08:00:10, and the watermark 08:00:21
//	after 3 s    1 follows to 08:00:21; the first window closes
//	after 14 s   the idle clock of 0 closes the slice up to 08:00:30; 1 follows; the second window closes
//
// Then both clocks stand still, as they would with one stage.
//
// # Invariants
//
//   - Each step is journaled with the pipelines that take it. Nothing in idling is needed for a
//     replay, so nothing in it is saved.
//   - No pipeline's clock depends on the clocks or windows of another query, except in a chain. There
//     a watermark that a reader awaits counts like the end of a slice (see [Guidance]).
//   - Following never raises a watermark above the greatest watermark of the other partitions.
//
// Why not have the merging core ignore silent partitions: the first records of such a partition
// could then reach it as partials of closed windows, when the late policies can no longer be
// applied to them.
type idling struct {
	peers []string         // ids of the pipelines that send to the same windows: its own, or those of a union
	later []windows.Window // the windows that its partials go into, and the windows over those
	sent  windows.Tick     // an instant in the newest slice that it has sent; Unset: none

	ahead  windows.Tick // how far its idle clock is ahead of the partition's, after it has followed
	jumped windows.Tick // wall clock at the last jump of an idle clock among its peers
	began  windows.Tick // wall clock when it noticed that a backfill had begun
}

// settleTime is how long a silent partition holds up the windows of a backfill: the producer may
// not have come to it yet.
const settleTime = 3 * windows.Second

// Peers adds to l how far the pipeline with an id has come on all partitions, see [Progress.AddTo].
// The pipelines of a union can run over other sources than the core's.
type Peers func(l *Lead, id string, union bool)

// IdlesApart reports whether the host must call TickApart instead of Tick.
func (c *Core) IdlesApart() bool { return c.o.ProducerTime && !c.byLog }

// noteArrival keeps the arrival clock that follows from the partition's records alone.
func (c *Core) noteArrival(r *partition.Record) {
	c.byLog = r.ByLog
	if c.guard.limit == windows.Unlimited {
		return // no pipeline judges timestamps, so this one may be from any wrong clock
	}
	arrival := r.Arrival
	if arrival > c.guard.limit && !r.ByLog {
		if c.guard.now == (windows.Guard{}) {
			return
		}
		arrival = c.guard.now.Idle
	}
	if arrival > c.recorded {
		c.recorded, c.rose = arrival, true
	}
}

// resumeArrival estimates that clock from the restored pipelines: the one that is furthest behind
// has been moved least by anything but records.
func (c *Core) resumeArrival() {
	least := windows.Unlimited
	for _, p := range c.pipes {
		if !p.suspended && !p.stamped() && !p.chained() {
			least = min(least, p.timeline.Arrival())
		}
	}
	if least != windows.Unlimited {
		c.recorded = least
	}
}

// TickApart is Tick for a core that [Core.IdlesApart]: it moves only the pipelines that need it.
// idle is the idle clock of the partition.
func (c *Core) TickApart(idle, wall windows.Tick, peers Peers) error {
	c.pace.note(idle, wall)
	if c.rose || c.roseAt == 0 {
		c.roseAt = wall
	}
	var steps []partition.Entry
	for _, p := range c.pipes {
		if c.rose {
			p.idling.ahead = 0
		}
		if len(p.stages) == 0 && p.sender == nil && p.chain.awaited == nil || p.chained() || p.stamped() || !p.reads(c.position) {
			continue
		}
		to := p.idleClock(idle, wall)
		if !p.closes(to) && !p.reachesAwaited(to) {
			to = max(p.closingMerged(to), p.following(to, wall, peers), p.clockAfterEdit(min(idle, wall)), p.requiredClock(to, wall))
		}
		if to == windows.Unset {
			continue
		}
		i := slices.IndexFunc(steps, func(e partition.Entry) bool { return e.Time == to })
		if i < 0 {
			i, steps = len(steps), append(steps, partition.Entry{Position: c.position, Kind: partition.EntryIdleOf, Time: to})
		}
		steps[i].Payload = append(steps[i].Payload, p.tag[:]...)
	}
	c.rose = false
	for _, e := range steps {
		if err := c.tick(e); err != nil {
			return err
		}
	}
	err := c.Tick(windows.Unset, wall) // for pipelines whose arrival is the first read
	c.quiet = idle
	return err
}

// idleAll applies a journal entry that moves the clocks of all pipelines with one kind of arrival time.
func (c *Core) idleAll(e partition.Entry) error {
	read := e.Kind == partition.EntryIdleRead
	if read {
		c.stamp = max(c.stamp, e.Time)
	}
	for _, p := range c.pipes {
		if p.stamped() == read && p.reads(e.Position) {
			p.figures.IdleTicks++
			if err := p.advance(e.Time); err != nil {
				return err
			}
		}
	}
	return nil
}

// idleOf applies a journal entry that moves the clocks of the pipelines that it names.
func (c *Core) idleOf(e partition.Entry) error {
	const tagBytes = len(pipeline{}.tag)
	if len(e.Payload)%tagBytes != 0 {
		return fmt.Errorf("%w: cannot decode the recovery journal entry at offset %d, which advances the watermarks of idle pipelines", partition.ErrCorrupt, e.Position)
	}
	named := map[[tagBytes]byte]bool{}
	for tag := range slices.Chunk(e.Payload, tagBytes) {
		named[[tagBytes]byte(tag)] = true
	}
	// On the shuffle topic, the entry is from 8f530b4f, which divided large steps of the watermark in this
	// way. It says nothing about the senders of other runs.
	for _, p := range slices.DeleteFunc(slices.Clone(c.pipes), func(p *pipeline) bool { return c.o.Merges || !p.heeds(named) }) {
		named[p.tag] = true
	}
	// A timeline can stay shared only if all of its pipelines move, or none.
	if slices.ContainsFunc(c.pipes, func(p *pipeline) bool { return p.shared != nil && named[p.tag] != named[p.shared.lead.tag] }) {
		if err := c.part(); err != nil {
			return err
		}
	}
	for _, p := range c.pipes {
		if named[p.tag] && p.reads(e.Position) {
			p.figures.IdleTicks++
			if err := p.advance(e.Time); err != nil {
				return err
			}
		}
	}
	return nil
}

// idleClock returns the pipeline's idle clock, Unset before its first record. It is the
// partition's idle clock, unless following has taken the pipeline beyond that: then it runs on
// from there.
func (p *pipeline) idleClock(idle, wall windows.Tick) windows.Tick {
	floor := p.timeline.Floor()
	if floor == windows.Unset || p.unfed() {
		return windows.Unset
	}
	p.idling.ahead = max(p.idling.ahead, floor-idle)
	return min(idle+p.idling.ahead, wall)
}

// closingMerged returns the arrival clock, up to a, that lets the merging cores close windows that
// may hold partials of this pipeline, or Unset if a closes no such window.
func (p *pipeline) closingMerged(a windows.Tick) windows.Tick {
	if p.sender == nil || p.idling.sent == windows.Unset || a <= p.timeline.Arrival() {
		return windows.Unset
	}
	closes, rounding := false, windows.Tick(0)
	now, then, last := p.timeline.Watermark(nil), a-p.lateness(), p.idling.sent
	for i := range p.idling.later {
		w := &p.idling.later[i]
		now, _ = w.Slice(now)
		then, _ = w.Slice(then)
		_, last = w.Slice(last)
		if w.Regular() {
			last += w.Size - w.Slices().Size // of the last window that holds the slice
		} else {
			_, last = w.Slice(max(last, w.FinalEnd(last)-1))
		}
		closes, rounding = closes || now < last && now < then, rounding+w.Hop+w.Longest()-w.Size
		// The next windows hear only of the slices that have passed, and get rows with the ends
		// of these windows as their times.
		now, then = now+1, then+1
		if w.StartInclusive {
			last++
		}
	}
	if !closes || !p.demanded(a-p.lateness()) {
		return windows.Unset
	}
	return min(a, last+rounding+p.lateness())
}

// following returns the arrival clock that a sender moves to so that it does not hold up other
// partitions, or Unset if it stays. own is its idle clock.
func (p *pipeline) following(own, wall windows.Tick, peers Peers) windows.Tick {
	if p.sender == nil && !p.awaits(p.timeline.Watermark(nil), windows.MaxTick) {
		return windows.Unset
	}
	s := &p.idling
	lead := Lead{newest: windows.Unset, backfilling: windows.Unlimited, idle: windows.Unset}
	for _, id := range s.peers {
		peers(&lead, id, len(s.peers) > 1)
	}
	if lead.jumped > s.jumped {
		if lead.jumped-s.jumped > 2*settleTime {
			s.began = wall
		}
		s.jumped = lead.jumped
	}
	mark, target, late := p.timeline.Watermark(nil), lead.watermark(), p.lateness()
	waits := wall-s.began < settleTime || p.core.pace.backfilling(wall)
	to := windows.Unset
	switch {
	case target == windows.Unset:
	case waits && own >= wall-settleTime: // its records are live, so no backfill is due here
		to = min(own, target+late)
	case waits:
	case !p.holdsUp(mark, target):
		if p.holdsUpUnion(mark, target) {
			to = min(max(own, lead.idle), wall)
		}
	case p.empty():
		to = min(target, wall) + late
	default:
		to = min(max(own, lead.idle), wall, target+late)
	}
	if to == windows.Unset || !p.holdsUp(mark, to-late) {
		return windows.Unset
	}
	return to
}

// holdsUpUnion reports whether the last windows of a union have not heard that this part has
// passed the slice of target, because the part's own windows are longer than theirs.
func (p *pipeline) holdsUpUnion(mark, target windows.Tick) bool {
	if len(p.idling.peers) < 2 {
		return false
	}
	for i := range p.idling.later {
		mark, _ = p.idling.later[i].Slice(mark)
		mark++
	}
	passed, _ := p.idling.later[len(p.idling.later)-1].Slice(target)
	return mark <= passed
}

// empty reports whether the partition is left out of the least watermark: no record has got a time
// here. Following then puts the arrival clock up to the late tolerance ahead of the wall clock,
// which would delay the revisions of a pipeline that accepts late records, and mislead a sieve.
func (p *pipeline) empty() bool {
	return p.timeMode() == windows.ByEvent && p.timeline.Newest() == windows.Unset && !p.accepts && !p.defersDedup()
}

// unfed reports whether the pipeline has had no record that its idle clock could go on from.
func (p *pipeline) unfed() bool { return p.core.position <= p.from || p.empty() }

// lateness is how far the watermark of a silent partition trails the arrival clock.
func (p *pipeline) lateness() windows.Tick {
	if p.query.Timestamp == nil {
		return 0
	}
	return p.def.Late
}

// resumeIdling estimates from the clocks of a checkpoint what a sender has sent before.
func (p *pipeline) resumeIdling(at windows.Clocks) {
	if p.sender == nil {
		return
	}
	p.idling.sent = p.passed(at.Watermark)
	switch mode := p.timeMode(); {
	case !p.segment.partials && mode == windows.ByEvent && (p.sender == p.query && p.node.stage == nil || at.Newest == windows.Unset):
		p.idling.sent = at.Newest // rows are sent at once
	case !p.segment.partials:
		p.idling.sent = max(at.Watermark, p.timeline.Newest())
	case mode == windows.ByEventPerKey: // keys that are ahead of the watermark have sent later slices
		p.idling.sent = max(p.idling.sent, p.timeline.Newest())
	case mode == windows.ByEvent && (p.sender == p.query || at.Newest == windows.Unset):
		p.idling.sent = min(p.idling.sent, at.Newest)
	}
}
