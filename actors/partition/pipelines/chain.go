package pipelines

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/sql"
)

// link is a query of a pipeline that reads the rows of the query before it: windows over
// windows, or APPLY on the rows of windows. Rows go from one to the next as typed values.
//
// # Steps
//
//  1. When the watermark passes a window, its rows go to the next link with the end of the window
//     as their time, and into the windows there.
//  2. Then the same watermark closes those. No later row can belong to them: it would be of a
//     window that ends at the watermark or after it.
//
// # Rebuilding
//
// A row depends on all records of its window. It is put into the next windows with the offset of
// the oldest record that the windows before it depended on at that moment. A rebuild that begins
// there gives each row again that an open window holds.
//
// Where the groups of a link have rows on several cores, its pipeline ends with partials, and
// another one begins with what merges them (shuffle.go).
type link struct {
	pipeline *pipeline
	query    *sql.Query
	op       *windows.Operator // nil: APPLY alone
	closed   closed            // windows of op
	next     *link
	env      *sql.Env // of the row at hand
	results  *sql.Env // of the windows

	from []byte // key of the row at hand, where the link has no groups
	key  []byte
	args []windows.Value
	row  []windows.Value // for the next link

	// What APPLY has made of the current row of a window. The bounds are those of a record (see
	// yield), but the rows before the bound are kept.
	given   given
	refused bool // it has given a dead letter

	interrupt func() error // see Core.Interrupt; usually nil
}

// linkKinds are the kinds of keys that the store has windows of links under, by their place.
var linkKinds = [...]byte{'1', '2', '3', '4', '5', '6', '7', '8'}

// segments cuts a chain of queries where groups have rows on several cores. The query at a cut
// is in both parts: it sends partials in the first, and merges them in the second.
func segments(q *sql.Query) (parts [][]*sql.Query) {
	var chain []*sql.Query
	for ; q != nil; q = q.Input {
		chain = append([]*sql.Query{q}, chain...)
	}
	from := 0
	for i, q := range chain {
		if q.TwoStages {
			parts = append(parts, chain[from:i+1])
			from = i
		}
	}
	return append(parts, chain[from:])
}

// steps counts the queries that a query reads, one through the other.
func steps(q *sql.Query) (n int) {
	for ; q.Input != nil; q = q.Input {
		n++
	}
	return n
}

func tooManySteps(d *Definition) error {
	return fmt.Errorf("pipeline %q: the query has more than %d steps with a window or APPLY after its first step with a window; split the script into several pipelines: %w", d.Name, len(linkKinds), ErrDefinition)
}

// chain adds the links of a pipeline for the queries after its first.
func (p *pipeline) chain(queries []*sql.Query) error {
	if len(queries) > len(linkKinds) {
		return tooManySteps(&p.def)
	}
	var last *link
	for _, q := range queries {
		l := &link{pipeline: p, query: q, env: q.NewEnv(), results: q.NewEnv()}
		if p.links = append(p.links, l); last != nil {
			last.next = l
		}
		last = l
	}
	return nil
}

// openLinks makes their windows, without state.
func (p *pipeline) openLinks() (err error) {
	for i, l := range p.links {
		if l.query.Window == nil {
			continue
		}
		o := p.windowOptions(l.query, linkKinds[i])
		if l.op, err = windows.New(o); err != nil {
			return fmt.Errorf("pipeline %q: %w", p.def.Name, err)
		}
		p.operators = append(p.operators, l.op)
		l.closed.forget(windows.Unset)
	}
	return nil
}

// hand gives the rows of the first windows to the first link.
func (p *pipeline) hand(res *windows.Result) (err error) {
	before := p.given()
	p.row, err = p.handOn(p.query, p.rows, p.row, p.links[0], res)
	p.closed.note(res, p.given()-before)
	return err
}

