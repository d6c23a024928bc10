package pipelines

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/windows"
)

// maxRowTime limits the CPU time of all calls for one record or row. A record with many events or array
// elements makes many calls, whose number the record's allowance of work bounds.
const maxRowTime = 10 * execution.MaxCallTime

// RecordTime is about what a record takes without user functions. It converts their time into the
// work by which the metrics divide a core's processing time among its pipelines.
const RecordTime = 250 * time.Nanosecond

// CheckFunctions refuses a definition whose decoder, or a function that its queries call, cannot be loaded.
func CheckFunctions(d *Definition, queries []*sql.Query, engine execution.FunctionEngine) error {
	if engine == nil {
		return nil
	}
	if err := checkDecoder(d, engine); err != nil || d.Functions == "" {
		return err
	}
	var checked []sql.UserFunction
	var errs []error
	for _, q := range queries {
		for _, f := range q.UserFunctions() {
			if slices.Contains(checked, f) {
				continue
			}
			checked = append(checked, f)
			if err := engine.Check(&f, execution.MaxCallTime); err != nil {
				errs = append(errs, fmt.Errorf("pipeline %q: cannot load the function %s: %w%.0w", d.Name, &f, err, ErrDefinition))
				if _, runaway := errors.AsType[*sql.Runaway](err); runaway {
					return errors.Join(errs...) // each further one could take as long
				}
			}
		}
	}
	return errors.Join(errs...)
}

// calls connects the environments of a pipeline with the engine, and deals with runaway functions.
//
// A step of the core is one record, or one advance of the idle clock. If a function exceeds a limit
// in the middle of a step:
//
//  1. The rest of the step does not call functions of that definition any more.
//  2. At the end of the step, the core takes back what the definition's pipelines wrote in it and
//     is not committed yet (see pieces), and suspends them before the step.
//     Their state is discarded; resuming rebuilds it.
//  3. The record or row is added to the pipelines' skips, which checkpoints keep. When the step is
//     repeated after resuming, and in every replay, its calls fail at once and it is a dead letter.
//     A pipeline that has committed outputs of the step must repeat exactly those. So its skip names
//     the one call, and only that call and the later ones for the same record or row fail.
//
// Whether a call exceeds the time limit depends on the machine, so only the first run of a step
// decides that. A replay has no time limit: each of its calls has finished before, or is skipped.
type calls struct {
	p    *pipeline
	seed uint64 // of the pipeline and its source

	row  uint64        // for which functions were called last
	took time.Duration // by the calls for that row

	skipping   []uint64 // rows that have had a skipped call in the step skippingIn
	skippingIn uint64

	step stepLog
}

// stepLog is what a pipeline with functions has done in the core's current step.
type stepLog struct {
	entered, running bool
	clocks           windows.Clocks // before the step
	figures          partition.PipelineFigures
	outputs          [][2]int   // ranges of the core's effects
	from             int        // where the range begins that the running part writes
	batches          []rowBatch // that waited in the exchange before the step
	halted           bool       // a function of the definition has run away
	skips            string     // of the pipeline before it was halted
	cause            string     // set in the pipeline whose function that was
	explained        bool       // cause also says where that happened, and what to do
}

// maxSkips bounds the skips of a pipeline. Each one takes a manual resume, and matters only while a
// rebuild would read its record.
const maxSkips = 256

var (
	errSkipped = errors.New("the JavaScript function was not called, because an earlier function call exceeded a limit on this input and suspended the pipeline")
	errHalted  = errors.New("the pipeline is being suspended")
)

// bindFunctions gives the environments of a pipeline access to its functions.
func (p *pipeline) bindFunctions() {
	if p.def.Functions == "" && p.def.Decoder == "" || p.core.o.Functions == nil {
		return
	}
	if p.calls == nil {
		p.calls = &calls{p: p, seed: execution.Seed(p.def.Name, p.query.Source)}
	}
	p.eachEnv(func(env *sql.Env) { env.Functions = p.calls })
}

// Call implements sql.Functions.
func (f *calls) Call(call *sql.UserCall) (windows.Value, error) {
	c := f.p.core
	call.Seed ^= f.seed
	switch {
	case f.step.halted:
		return windows.Value{}, errHalted
	case f.p.skips != "" && f.skipped(call):
		return windows.Value{}, errSkipped
	case call.Row != f.row:
		f.row, f.took = call.Row, 0
	}
	var limit time.Duration
	if !c.suppressed {
		limit = min(execution.MaxCallTime, max(maxRowTime-f.took, 1))
	}
	v, took, err := c.o.Functions.Run(call, limit)
	f.took += took
	c.pieces.cost += int64(took / timePerByte)
	f.p.figures.Work += int64(took / RecordTime)
	if runaway, ok := errors.AsType[*sql.Runaway](err); ok && limit > 0 && f.step.running {
		f.ranAway(call, runaway)
	}
	return v, err
}

// skipped reports whether the pipeline's skips apply to a call.
func (f *calls) skipped(call *sql.UserCall) bool {
	if serial := f.p.core.pieces.serial; f.skippingIn != serial {
		f.skipping, f.skippingIn = nil, serial
	}
	if strings.Contains(f.p.skips, skipOf(call.Row)) || slices.Contains(f.skipping, call.Row) {
		return true
	}
	if !strings.Contains(f.p.skips, skipOf(call.Seed)) {
		return false
	}
	f.skipping = append(f.skipping, call.Row)
	return true
}

