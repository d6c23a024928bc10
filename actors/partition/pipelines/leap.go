package pipelines

import (
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// stride is the event time whose rows a leap releases without looking at its limit.
const stride = 100 * windows.Millisecond

// leap moves the watermark of a pipeline on the shuffle topic, because of the record at an offset.
//
// When one sender has lagged, a single record can release hours of buffered rows, and their output
// may be larger than the node's memory. So a leap takes as many steps as it needs.
//
// # Steps
//
//  1. The watermark advances stride by stride, and skips the times at which no stage has work.
//  2. When the step has made Options.StepBytes of output and unsaved state, the core journals how far
//     it has come, and returns partition.ErrFull. Its position stays at the record.
//  3. The host commits and flushes if that is due, and gives the core the same record again.
//
// A replay finds the journal entries before the record, so it reaches the watermark of any checkpoint
// in between. It need not stop at the same times, because the output of a stage does not depend on
// the steps of its watermark. A lane cannot write to the journal, and leaps in one step.
func (p *pipeline) leap(to windows.Tick, offset int64) error {
	c := p.core
	if c.o.StepBytes == 0 || p.horizon == nil || c.suppressed || c.lane != nil {
		return p.advance(to)
	}
	made := func() int64 { return int64(c.effects.Bytes()) + c.unsavedBytes }
	for limit := made() + c.o.StepBytes; ; {
		at := p.nextStride(to)
		if err := p.advance(at); err != nil || at == to {
			return err
		}
		if made() >= limit {
			c.effects.Journal = append(c.effects.Journal, partition.Entry{Position: offset, Kind: partition.EntryIdleOf, Time: at, Payload: slices.Clone(p.tag[:])})
			return partition.ErrFull
		}
	}
}

// nextStride returns the end of the first stride in which a stage has work, but no time after to.
func (p *pipeline) nextStride(to windows.Tick) windows.Tick {
	quiet := min(max(p.timeline.Arrival(), windows.MinTick)+stride, to)
	if p.closes(quiet) {
		return quiet
	}
	for to-quiet > stride {
		if middle := quiet + (to-quiet)/2; p.closes(middle) {
			to = middle
		} else {
			quiet = middle
		}
	}
	return to
}