// handOn gives a row of a query's windows to the link that reads it.
func (p *pipeline) handOn(q *sql.Query, env *sql.Env, row []windows.Value, to *link, res *windows.Result) ([]windows.Value, error) {
	if err := env.Show(res); err != nil {
		return row, fmt.Errorf("cannot decode the group key %x: %w", res.Key, err)
	}
	keep := q.Keep(env)
	if len(env.Errors) == 0 && keep {
		row = q.AppendValues(row[:0], env)
	}
	if len(env.Errors) > 0 {
		p.windowError(q, env, res, detail(env))
		return row, nil
	}
	if !keep {
		return row, nil
	}
	to.from = to.from[:0]
	if to.op == nil {
		to.from = q.AppendRowKey(to.from, env)
	}
	for l := to; l != nil; l = l.next {
		l.env.ResetWork()
		if l.given, l.refused = (given{}), false; l.op != nil {
			break
		}
	}
	if err := to.take(row, res); !errors.Is(err, sql.ErrTooMuch) {
		return row, err
	}
	return row, nil
}

// take gives a row to the windows of the link, or to the output.
func (l *link) take(row []windows.Value, res *windows.Result) error {
	l.env.SetRow(row, res.End, l.from)
	if !l.query.Applies() {
		return l.takeOne(res)
	}
	err := l.query.EachApplied(l.env, func() error { return l.takeOne(res) })
	if len(l.env.Errors) > 0 {
		l.refused = l.refused && !errors.Is(err, sql.ErrTooMuch) // a limit is always reported
		l.refuse(res, detail(l.env))
	}
	return err
}

// refuse reports the first error of the rows that come from one row of a window.
func (l *link) refuse(res *windows.Result, text string) {
	if !l.refused {
		l.pipeline.windowError(l.query, l.env, res, text)
	}
	l.refused, l.env.Errors = true, l.env.Errors[:0]
}

// give counts a row that APPLY has made, and returns sql.ErrTooMuch if it is one too many.
func (l *link) give(res *windows.Result, bytes int) error {
	limit := l.given.add(l.query, bytes)
	if limit == "" || !l.env.Bounded() {
		return nil
	}
	l.refused = false
	l.refuse(res, "APPLY produces more than the limit of "+limit+" from one result row, so the remaining rows are omitted")
	return sql.ErrTooMuch
}

func (l *link) takeOne(res *windows.Result) error {
	p := l.pipeline
	accepted := l.query.Accept(l.env)
	if len(l.env.Errors) == 0 && accepted {
		if l.op == nil {
			return l.project(res)
		}
		l.key = l.query.AppendKey(l.key[:0], l.env)
		l.args = l.query.AppendArgs(l.args[:0], l.env)
	}
	if len(l.env.Errors) > 0 {
		l.refuse(res, detail(l.env))
		return nil
	}
	if !accepted {
		return nil
	}
	if err := l.give(res, inputSize(l.key, l.args)); err != nil {
		return err
	}
	p.handed++
	if out := l.op.AddFloats(nil, p.depends, res.End, l.key, l.env.KeyFloats, l.args); out.Refused != 0 {
		l.refuse(res, refusedText(l.query, out.Refused))
	}
	return nil
}

// project hands a row that APPLY made to what reads it.
func (l *link) project(res *windows.Result) error {
	if l.next == nil {
		e := l.pipeline.core.effects
		before := e.Bytes()
		if err := l.pipeline.write(l.query, l.env, res); err != nil {
			return err
		}
		return l.give(res, e.Bytes()-before)
	}
	l.row = l.query.AppendValues(l.row[:0], l.env)
	l.next.from = append(l.next.from[:0], l.from...)
	return l.next.take(l.row, res)
}

// emit gets the rows of the link's own windows.
func (l *link) emit(res *windows.Result) (err error) {
	if l.interrupt != nil {
		if err := l.interrupt(); err != nil {
			return err
		}
	}
	before := l.pipeline.given()
	switch {
	case l.next != nil:
		l.row, err = l.pipeline.handOn(l.query, l.results, l.row, l.next, res)
	case l.query == l.pipeline.sender:
		err = l.pipeline.send(res)
	default:
		err = l.pipeline.emitOf(l.query, l.results, res)
	}
	l.closed.note(res, l.pipeline.given()-before)
	return err
}

// fireLinks closes the windows of all links that the watermark has passed.
func (p *pipeline) fireLinks(w windows.Tick) error {
	for _, l := range p.links {
		if l.op == nil {
			continue
		}
		if offset, open := l.op.Oldest(); open {
			p.depends = offset
		}
		if err := l.op.Fire(w, l.emit); err != nil {
			return fmt.Errorf("pipeline %q: %w", p.def.Name, err)
		}
	}
	return nil
}
