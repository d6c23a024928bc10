package pipelines

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/twoseries"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/stage"
)

// node runs one query of a segment. It evaluates the query's expressions around the query's stage.
//
// # Steps
//
//  1. take gets a row. An operator's stage gets the row as it is. Otherwise APPLY and WHERE come
//     first, and then a window's stage gets the group key and the arguments. A projection has no
//     stage and goes on with step 3. Leaves get records instead: see reader.
//  2. When the watermark advances, the stage emits through Result or Row.
//  3. HAVING and SELECT make a row, and pass gives it to the next node. The last node of a segment
//     writes to the output or to the shuffle topic.
//
// Nodes are advanced in their order by the same watermark. A stage emits no row that is older than
// the previous watermark, so no row is late for the next stage.
type node struct {
	pipeline *pipeline
	query    *sql.Query
	stage    stage.Stage // nil: it keeps no state
	next     *node       // nil: the last node of the segment
	side     int         // of next
	place    int         // in the query's tree

	env     *sql.Env // of the row at hand; nil for a leaf
	results *sql.Env // of the windows

	closed closed // recent windows of the stage
	past   pastTables

	series      *twoseries.Reader // nil unless the node is a leaf with a field that could have two series
	seriesScope uint64

	// For the pipeline's graph. Leaves do not count rowsIn, and the node that writes the output does
	// not count rowsOut: see counts.
	rowsIn, rowsOut int64
	meter           meter
	part, index     int // which part of a union the tree is, and the node's place in that tree

	// Scratch space.
	in, out stage.Row
	key     []byte
	at      windows.Result // stands for a row in write

	// What APPLY has made of the current row. The bounds are those of a record (see yield), but
	// the rows before the bound are kept.
	limited bool // APPLY multiplies the rows that the node gets or makes
	given   given
	refused bool // it has given a dead letter

	formerWindow *windows.Window // see window
}

// heldRowWork is the cost of a row that HOLD makes without a record, in units of RecordTime. It
// counts even if HAVING or a later step keeps the row from the output.
const heldRowWork = 4

// Result takes a group of the node's window.
func (n *node) Result(res *windows.Result) (err error) {
	p := n.pipeline
	if p.interrupt != nil {
		if err := p.interrupt(); err != nil {
			return err
		}
	}
	if err := p.work(); err != nil || p.deleted {
		return err
	}
	if res.Records == 0 && n.query.Operator != nil {
		p.figures.Work += heldRowWork
	}
	before := p.given()
	switch {
	case n.next == nil && p.sender == nil:
		err = p.emitOf(n.query, n.results, res)
	case n.next == nil && p.segment.partials:
		n.rowsOut++
		err = p.send(res)
	default:
		err = n.handOn(res)
	}
	n.closed.note(res, p.given()-before)
	return err
}

// handOn makes a row of a group for the node that reads it.
func (n *node) handOn(res *windows.Result) error {
	p, q, env := n.pipeline, n.query, n.results
	if err := env.Show(res); err != nil {
		return fmt.Errorf("cannot decode the stored GROUP BY key %x: %w", res.Key, err)
	}
	row := &n.out
	keep := q.Keep(env)
	if len(env.Errors) == 0 && keep {
		row.Values = q.AppendValues(row.Values[:0], env)
	}
	if len(env.Errors) > 0 {
		p.windowError(q, env, res, env.ErrorText())
		return nil
	}
	if !keep {
		return nil
	}
	p.aggregateErrors(q, env, res)
	row.Time, row.Origin, row.ID = res.End, p.core.o.Partition, stage.MixID(stage.Hash(res.Key), uint64(res.End))
	if n.next == nil || n.next.query.Window == nil {
		row.RecordKey = q.AppendRowKey(row.RecordKey[:0], env)
	}
	return n.begin(row)
}

// Row takes a row of the node's operator.
func (n *node) Row(row *stage.Row) error {
	if check := n.pipeline.interrupt; check != nil {
		if err := check(); err != nil {
			return err
		}
	}
	if n.stage != nil {
		if err := n.pipeline.work(); err != nil || n.pipeline.deleted {
			return err
		}
	}
	return n.begin(row)
}

// Fail writes a dead letter about a row that the node's stage cannot process.
func (n *node) Fail(row *stage.Row, _ errkind.Kind, text string) {
	n.pipeline.rowError(remark.Failed, row.Time, n.pipeline.graph, row.RecordKey, text)
}

// Drop implements pattern.Dropper.
func (n *node) Drop(row *stage.Row, text string) {
	n.pipeline.rowError(remark.LostMatch, row.Time, n.pipeline.graph, row.RecordKey, text)
}