// skipOf returns the entry of a row, or of the seed of one call, in a pipeline's skips.
func skipOf(row uint64) string { return fmt.Sprintf("%016x,", row) }

func (f *calls) ranAway(call *sql.UserCall, runaway *sql.Runaway) {
	f.step.cause = fmt.Sprintf("the function %s %s", call.Function, runaway.Reason)
	for _, p := range f.p.core.pipes {
		if p.calls != nil && RunOf(&p.def) == RunOf(&f.p.def) {
			p.calls.step.halted, p.calls.step.skips = true, p.skips
			skip := skipOf(call.Row)
			if p.tally.committed > 0 {
				if p != f.p {
					continue
				}
				skip = skipOf(call.Seed)
			}
			p.skips = p.skips[max(0, len(p.skips)-(maxSkips-1)*len(skip)):] + skip
		}
	}
}

// halt suspends the definition at the end of the step, and returns the error for the current call.
func (f *calls) halt(cause string) error {
	f.step.cause, f.step.explained = cause, true
	for _, p := range f.p.core.pipesOf(RunOf(&f.p.def)) {
		if !p.halted() {
			p.calls.step.halted, p.calls.step.skips = true, p.skips
		}
	}
	return errHalted
}

// untracked reports whether the pipeline has functions, and is about to work outside tracked. A
// replay has nothing to take back.
func (p *pipeline) untracked() bool {
	return p.calls != nil && !p.calls.step.running && !p.core.suppressed
}

// tracked runs a part of the current step of a pipeline with functions, and notes its outputs.
func (p *pipeline) tracked(work func() error) error {
	c, s := p.core, &p.calls.step
	if s.halted {
		return nil
	}
	if !s.entered {
		s.entered, s.clocks, s.figures = true, p.timeline.Clocks(), p.figures
		s.batches, c.stepping = append(s.batches, p.exchange.batches...), append(c.stepping, p)
	}
	s.running, s.from = true, c.effects.Len()
	err := work()
	s.running = false
	s.endRange(c.effects.Len())
	return err
}

func (s *stepLog) endRange(to int) {
	if to > s.from {
		s.outputs = append(s.outputs, [2]int{s.from, to})
	}
}

// halted reports whether the pipeline will be suspended at the end of the step.
func (p *pipeline) halted() bool { return p.calls != nil && p.calls.step.halted }

// takeBack removes from the effects what halted pipelines have written in the step.
func (c *Core) takeBack() {
	var outputs [][2]int
	for _, p := range c.stepping {
		if s := &p.calls.step; s.halted {
			outputs, p.figures, p.exchange.batches = append(outputs, s.outputs...), s.figures, slices.Clone(s.batches)
		}
	}
	if outputs != nil {
		c.effects.Retract(outputs)
	}
	for _, p := range c.pipes { // also those that the step has not reached
		if p.halted() {
			p.sendBatches() // the rows of earlier steps count as sent
		}
	}
}

// cutStepLogs prepares for a commit in the middle of the step, after which the effects are empty.
func (c *Core) cutStepLogs() {
	for _, p := range c.stepping {
		if s := &p.calls.step; s.running {
			s.endRange(c.effects.Len())
		}
	}
	c.takeBack()
	for _, p := range c.stepping {
		s := &p.calls.step
		s.outputs, s.from, s.batches, s.figures = s.outputs[:0], 0, nil, p.figures
	}
}

// endStep ends a step that began at a position, and suspends the definitions whose functions ran
// away in it.
func (c *Core) endStep(position int64, isRecord bool) error {
	if len(c.stepping) == 0 {
		return nil
	}
	var culprits []*pipeline
	for _, p := range c.stepping {
		if p.calls.step.cause != "" {
			culprits = append(culprits, p)
		}
	}
	stepped := c.stepping
	if culprits != nil {
		c.takeBack()
		stepped = slices.Clone(c.pipes)
	}
	for _, p := range culprits {
		if err := c.suspendRunaway(p, position, isRecord); err != nil {
			return err
		}
	}
	for _, p := range stepped {
		if p.calls != nil {
			s := &p.calls.step
			clear(s.batches)
			*s = stepLog{outputs: s.outputs[:0], batches: s.batches[:0]}
		}
	}
	c.stepping = c.stepping[:0]
	return nil
}

func (c *Core) suspendRunaway(p *pipeline, position int64, isRecord bool) error {
	cause := p.calls.step.cause + " while closing a window"
	advice := "; fix the function, or send that input to the dead-letter topic with: " + shellword.Gemello("pipeline", "resume").Operands(p.def.Name).String()
	if p.calls.step.explained {
		cause, advice = p.calls.step.cause, ""
	} else if isRecord && !c.o.Merges {
		cause = fmt.Sprintf("%s at offset %d of partition %d", p.calls.step.cause, position, c.o.Partition)
	}
	if p.interrupt != nil { // a dry run cannot be resumed
		return fmt.Errorf("%s: %w", cause, ErrDefinition)
	}
	return c.halt(p, position, cause+advice, func(p *pipeline) windows.Clocks {
		if p.calls != nil && p.calls.step.entered {
			return p.calls.step.clocks
		}
		return p.timeline.Clocks()
	})
}
