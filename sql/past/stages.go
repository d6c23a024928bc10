package past

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/relation"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// stageInput is what the query of a stage reads besides its sources.
type stageInput struct {
	// feed gives the rows of the stage's input to a function. It is nil if the query reads sources.
	feed    func(relation.Emit) error
	lookups []sql.SubqueryRows
	// anyOrder says that the reader of the rows does not need them in the order of time.
	anyOrder bool
	moment   *history.Moment
}

// stagedRun is one execution of a query that has several stages.
//
// # Steps
//
//  1. The subqueries in expressions run one after the other, and their rows are kept in memory.
//  2. The last stage starts its input, which starts its own input, and so on. Rows are then pushed up, all on
//     the caller's goroutine. Only the stages that read sources have workers.
//  3. A join first runs the input that it holds in memory, and then streams the other input. With a
//     [sql.Shortcut], the scan of that other input does the work of the join and of the stage above it.
//
// A third of the memory is for the rows that subqueries, joins and window functions hold. Each query stage gets
// another third, and half of the disk. That suffices because a stage that sorts or groups has no state before
// its input emits, and its input emits only after the stages below that input have ended. The parts of a union
// are the exception, since their reader already has the rows of the earlier parts. So they get half as much.
//
// Each stage opens its sources anew, but all stages see them at the same [history.Moment].
type stagedRun struct {
	q        *Query
	ctx      context.Context
	o        *Options
	pacer    pacer
	held     relation.Budget
	working  workingTables
	anyOrder map[*sql.Stage]bool // see stageInput
	moment   history.Moment
	lookups  []sql.SubqueryRows

	stats    Stats
	rejects  rejects
	warned   []warning.Coded
	progress map[*sql.Stage]Progress
}

// allowance is the memory and the disk of a stage.
type allowance struct{ memory, disk int64 }

func (q *Query) runStages(ctx context.Context, o Options) (Stats, error) {
	s := &stagedRun{q: q, ctx: ctx, o: &o, held: relation.Budget{Free: o.MaxMemory / 3}, progress: map[*sql.Stage]Progress{}}
	s.pacer = pacer{ctx: ctx, stopped: new(atomic.Bool), pace: o.Pace}
	defer s.moment.Close()
	if q.plan.RereadsRows && slices.Contains(q.Sources, syntax.TwinsSource) {
		s.held.Free /= 2
		o.Reader = &steadyTwins{Reader: o.Reader, maxBytes: s.held.Free}
	}
	err := s.execute(allowance{o.MaxMemory / 3, o.MaxDisk / 2})
	err = cmp.Or(err, s.rejects.failure(s.q))
	s.stats.BadRecords += s.rejects.count
	if full, ok := errors.AsType[*relation.FullError](err); ok {
		err = &MemoryError{Needs: full.Needs, Advice: full.Advice}
	}
	if tooMuch, ok := errors.AsType[*MemoryError](err); ok {
		tooMuch.Limit = o.MaxMemory
	}
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		err = context.Cause(ctx)
	}
	if err == nil {
		for _, line := range s.rejects.lines(q) {
			s.warn(warning.Coded{Code: BadRecords, Message: line})
		}
	}
	return s.stats, err
}

func (s *stagedRun) execute(a allowance) error {
	s.lookups, s.anyOrder = make([]sql.SubqueryRows, len(s.q.plan.Subqueries)), map[*sql.Stage]bool{}
	for i, l := range s.q.plan.Subqueries {
		if l.Stage == nil {
			continue
		}
		table := relation.NewLookup(l, &s.held)
		err := s.rows(l.Stage, a, func(row []windows.Value) error {
			if complete, err := table.Add(row); err != nil || !complete {
				return err
			}
			return errEnough
		})
		if err != nil && !errors.Is(err, errEnough) {
			return err
		}
		s.lookups[i] = table
	}
	stats, err := s.query(s.q.plan.Result, a, *s.o)
	s.stats.Rows, s.stats.Truncated = stats.Rows, stats.Truncated
	return err
}

// query runs a stage that has queries. o says where its rows go.
func (s *stagedRun) query(stage *sql.Stage, a allowance, o Options) (Stats, error) {
	if stage.Shortcut != nil {
		return s.tryShortcut(stage, a, o)
	}
	return s.runQueries(stage, a, o)
}

func (s *stagedRun) runQueries(stage *sql.Stage, a allowance, o Options) (Stats, error) {
	o.MaxMemory, o.MaxDisk, o.Warn = a.memory, a.disk, s.warn
	o.Progress = func(p Progress) { s.report(stage, p) }
	input := stageInput{lookups: s.lookups, anyOrder: s.anyOrder[stage], moment: &s.moment}
	if len(stage.Inputs) > 0 {
		input.feed = func(emit relation.Emit) error { return s.rows(stage.Inputs[0], a, emit) }
	}
	stats, err := s.q.stages[stage].runStage(s.ctx, o, input, nil)
	s.stats.Records, s.stats.BadRecords = s.stats.Records+stats.Records, s.stats.BadRecords+stats.BadRecords
	s.stats.SpilledBytes, s.stats.ByWindow = max(s.stats.SpilledBytes, stats.SpilledBytes), s.stats.ByWindow || stats.ByWindow
	s.stats.SoFar = s.stats.SoFar.Join(stats.SoFar)
	return stats, err
}

