package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// A finite query reads a range of records that has an end (see [Options.Finite]), so it can total
// and sort all of them. The compiler needs little for that:
//
//   - A query that aggregates without a window gets the window wholeRange, which holds all records.
//   - The expressions of ORDER BY become further items of SELECT, so that steps, joins and analytic
//     functions rewrite them like any other item. After compiling, they move from the outputs of the
//     query to its sort keys.
//
// The caller sorts the rows by [Query.AppendSortKey], skips [Query.Skip] of them and keeps [Query.Top].
// Anything more, such as a subquery, needs a [binder].

// sortKeyAlias begins the alias of an item that stands for a key of ORDER BY. It is not valid UTF-8, so
// no column has such a name.
const sortKeyAlias = "\xffORDER BY "

// sortKey is a compiled key of ORDER BY.
type sortKey struct {
	expr                     *Expr
	desc, nullsFirst, asText bool
}

// resultOf returns the queries that give the rows of a finite script.
func resultOf(s *syntax.Script) []*syntax.Select { return s.Statements[len(s.Statements)-1].Queries }

// selectOrdering takes ORDER BY, TOP, LIMIT and OFFSET out of the queries that give the result. Those clauses
// then apply to the rows of all parts of a UNION.
func selectOrdering(parts []*syntax.Select) (*syntax.Ordering, error) {
	o, _ := syntax.OrderingOf(parts)
	for _, q := range parts {
		q.Top, q.Ordering = nil, syntax.Ordering{}
		if err := selectSortKeys(q, o.Keys); err != nil {
			return nil, err
		}
	}
	return &o, nil
}

// selectSortKeys appends an item for each key of ORDER BY.
func selectSortKeys(s *syntax.Select, keys []syntax.OrderKey) error {
	typed := *s
	for i, k := range keys {
		x, err := sortExpr(&typed, k.X)
		if err != nil {
			return err
		}
		s.Items = append(s.Items, syntax.SelectItem{Pos: k.X.Position(), Expr: x, Alias: sortKeyAlias + decimal(i)})
	}
	return nil
}

// sortExpr resolves a key of ORDER BY. A number is the position of an item. Outside of aggregates, the
// name of an item goes before a column of the input.
func sortExpr(s *syntax.Select, x syntax.Expr) (syntax.Expr, error) {
	if l, ok := x.(*syntax.Literal); ok {
		n := l.Value.Bigint()
		if l.Value.Kind() != windows.Bigint {
			return nil, syntax.ErrorAt(l.Pos, "a column name without quotes, or the column's position", "ORDER BY cannot sort by the constant %s", syntax.PrintExpr(x))
		}
		if slices.ContainsFunc(s.Items[:min(max(n, 0), int64(len(s.Items)))], func(i syntax.SelectItem) bool { return i.Star }) {
			return nil, syntax.ErrorAt(l.Pos, "a column name", "ORDER BY cannot count columns after *")
		}
		if n < 1 || n > int64(len(s.Items)) {
			return nil, syntax.ErrorOf(errkind.UnknownColumn, l.Pos, "a position from 1 to "+decimal(len(s.Items)), "the query has no column %d to sort by", n)
		}
		return s.Items[n-1].Expr, nil
	}
	return syntax.RewriteWhole(x, func(x syntax.Expr) (syntax.Expr, bool) { return x, syntax.IsAggregateCall(x) }, func(r *syntax.ColumnRef) (syntax.Expr, error) {
		if item := s.Aliased(r); item != nil {
			return item, nil
		}
		for i, item := range s.Items {
			if !item.Star && item.Alias == "" && len(r.Path) == 1 && syntax.EqualNames(syntax.DefaultName(item.Expr, i), r.Path[0]) {
				return item.Expr, nil
			}
		}
		return r, nil
	})
}

// order gives a query of the script's result its sort keys and its limit.
func (q *Query) order(o *syntax.Ordering) {
	q.Skip, q.Top = o.Rows()
	first := len(q.outputs) - len(o.Keys)
	for i, out := range q.outputs[first:] {
		q.sortKeys = append(q.sortKeys, sortKey{out.expr, o.Keys[i].Desc, o.Keys[i].NullsFirst, out.kind == windows.String || o.Keys[i].Exact})
	}
	q.outputs = q.outputs[:first]
	q.columnPlan.setOrder(o.Keys)
	q.Columns = slices.DeleteFunc(q.Columns, func(name string) bool { return strings.HasPrefix(name, sortKeyAlias) })
}

// total compiles the window that holds all records.
func (c *compiler) total(s *syntax.Select) error {
	c.q.Total, c.q.Window = true, &windows.Window{Size: 1, Hop: 1}
	return needsWindow(s)
}

