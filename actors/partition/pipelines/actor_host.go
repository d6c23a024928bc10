package pipelines

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/actor"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/stage"
)

// actorHost connects the stage of an actor with its pipeline. A segment has at most one actor, and only
// projections follow the actor.
//
// A step that several queries read is in each of their trees. Of the copies of one actor, only the leader
// makes calls, and it gives the emitted rows to all readers.
//
// A call that has ended is final, because the table has moved past its row. Its output is therefore neither
// counted for a repetition of the step (see pieces) nor taken back by a suspension (see calls).
type actorHost struct {
	p    *pipeline
	node *node
	op   *sql.Actor // with the newest code
	code uint64     // tells the versions of the code apart, so that new code gets the rows that old code had to skip

	table   *ActorTable // nil while the pipeline is being restored
	leader  *actorHost
	readers []*actorHost // of a leader, including the leader

	ranges int // the number of stepLog.outputs before the current call
	pace   actor.Pace
}

func newActorHost(n *node) *actorHost {
	a := &actorHost{p: n.pipeline, node: n}
	a.use(n.query.Actor())
	return a
}

func (a *actorHost) use(op *sql.Actor) { a.op, a.code = op, stage.Hash([]byte(op.Function.Hash)) }

// Table implements actor.Host.
func (a *actorHost) Table() *actor.Table {
	if p := a.p; a.leader != a || p.core.suppressed || p.calls == nil || p.halted() || p.deleted {
		return nil
	}
	return a.table.Table
}

// Span implements actor.Host.
func (a *actorHost) Span() (after, until windows.Tick) {
	d := a.p.duty
	if d == nil {
		return windows.Unset, math.MaxInt64
	}
	return max(d.After, a.p.writtenAtBackup(), max(d.First, windows.MinTick)-1), d.Until
}

// Repeated implements actor.Host. A step that is repeated after a crash or a suspension needs no remark.
func (a *actorHost) Repeated(row *stage.Row) {
	if c := a.p.core; c.lane == nil && !c.Unfinished() && (a.p.duty == nil || (!a.p.duty.Inherits && !a.p.duty.NextRetimed)) {
		a.p.noteRow(remark.Event{Kind: remark.Repeated, Text: a.op.Function.String(), Value: windows.DatetimeOf(row.Time)}, "")
	}
}

// Deleted implements actor.Host.
func (a *actorHost) Deleted(id string, offset int64) (bool, error) {
	if ask := a.p.core.o.Actors.Deleted; ask != nil {
		return ask(id, offset)
	}
	return true, nil
}

// Sent implements actor.Host. Only the rows of the current record have a known sender.
func (a *actorHost) Sent(row *stage.Row) (created, sent int64) {
	c := a.p.core
	if !c.o.FromDevices {
		return 0, 0
	}
	if row.Offset == 0 { // the row of a window
		return 0, max(c.position-1, 0)
	}
	if sent = a.recordOf(row); sent == c.envelope.Offset {
		created = (&device.Identity{GenerationID: c.envelope.GenerationID}).CreatedOffset()
	}
	return min(created, sent), sent
}

// recordOf returns the offset of the record that a row comes from. It counts back from the core's position,
// because sql.EventOffset overflows for the offsets of a restored log.
func (a *actorHost) recordOf(row *stage.Row) int64 {
	last := a.p.core.position - 1
	return last - (sql.EventOffset(last, sql.MaxEvents)-row.Offset)/sql.EventOffset(1, 0)
}

// Begin implements actor.Host.
func (a *actorHost) Begin() {
	c, s := a.p.core, &a.p.calls.step
	s.endRange(c.effects.Len())
	s.from, c.pieces.final = c.effects.Len(), true
	for _, r := range a.readers {
		r.ranges = len(r.p.calls.step.outputs)
	}
}

// End implements actor.Host.
func (a *actorHost) End() {
	c := a.p.core
	if c.pieces.final = false; a.p.halted() {
		return
	}
	for _, r := range a.readers {
		if s := &r.p.calls.step; s.entered {
			s.outputs, s.from, s.figures = s.outputs[:r.ranges], c.effects.Len(), r.p.figures
			s.batches = append(s.batches[:0], r.p.exchange.batches...)
		}
	}
}

