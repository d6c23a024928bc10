package sql

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/remark"
)

// MaxRowErrors bounds the errors that one row reports.
const MaxRowErrors = 16

// Counts are what went on as NULL instead of failing (semantics 6.6).
type Counts struct {
	// DivisionsByZero and Overflows became NULL: divisors of zero, and results
	// outside bigint, float, datetime or the length of a string.
	DivisionsByZero, Overflows int
}

// An Env is what the expressions of one query see: a record, or a result of
// a window. It belongs to one goroutine.
type Env struct {
	// Timestamp is System.Timestamp(): the record's time after the policies,
	// which the caller sets once it knows it and which is the arrival time
	// until then, or the end of the window.
	Timestamp windows.Tick
	// Start is the start of the window.
	Start windows.Tick
	// Errors are those of the row at hand, at most MaxRowErrors. A row with
	// errors belongs into the dead-letter topic, not into the result.
	Errors []RowError
	// Counts go up until the caller takes them.
	Counts Counts
	// Discarded is set when NULLIF or TRY_CAST turns a value into NULL. Only the caller clears it.
	Discarded bool
	// RowID, RowOrigin and RowOffset are those of the row that SetRow shows: see stage.Row.
	RowID     uint64
	RowOrigin int32
	RowOffset int64
	// Functions runs the calls of user functions. Without it, such a call is an error of the row.
	Functions Functions
	// Tables has the reference data. Without it, joins with reference data give no rows.
	Tables *Tables
	// Subqueries has the results of the subqueries of a finite script, in the order of [Plan.Subqueries].
	Subqueries []SubqueryRows
	// Remarks receives the values that expressions do not use as they were sent. It may be nil.
	Remarks remark.Reporter
	// KeyFloats belongs to the key that Query.AppendKey gave last.
	KeyFloats windows.KeyFloats

	query    *Query
	envelope *Envelope
	values   []windows.Value // of the scanner, by slot
	index    []int32         // slot of each of the query's fields
	keys     []windows.Value
	results  []windows.Value
	stack    []windows.Value // arguments of the calls under way
	row      []windows.Value // of the query's input, if that is another query
	rowKey   []byte
	applied  []windows.Value // elements that the APPLYs give at the moment
	joins    []joined        // by APPLY, if one of them joins reference data
	tuple    []byte          // scratch of joinKey
	fixed    []fixed         // by output
	template template
	stars    []starValue  // that the row being written has so far
	work     int          // done for the current record or result: see limits.go
	memo     []memo       // values of the columns of steps
	turn     uint64       // memo holds values of this turn only
	regex    *recordRegex // the last pattern that came from a record
	call     UserCall     // scratch
	scratch  scratch
	doubts   []doubtState
}

// Reset starts the record that Read has read.
func (e *Env) Reset(env *Envelope) {
	e.envelope = env
	e.Timestamp = env.Enqueued
	e.Errors, e.work, e.scratch.stale = e.Errors[:0], 0, true
}

// ErrorText lists the errors of the current row, one on each line.
func (e *Env) ErrorText() string {
	lines := make([]string, len(e.Errors))
	for i := range e.Errors {
		lines[i] = e.Errors[i].Error()
	}
	return strings.Join(lines, "\n")
}

// column returns the i-th field of the query.
func (e *Env) column(i int) windows.Value { return e.values[e.index[i]] }

// fail notes a row error and returns NULL. The text of x is all that evaluation knows of an expression.
func (e *Env) fail(x fmt.Stringer, v windows.Value, reason string) windows.Value {
	return e.failAs(errkind.Other, x, v, reason)
}

// failWith is fail for a function's error, which keeps its kind.
func (e *Env) failWith(x fmt.Stringer, v windows.Value, err error) windows.Value {
	return e.failAs(errkind.Of(err), x, v, err.Error())
}

// failAs is fail for an error of a kind.
func (e *Env) failAs(kind errkind.Kind, x fmt.Stringer, v windows.Value, reason string) windows.Value {
	if len(e.Errors) < MaxRowErrors {
		text := x.String()
		e.Errors = append(e.Errors, RowError{Expr: text, Value: v, Reason: reason, Kind: kind})
		e.work += errorWork + len(text)*textWork
	}
	return windows.Value{}
}

// refuse notes a row error about a part of the query that is no expression.
func (e *Env) refuse(part, reason string) { e.refuseAs(errkind.Other, part, reason) }

// refuseAs is refuse for an error of a kind.
func (e *Env) refuseAs(kind errkind.Kind, part, reason string) {
	if len(e.Errors) < MaxRowErrors {
		e.Errors = append(e.Errors, RowError{Expr: part, Reason: reason, Kind: kind})
	}
}

// overflowOf is overflow for integers and times, which is an error in PostgreSQL's dialect.
func (e *Env) overflowOf(t syntax.Type) windows.Value {
	if e.query != nil && e.query.Strict {
		kind, reason := outOfRange(t)
		e.refuseAs(kind, "a value of the type "+t.String(), reason)
	}
	return e.overflow()
}

func (e *Env) overflow() windows.Value {
	e.Counts.Overflows++
	return windows.Value{}
}
