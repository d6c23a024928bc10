package sql

import (
	"fmt"
	"strconv"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// Limits of what one record can make a query do.
//
// Evaluation counts its work in units that stand for about a nanosecond each: text by its bytes,
// patterns by text times pattern, APPLY by its rows. When a record has used up its allowance,
// every further step that costs work gives NULL at once, and the row has an error.
//
// Why not a timeout: a replay must refuse the same records as the first run, on any machine.
const (
	// MaxWork is the work that a record may take in one query.
	MaxWork = 256 << 20
	// MaxOutput is the size of the rows that a record may give in one query, in bytes.
	MaxOutput = 16 << 20
	// MaxApplied bounds the rows that one record gives.
	MaxApplied = 100_000
	// MaxOverlap bounds the windows that one record belongs to: their size divided by their hop.
	MaxOverlap = 1_000_000

	// fullShares is how many queries of a script get these limits in full. More queries share
	// what these have, so that a longer script does not multiply the limits.
	fullShares = 4
	// leastWork is what every event may take, however many there are in its record and script.
	leastWork = 4096
	// foldWork is what a constant expression may take while it is compiled.
	foldWork = 64 << 10

	maxString   = 1 << 20   // a text that a function makes
	maxValue    = 4 << 20   // a row, or a record that a step makes
	maxKey      = 900 << 10 // a group key: its rows would not fit into a topic
	maxKeyRows  = 64 << 20  // a group key times the windows that repeat it
	maxNestedIn = 100       // records and arrays inside each other, which key tuples must hold

	nodeWork    = 8  // an operator or operand, for each row of an APPLY
	textWork    = 4  // a byte that is read or written
	fieldWork   = 4  // a member of a record that is looked at
	parseWork   = 64 // a byte of JSON that is parsed, mostly for the memory of its values
	errorWork   = 1000
	elementWork = 100 // an element that an APPLY gives
)

// limits are those of one query.
type limits struct {
	shares  int           // MaxWork and MaxOutput are divided by it
	row     int           // work of a row of an APPLY
	key     int           // bytes of a group key; negative: no record is taken
	windows int           // that hold one record
	overlap *syntax.Error // the window has more than MaxOverlap
	finite  bool          // maxCopied applies
}

// MaxOutput returns how many bytes of rows one record may give in this query.
func (q *Query) MaxOutput() int { return MaxOutput / q.limits.shares }

// Overlap returns how many windows of the query hold one record, at most MaxOverlap.
func (q *Query) Overlap() int { return q.limits.windows }

// CheckLimits returns an error if no record can stay within the limits of the query. New
// pipelines are refused for it. Compile is not, because a stored pipeline must still open; its
// records become dead letters.
func (q *Query) CheckLimits() error {
	for _, q := range q.Nodes() {
		if q.limits.overlap != nil {
			return q.limits.overlap
		}
	}
	return nil
}

// limitWindow sets the limits that follow from the number of windows that hold a record.
func (q *Query) limitWindow(at syntax.Pos) {
	overlap := int64((q.Window.Size + q.Window.Hop - 1) / q.Window.Hop)
	q.limits.key, q.limits.windows = int(min(maxKey, maxKeyRows/overlap)), int(min(overlap, MaxOverlap))
	if overlap > MaxOverlap {
		q.limits.key = -1
		q.limits.overlap = syntax.ErrorAt(at, "a longer hop or a shorter window",
			"each record would belong to %d windows, and the limit is %d", overlap, MaxOverlap)
	}
}

func (q *Query) refuseKey(e *Env) {
	if q.limits.overlap != nil {
		e.refuse("GROUP BY", q.limits.overlap.Msg)
		return
	}
	e.refuse("GROUP BY", "the group key exceeds the limit of "+decimal(q.limits.key)+" bytes for this window; group by shorter values")
}

// ResetWork gives a new allowance of work to an environment that sees rows of its query's input.
// All rows that come from one result of a window share an allowance, however APPLYs multiply them.
func (e *Env) ResetWork() { e.work = 0 }

// spend counts work that is about to be done. It reports false, with a row error, if the record
// has no allowance left for it.
func (e *Env) spend(work int) bool {
	e.work += work
	return e.work <= leastWork || e.mayGoOn()
}

func (e *Env) mayGoOn() bool {
	if !e.exhausted() {
		return true
	}
	if len(e.Errors) == 0 {
		e.refuseAs(errkind.LimitExceeded, "the query",
			"processing the record exceeds the work limit; send shorter strings and arrays, or simplify the patterns and APPLY clauses of the query")
	}
	return false
}

// exhausted reports whether the record has used up its allowance of work.
func (e *Env) exhausted() bool {
	allowed := foldWork
	if e.query != nil {
		allowed = MaxWork / e.query.limits.shares
	}
	if e.envelope != nil && e.envelope.Share > 0 {
		allowed = int(float64(allowed) * e.envelope.Share)
	}
	return e.work > max(allowed, leastWork)
}

// read spends the work of looking at a value once, without going into its members.
func (e *Env) read(v *windows.Value) bool {
	switch v.Kind() {
	case windows.String:
		return e.spend(len(v.Str()) * textWork)
	case windows.Record:
		return e.spend(len(v.Record().Fields) * fieldWork)
	}
	return true
}

// copies spends the work of copying a value with all of its members.
func (e *Env) copies(v *windows.Value) bool {
	if e.work > leastWork && !e.mayGoOn() {
		return false
	}
	size := SizeOf(v)
	if !e.spend(size * textWork) {
		return false
	}
	if size > maxValue {
		e.refuseAs(errkind.LimitExceeded, "the query",
			"a value is larger than the limit of "+mebibytes(maxValue)+", or is nested more than "+decimal(maxNestedIn)+" levels deep")
		return false
	}
	return true
}

// tooLong is the result of a function whose text would be longer than maxString.
func (e *Env) tooLong(x fmt.Stringer) windows.Value {
	return e.failAs(errkind.LimitExceeded, x, windows.Value{}, "the resulting string would be longer than the limit of "+mebibytes(maxString))
}

// SizeOf returns about how many bytes a value takes when it is written. It stops counting beyond
// the largest size that is allowed, since members can be shared.
func SizeOf(v *windows.Value) int { return addSize(0, v, 0) }

func addSize(size int, v *windows.Value, depth int) int {
	if depth > maxNestedIn {
		return maxValue + 1
	}
	size += 2 + len(v.Str())
	switch v.Kind() {
	case windows.Record:
		fields := v.Record().Fields
		for i := 0; i < len(fields) && size <= maxValue; i++ {
			if f := &fields[i]; f.Value.Kind() < windows.Record && depth < maxNestedIn { // saves a call
				size += len(f.Name) + 2 + len(f.Value.Str())
			} else {
				size = addSize(size+len(f.Name), &f.Value, depth+1)
			}
		}
	case windows.Array:
		elements := v.Array()
		for i := 0; i < len(elements) && size <= maxValue; i++ {
			size = addSize(size, &elements[i], depth+1)
		}
	}
	return size
}

func mebibytes(n int) string { return strconv.Itoa(n>>20) + " MiB" }