// Call implements actor.Host.
func (a *actorHost) Call(call *sql.UserCall) error {
	p, o := a.p, &a.p.core.o.Actors
	if !a.table.Ready {
		return p.calls.halt(fmt.Sprintf("the topic %s, which has the state of %s, does not exist; restore a backup, or apply the pipeline with --restart to start without state",
			a.table.Topic, a.op.Function))
	}
	call.Function, call.Row, call.Seed = a.op.Function, stage.MixID(call.Row, a.code), stage.MixID(call.Seed, ^a.code)
	call.Actor.ListeningSince = o.ListeningSince
	if o.Log != nil {
		call.Actor.Log = func(line string) {
			o.Log(a.op.Function.Name, string(jsontext.AppendValue(nil, &call.Actor.Key)), call.Clock, line)
		}
	}
	_, err := p.calls.Call(call)
	if runaway, ok := errors.AsType[*sql.Runaway](err); ok && p.halted() {
		cause := fmt.Sprintf("%s %s for the key %.200s at %s", a.op.Function, runaway.Reason, jsontext.AppendValue(nil, &call.Actor.Key), call.Clock)
		if p.interrupt == nil {
			cause += "; fix the code and apply the pipeline, or send that input to the dead-letter topic with: " + shellword.Gemello("pipeline", "resume").Operands(p.def.Name).String()
		}
		return p.calls.halt(cause)
	}
	if call.Actor.Timer == "" {
		p.figures.ActorMessages++
		a.pace.Pause()
		return err
	}
	if p.figures.ActorTimers++; err == nil && o.Now != nil {
		if slow := a.pace.Note(call, p.core.pieces.serial, o.Now()); slow != "" {
			return p.calls.halt(slow)
		}
	}
	return err
}

// Emit implements actor.Host.
func (a *actorHost) Emit(row *stage.Row) (err error) {
	row.Origin = a.p.core.o.Partition
	for i := 0; i < len(a.readers) && err == nil; i++ {
		if r := a.readers[i]; r.p.untracked() {
			err = r.p.tracked(func() error { return r.node.begin(row) })
		} else {
			err = r.node.begin(row)
		}
	}
	return err
}

// Fail implements actor.Host.
func (a *actorHost) Fail(row *stage.Row, payload []byte, text string) {
	p, c := a.p, a.p.core
	if p.halted() {
		return
	}
	p.figures.RowErrors++
	p.figures.DeadLetters++
	p.noteRow(remark.Event{Kind: remark.ActorFailed, Text: text}, partition.Text(row.RecordKey))
	offset := c.position - 1
	if !c.o.Merges && row.Offset != -1 && a.node.query.Inputs[0].Query.IsLeaf() && len(p.scheduled) == 0 {
		offset = a.recordOf(row)
	}
	c.writeLetter(&p.tally, c.o.DeadLetter, partition.Refusal{
		Reason: partition.ReasonRowError, Detail: fmt.Sprintf("at %s, %s", row.Time, text), Pipeline: p.def.Name,
		Source: c.o.Source, Partition: c.o.Partition, Offset: offset, Key: row.RecordKey, Payload: payload, Arrival: p.timeline.Arrival(),
	})
}

// work is the stage's stage.Work. Unlike other stages, an actor can work without end and emit nothing.
func (a *actorHost) work() error {
	if p := a.p; p.interrupt != nil {
		if p.figures.ActorTimers > maxDryTimers {
			return fmt.Errorf("%s has fired more than %d timers, which is the limit of a dry run; use longer delays or a shorter input%.0w", a.op.Function, maxDryTimers, ErrDefinition)
		}
		if err := p.interrupt(); err != nil {
			return err
		}
	}
	return a.p.work()
}

const maxDryTimers = 2_000_000

// endDevices tells the actors if a record of the device log, which they have passed, deletes a device.
func (c *Core) endDevices(r *partition.Record) error {
	if !c.o.FromDevices || string(r.Header(device.HeaderKind)) != device.KindDelete || len(r.Header(device.HeaderModule)) > 0 {
		return nil
	}
	etag := string(r.Header(device.HeaderIfMatch))
	request := actor.Deletion{Device: string(r.Key), Partition: c.o.Partition, Offset: r.Offset, Conditional: etag != "" && etag != "*"}
	for _, p := range c.pipes {
		if p.actor == nil || !p.reads(r.Offset) {
			continue
		}
		s, watermark := p.actor.node.stage.(*actor.Stage), p.timeline.Watermark(nil)
		at := s.Delete(request, watermark)
		if again := request; slices.ContainsFunc(p.nodes, func(n *node) bool { return n.stage != nil && n != p.actor.node }) {
			again.Again = true
			at = s.Delete(again, max(watermark, p.timeline.Newest())+p.horizon.reach+1)
		}
		p.horizon.note(p, r.Offset, at, p.before)
		if err := p.advance(p.arrival(r)); err != nil {
			return err
		}
	}
	return nil
}

// report adds the actor's keys to the figures of its pipeline.
func (a *actorHost) report(f *partition.PipelineFigures) {
	if s, ok := a.node.stage.(*actor.Stage); ok { // in a long step, timers can be far behind the timeline
		f.Watermark = min(f.Watermark, s.Firing())
	}
	if a.leader == a {
		size := a.table.Size()
		f.Actors, f.ActorKeys = true, size.Keys
		f.OpenKeys, f.StateBytes = f.OpenKeys+int(size.Keys), f.StateBytes+size.Memory+size.Spilled
	}
}