// rows gives the rows of a stage to emit. It returns any error of emit, including errEnough.
func (s *stagedRun) rows(stage *sql.Stage, a allowance, emit relation.Emit) error {
	host := s.host(emit)
	switch {
	case stage.Queries != nil:
		o, refusal := *s.o, error(nil)
		o.Limit, o.Values = 0, func(row []windows.Value) error {
			refusal = emit(row)
			return refusal
		}
		if _, err := s.query(stage, a, o); err != nil {
			return err
		}
		return refusal // the stage has taken errEnough for its own
	case stage.Join != nil:
		return s.join(stage, a, emit)
	case stage.Over != nil:
		if slices.ContainsFunc(stage.Over.Calls, hasNullBound) {
			return syntax.ErrorAt(syntax.Pos{Line: 1, Column: 1}, "a number of ROWS", "NULL cannot be the bound of a frame")
		}
		over := relation.NewOver(stage.Over, host)
		defer over.Release()
		if err := s.rows(stage.Inputs[0], a, over.Add); err != nil {
			return err
		}
		return over.Finish()
	case stage.Given != nil:
		return s.given(stage, a, emit)
	case stage.Unnest != nil:
		return s.rows(stage.Inputs[0], a, func(row []windows.Value) error { return relation.Unnest(stage.Unnest, row, host) })
	case stage.Fill != nil:
		return s.fill(stage, a, host)
	case stage.Series != nil:
		return s.rows(stage.Inputs[0], a, func(row []windows.Value) error { return relation.Series(stage.Series, row, host) })
	}
	for _, row := range stage.Rows {
		if err := emit(row); err != nil {
			return err
		}
	}
	for _, part := range stage.Inputs {
		if err := s.rows(part, allowance{a.memory / 2, a.disk / 2}, emit); err != nil {
			return err
		}
	}
	return nil
}

// hasNullBound reports whether a bound of a call's frame is a parameter whose value is NULL. The binder cannot
// refuse such a call, because a statement is described with NULL for all of its parameters.
func hasNullBound(c sql.OverCall) bool { return math.IsNaN(c.Frame.Start) || math.IsNaN(c.Frame.End) }

func (s *stagedRun) fill(stage *sql.Stage, a allowance, host relation.Host) (err error) {
	plan := stage.Fill
	if plan.Gap == sql.NoColumn {
		if plan, err = plan.Within(s.rangeOf(stage)); err != nil {
			return err
		}
		if asked := stage.Fill; (asked.Start > windows.MinTick && asked.Start+windows.Minute < plan.Start) || asked.Start > plan.Stop {
			s.warn(warning.Coded{Code: QueryWarning, Message: "time_bucket_gapfill fills only the gaps within the time range; to fill the others, choose a longer range"})
		}
	}
	fill := relation.NewFill(plan, stage.Width(), host)
	if err := s.rows(stage.Inputs[0], a, fill.Add); err != nil {
		return err
	}
	return fill.Finish()
}

// rangeOf returns the times that a stage and its inputs read. The range does not apply to twins or generated rows.
func (s *stagedRun) rangeOf(stage *sql.Stage) (start, stop windows.Tick) {
	start, stop = windows.MinTick, windows.MaxTick
	applies := slices.ContainsFunc((&sql.Plan{Result: stage}).Stages(), func(input *sql.Stage) bool {
		return slices.ContainsFunc(sql.Leaves(input.Queries), func(leaf *sql.Query) bool { return leaf.Source != syntax.TwinsSource })
	})
	if applies && s.o.From > 0 {
		start = tickOf(s.o.From)
	}
	if applies && s.o.To < stop.Millis() {
		stop = tickOf(s.o.To)
	}
	return start, stop
}

func (s *stagedRun) host(emit relation.Emit) relation.Host {
	return relation.Host{Budget: &s.held, Emit: emit, Step: func() error { return s.pacer.step(0) }, Reject: s.reject}
}

func (s *stagedRun) reject(e remark.Event) {
	s.rejects.count++
	s.rejects.remarks.Add(&e)
}

// warn passes a warning on, unless another stage has had the same.
func (s *stagedRun) warn(w warning.Coded) {
	if s.o.Warn != nil && !slices.Contains(s.warned, w) {
		s.warned = append(s.warned, w)
		s.o.Warn(w)
	}
}

// report passes on the progress of all stages that have begun.
func (s *stagedRun) report(stage *sql.Stage, p Progress) {
	if s.progress[stage] = p; s.o.Progress == nil {
		return
	}
	var sum Progress
	for _, p := range s.progress {
		sum.Read, sum.Total = sum.Read+p.Read, sum.Total+p.Total
	}
	s.o.Progress(sum)
}