// begin passes on a row that has its own allowance of work and output, however APPLYs multiply it.
func (n *node) begin(row *stage.Row) error {
	for to := n.next; to != nil; to = to.next {
		to.env.ResetWork()
		if to.given, to.refused = (given{}), false; to.stage != nil {
			break
		}
	}
	if err := n.pass(row); !errors.Is(err, sql.ErrTooMuch) {
		return err
	}
	return nil
}

// pass gives a row to the next node, on this partition or on another.
func (n *node) pass(row *stage.Row) error {
	if n.query.Branch > 0 {
		row.ID = stage.MixID(row.ID, uint64(n.query.Branch))
	}
	if n.rowsOut++; n.next == nil {
		n.pipeline.sendRow(row)
		return nil
	}
	return n.next.take(n.side, row)
}

// take gives a row to the node.
func (n *node) take(side int, row *stage.Row) error {
	q, env := n.query, n.env
	n.rowsIn++
	switch {
	case q.Inputs != nil && n.stage == nil:
		return n.Row(row)
	case q.Inputs != nil:
		n.key = q.AppendOperatorKey(n.key[:0], row.Values[:q.KeyColumns])
		n.in = *row
		n.in.Key = n.key
		n.pipeline.handed++
		return n.stage.Add(side, &n.in)
	}
	env.SetRow(row.Values, row.Time, row.RecordKey)
	env.RowID, env.RowOrigin, env.RowOffset = row.ID, row.Origin, row.Offset
	if !q.Applies() {
		return n.takeOne(row, row.ID)
	}
	if err := n.useReferencesAt(row.Time); err != nil {
		return err
	}
	id := row.ID
	err := q.EachApplied(env, func() error {
		id = stage.MixID(id, 0)
		return n.takeOne(row, id)
	})
	if len(env.Errors) > 0 {
		n.refused = n.refused && !errors.Is(err, sql.ErrTooMuch) // a limit is always reported
		n.refuse(row, env.ErrorText())
	}
	return err
}

// takeOne takes a row, or one of the rows that APPLY makes of it.
func (n *node) takeOne(row *stage.Row, id uint64) error {
	q, env, in := n.query, n.env, &n.in
	accepted := q.Accept(env)
	if len(env.Errors) == 0 && accepted {
		if q.Window == nil {
			return n.project(row, id)
		}
		in.Key = q.AppendKey(in.Key[:0], env)
		in.Values = q.AppendArgs(in.Values[:0], env)
	}
	if len(env.Errors) > 0 {
		n.refuse(row, env.ErrorText())
		return nil
	}
	if !accepted {
		return nil
	}
	if n.limited {
		if err := n.give(row, inputSize(in.Key, in.Values)); err != nil {
			return err
		}
	}
	n.pipeline.handed++
	in.Time, in.Origin, in.Offset, in.ID, in.RecordKey, in.KeyFloats = row.Time, row.Origin, row.Offset, id, row.RecordKey, env.KeyFloats
	return n.stage.Add(0, in)
}

// project evaluates the SELECT of a node without a window.
func (n *node) project(row *stage.Row, id uint64) error {
	p, q, env := n.pipeline, n.query, n.env
	if n.next == nil && p.sender == nil {
		before := p.core.pieces.bytes
		n.at.End = row.Time
		if err := p.write(q, env, &n.at); err != nil || !n.limited {
			return err
		}
		return n.give(row, p.core.pieces.bytes-before)
	}
	out := &n.out
	out.Values = q.AppendValues(out.Values[:0], env)
	// Without operators, the row goes on with NULLs, because stored windows have such rows.
	if p.graph && len(env.Errors) > 0 {
		n.refuse(row, env.ErrorText())
		return nil
	}
	if p.graph && n.limited {
		if err := n.give(row, inputSize(nil, out.Values)); err != nil {
			return err
		}
	}
	out.Time, out.Origin, out.Offset, out.ID, out.RecordKey = row.Time, row.Origin, row.Offset, id, row.RecordKey
	return n.pass(out)
}

// refuse reports the first error of the rows that come from one row.
func (n *node) refuse(row *stage.Row, text string) {
	if !n.refused {
		n.pipeline.rowError(remark.Failed, row.Time, n.pipeline.graph, n.query.AppendRowKey(nil, n.env), text)
	}
	n.refused, n.env.Errors = true, n.env.Errors[:0]
}

// give counts a row that APPLY has made, and returns sql.ErrTooMuch if it is one too many.
func (n *node) give(row *stage.Row, bytes int) error {
	limit := n.given.add(n.query, bytes)
	if limit == "" {
		return nil
	}
	n.refused = false
	n.refuse(row, "APPLY produces more than the limit of "+limit+" from one result row, so the remaining rows are omitted")
	return sql.ErrTooMuch
}