// needsWindow returns an error if the query has a clause that only a window can have.
func needsWindow(s *syntax.Select) error {
	switch {
	case s.Hold != nil:
		return syntax.ErrorAt(s.Hold.Pos, "", "HOLD requires GROUP BY with TumblingWindow or HoppingWindow")
	case s.Grace != nil:
		return syntax.ErrorAt(s.Grace.Pos, "", "GRACE requires GROUP BY with a window")
	case s.Bounds != nil:
		return syntax.ErrorAt(*s.Bounds, "", "WINDOW BOUNDS requires GROUP BY with a window")
	}
	return nil
}

// Sorted reports whether the query has ORDER BY.
func (q *Query) Sorted() bool { return len(q.sortKeys) > 0 }

// The bytes around a value in a sort key.
const (
	// These lie below and above the [windows.Tier] that precedes every other value.
	sortNullFirst, sortNullLast = 0, 0xff
	// sortEnd follows a value. It lies between the two bytes that can continue a string after a zero
	// byte, 0xff and its inverse, so a string and its prefix are in order in both directions.
	sortEnd = 0x80
)

// AppendSortKey appends bytes for the row in env that compare as ORDER BY orders the rows. No key is a
// prefix of another key. Like AppendRow, it may add to env.Errors.
func (q *Query) AppendSortKey(dst []byte, env *Env) []byte {
	return q.AppendFirstSortKeys(dst, env, len(q.sortKeys))
}

// SortKeys returns the number of expressions in ORDER BY.
func (q *Query) SortKeys() int { return len(q.sortKeys) }

// SortsAsText reports whether the i-th of those expressions orders a text by its bytes, even if the text is a time.
func (q *Query) SortsAsText(i int) bool { return q.sortKeys[i].asText }

// AppendFirstSortKeys is AppendSortKey for the first n of those expressions.
func (q *Query) AppendFirstSortKeys(dst []byte, env *Env, n int) []byte {
	env.forget()
	for i := range n {
		v := q.sortKeys[i].expr.eval(env)
		if v.Kind() >= windows.Record && !env.copies(&v) {
			v = windows.Value{}
		}
		dst = q.AppendSortValue(dst, i, v)
		if len(dst) > maxValue {
			break // the caller refuses a key that is far shorter
		}
	}
	return dst
}

// AppendSortValue appends the part of a sort key that stands for a value of the i-th expression of ORDER BY.
func (q *Query) AppendSortValue(dst []byte, i int, v windows.Value) []byte {
	k := &q.sortKeys[i]
	switch {
	case v.IsNull() && k.nullsFirst:
		return append(dst, sortNullFirst)
	case v.IsNull():
		return append(dst, sortNullLast)
	case !k.asText:
		v = windows.Ordering(&v)
	}
	from := len(dst) + 1
	dst = windows.AppendTuple(append(dst, windows.Tier(v.Kind())), v)
	if k.desc {
		flipped(dst[from:])
	}
	return append(dst, sortEnd)
}

// Needs is a set of the parts of an [Envelope] that a query reads, other than the key and the device ID.
type Needs uint8

// The parts of an Envelope.
const (
	NeedsModule     Needs = 1 << iota
	NeedsArrival          // Enqueued and Processed, also as the record's timestamp
	NeedsPosition         // Partition and Offset
	NeedsProperties       // application and system properties

	needsAll = NeedsModule | NeedsArrival | NeedsPosition | NeedsProperties
)

// Needs returns what the expressions of a query that reads records take from the Envelope.
func (q *Query) Needs() Needs {
	needs := q.needs
	for _, f := range q.fields {
		switch f.builtin {
		case noBuiltin:
			if isTwin(f.path) {
				needs |= NeedsModule
			}
			if isTags(f.path) { // they tell which of the devices with that ID has sent the message
				needs |= NeedsArrival | NeedsPosition
			}
		case builtinDevice, builtinHubDevice:
		case builtinModule:
			needs |= NeedsModule
		case builtinEnqueued, builtinProcessed, builtinHubEnqueued:
			needs |= NeedsArrival
		case builtinPartition:
			needs |= NeedsPosition
		default:
			needs |= NeedsArrival | NeedsProperties
		}
	}
	if len(q.functions) > 0 { // the clock and the random numbers of a call
		needs |= NeedsArrival | NeedsPosition
	}
	return needs
}

// warnOfTimelessRows warns if a window or an analytic function reads the rows of a total, which all
// have the same time.
func (u *compilation) warnOfTimelessRows(q *Query) {
	_, analytic := q.Operator.(*Analytic)
	_, matches := q.Operator.(*Match)
	if windowed := q.Window != nil && (q.Window.Size > 1 || q.Operator != nil); !u.o.Finite || !windowed && !analytic && !matches {
		return
	}
	for _, in := range q.Nodes() {
		if in.Total && len(in.Keys) > 0 {
			u.warnings = append(u.warnings, syntax.WarningAt(in.SourcePos, "the rows of a step with SELECT DISTINCT, or with GROUP BY and no window, all have the time at which the range ends, "+
				"so a later window or analytic function sees one instant; to keep the times, group the step by its columns and System.Timestamp()"))
		}
	}
}
