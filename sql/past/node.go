package past

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/hopping"
	"github.com/gemello/gemello/windows/keyed"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/stage"
)

// node evaluates the expressions of one plan around the plan's stage, as the node of a pipeline does. It
// implements stage.Output.
type node struct {
	g      *graph
	q      *sql.Query
	stage  stage.Stage  // nil: the plan keeps no state
	series *seriesPlan  // by which the window gets its rows, or nil
	held   keyed.Holder // the stage, if it has HOLD
	next   *node        // nil: the rows are those of the result
	side   int          // of next, or else which root of the query the node is

	env, results *sql.Env // of the current row, and of the current group
	in, out      stage.Row
	key          []byte
	hasKey       bool // in has the key of the current series
	hasGroups    bool // the stage has emitted a group
}

func (g *graph) newNode(q *sql.Query, next *node, side int) *node {
	n := &node{g: g, q: q, next: next, side: side, env: g.newEnv(q), results: g.newEnv(q)}
	if i := slices.IndexFunc(g.run.series, func(p *seriesPlan) bool { return p != nil && p.window == q }); i >= 0 {
		n.series = g.run.series[i]
	}
	return n
}

// open makes the node's stage. The stage has no scratch space, so all of its state counts as memory.
func (n *node) open() (err error) {
	q, storage := n.q, stage.Storage{Budget: n.g.budget, Work: func() error { return n.g.step(0) }}
	storage.Remarks = func(e remark.Event) { n.g.note(e, q.SenderOf(e.Group)) }
	if q.Operator != nil || q.Window == nil {
		n.stage, err = execution.NewStage(q, n.env, storage, n)
		if held, ok := n.stage.(keyed.Holder); ok {
			held.Limit(tickOf(n.g.run.o.From), tickOf(n.g.run.o.To))
			n.held = held
		}
		return err
	}
	n.stage, err = hopping.New(hopping.Options{
		Windows: windows.Options{Window: *q.Window, Aggregates: q.Aggregates, Finite: n.g.run.o.replay == nil},
		Storage: storage, Emit: n.Result, Depends: new(int64),
		Refuse: func(row *stage.Row, aggregates uint64) { n.Fail(row, errkind.Other, q.RefusedText(aggregates)) },
	})
	return err
}

// finish advances the stage to the end. A total without GROUP BY has a row even if it has no input.
func (n *node) finish() error {
	if err := n.stage.Advance(ending); err != nil || n.hasGroups || !n.q.Total || len(n.q.Keys) > 0 {
		return err
	}
	var none windows.Partials
	var result windows.Result
	a := windows.NewAggregator(n.q.Aggregates)
	a.Push(&none)
	a.Finish(&result, &none, 0)
	return n.Result(&result)
}

// take gives a row to the node.
func (n *node) take(side int, row *stage.Row) error {
	q, env := n.q, n.env
	switch {
	case q.Inputs != nil && n.stage == nil:
		return n.pass(row)
	case q.Inputs != nil:
		n.key = q.AppendOperatorKey(n.key[:0], row.Values[:max(q.KeyColumns, 0)])
		n.in = *row
		n.in.Key = n.key
		return n.stage.Add(side, &n.in)
	}
	env.ResetWork()
	env.SetRow(row.Values, row.Time, nil)
	env.RowID, env.RowOrigin, env.RowOffset = row.ID, row.Origin, row.Offset
	if !q.Applies() {
		return n.takeOne(row, row.ID)
	}
	id := row.ID
	err := q.EachApplied(env, func() error {
		if err := n.g.step(0); err != nil {
			return err
		}
		id = stage.MixID(id, 0)
		return n.takeOne(row, id)
	})
	if n.failed(env); errors.Is(err, sql.ErrTooMuch) {
		return nil
	}
	return err
}

