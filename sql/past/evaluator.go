package past

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowstore"
)

// maxRow limits the JSON of a row together with its sort key. SELECT * of the largest payload fits.
const maxRow = 2 * jsontext.MaxPayload

// evaluator is what each goroutine of a query needs to evaluate expressions and to sort rows.
type evaluator struct {
	run    *run
	pacer  pacer
	codec  codec
	tables sql.Tables
	// input sorts what the leaves give to the graph, and output sorts the rows of the result.
	input, output sorter
	rejects       rejects
	doubtEvent    func(reasons.Code) // worker.doubt, or nil for the graph

	key, text []byte // buffers for an entry
	typed     []windows.Value
}

// init prepares an evaluator whose sorters have buffers of a size.
func (e *evaluator) init(r *run, buffer int) {
	e.run, e.codec.store = r, &r.blocks
	e.pacer = pacer{ctx: r.ctx, stopped: &r.stopped, pace: r.o.Pace}
	e.input = sorter{codec: &e.codec, pacer: &e.pacer, maxBytes: buffer, keep: all}
	e.output = sorter{codec: &e.codec, pacer: &e.pacer, maxBytes: buffer, keep: r.wanted}
	for name, table := range r.q.references {
		e.tables.Set(name, table)
	}
}

// bind gives an environment the reference data and the functions.
func (e *evaluator) bind(env *sql.Env) *sql.Env {
	if env.Tables, env.Subqueries = &e.tables, e.run.lookups; e.run.o.Functions != nil {
		env.Functions = e
	}
	return env
}

// Call implements sql.Functions. A function that exceeds a limit ends the query, because every further
// record could take as long.
func (e *evaluator) Call(c *sql.UserCall) (windows.Value, error) {
	if err := e.run.ctx.Err(); err != nil {
		return windows.Value{}, err
	}
	if e.run.o.replay != nil {
		return e.callReplayed(c)
	}
	v, _, err := e.run.o.Functions.Run(c, execution.MaxCallTime)
	if runaway, ok := errors.AsType[*sql.Runaway](err); ok {
		e.run.stop(fmt.Errorf("the function %s %s%.0w", c.Function, runaway.Reason, err))
	}
	return v, err
}

// render writes the result row that env shows to e.text, unless the row fails or the output sorter rejects
// e.key. It reports whether it did, and leaves the reason for a failure in env.Errors.
func (e *evaluator) render(q *sql.Query, env *sql.Env) bool {
	if len(env.Errors) > 0 || e.output.rejects(e.key) {
		return false
	}
	if e.text = e.appendRow(e.text[:0], q, env); len(e.key)+len(e.text) > maxRow {
		env.Errors = append(env.Errors, sql.RowError{
			Kind:   errkind.LimitExceeded,
			Expr:   "SELECT",
			Reason: fmt.Sprintf("the row is larger than the limit of %s; select fewer or shorter columns", sizeText(maxRow)),
		})
	}
	return len(env.Errors) == 0
}

// appendRow appends a row as JSON, or as typed values if the caller wants those.
func (e *evaluator) appendRow(dst []byte, q *sql.Query, env *sql.Env) []byte {
	if e.run.o.Values == nil {
		return q.AppendRow(dst, env)
	}
	e.typed = q.AppendValues(e.typed[:0], env)
	for i := 0; i < len(e.typed) && len(env.Errors) == 0; i++ {
		dst = rowstore.AppendValue(dst, &e.typed[i])
	}
	return dst
}

// timeBytes is the size of what appendTime writes.
const timeBytes = 8

// appendTime appends bytes that compare as times do.
func appendTime(dst []byte, t windows.Tick) []byte {
	return binary.BigEndian.AppendUint64(dst, uint64(t)^1<<63)
}

func timeOf(key []byte) windows.Tick { return windows.Tick(binary.BigEndian.Uint64(key) ^ 1<<63) }

// tickOf converts Unix milliseconds. A topic's producer may have set any time, so times beyond the range of
// datetimes count as its bounds.
func tickOf(ms int64) windows.Tick {
	const first, last = int64(windows.MinTick / windows.Millisecond), int64(windows.MaxTick / windows.Millisecond)
	return windows.TickOfMillis(min(max(ms, first), last))
}