// takeOne takes a row, or one of the rows that APPLY makes of it.
func (n *node) takeOne(row *stage.Row, id uint64) error {
	q, env, in := n.q, n.env, &n.in
	if accepted := q.Accept(env); n.failed(env) || !accepted {
		return nil
	}
	if q.Window == nil {
		n.out.Origin, n.out.Offset, n.out.ID = row.Origin, row.Offset, id
		return n.project(env)
	}
	if !n.hasKey {
		in.Key, n.hasKey = q.AppendKey(in.Key[:0], env), n.series != nil && n.series.isOneGroup
	}

	in.Values = q.AppendArgs(in.Values[:0], env)
	if n.failed(env) {
		return nil
	}
	in.Time, in.Origin, in.Offset, in.ID, in.KeyFloats = row.Time, row.Origin, row.Offset, id, env.KeyFloats
	if q.Total {
		in.Time = groupTime
	}
	if n.series != nil && n.held != nil {
		return n.held.Apply(n.sideOf(in.Time), in)
	}
	return n.stage.Add(n.sideOf(in.Time), in)
}

// Result takes a group of the node's window.
func (n *node) Result(res *windows.Result) error {
	g, q, env := n.g, n.q, n.results
	if err := g.step(0); err != nil {
		return err
	}
	if err := env.Show(res); err != nil {
		return fmt.Errorf("cannot decode the GROUP BY key %x: %w", res.Key, err)
	}
	if n.hasGroups = true; q.Total {
		env.Start, env.Timestamp = tickOf(g.run.o.From), tickOf(g.run.o.To)
	}
	for _, a := range res.Errors {
		if errors.Is(a.Err, windows.ErrManyValues) || errors.Is(a.Err, windows.ErrManySlidingValues) {
			return &MemoryError{
				Limit: g.run.o.MaxMemory, Needs: "the distinct values of " + q.AggregateText(a.Aggregate) + " in one group",
				Advice: "use APPROX_COUNT_DISTINCT or APPROX_PERCENTILE, or make the groups smaller",
			}
		}
	}
	keep := q.Keep(env)
	if n.failed(env) || !keep && len(res.Errors) == 0 {
		return nil
	}
	if len(res.Errors) > 0 { // the row has NULL or a shortened list, which may also be why HAVING drops it
		a := res.Errors[0]
		text := fmt.Sprintf("%s: %v", q.AggregateText(a.Aggregate), a.Err)
		g.reject(remark.Event{Kind: remark.Failed, Cause: errkind.Of(a.Err), Text: text}, env.Sender())
		if !keep || q.Strict {
			return nil
		}
	}
	n.out.ID = stage.MixID(stage.Hash(res.Key), uint64(env.Timestamp))
	return n.project(env)
}

// Row takes a row of the node's operator.
func (n *node) Row(row *stage.Row) error {
	if err := n.g.step(0); err != nil {
		return err
	}
	return n.pass(row)
}

// Fail counts a row that the node's stage cannot process.
func (n *node) Fail(row *stage.Row, cause errkind.Kind, text string) {
	n.g.reject(remark.Event{Kind: remark.Failed, Cause: cause, Text: text}, n.q.SenderOf(row.Key))
}

// project evaluates SELECT for the row or group that env shows.
func (n *node) project(env *sql.Env) error {
	if n.next == nil {
		return n.g.write(n, env)
	}
	if n.out.Time, n.out.Values = env.Timestamp, n.q.AppendValues(n.out.Values[:0], env); n.failed(env) {
		return nil
	}
	return n.pass(&n.out)
}

// pass gives a row to the next node.
func (n *node) pass(row *stage.Row) error {
	if n.q.Branch > 0 {
		row.ID = stage.MixID(row.ID, uint64(n.q.Branch))
	}
	return n.next.take(n.side, row)
}

// failed reports whether an expression has failed in env, and then counts the row.
func (n *node) failed(env *sql.Env) bool {
	if len(env.Errors) == 0 {
		return false
	}
	n.g.reject(takeErrors(env, remark.Failed), env.Sender())
	return true
}
