package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// labelTracer finds the labels among the keys of a window with HOLD. A label, such as the tenant or the tariff, divides
// the readings of a meter among groups. The other keys identify the meter.
//
// A key is a label if the other keys and the time decide its value:
//
//   - It reads no column of the records itself, but only the twin, the tags, the time and reference data.
//   - The columns by which those are looked up, which are the sender and the columns of a join, stay among the other
//     keys, or WHERE fixes them. In GROUP BY deviceId, m.name with a join on a payload's meterNo, m.name identifies the meter.
//
// Why not use the compiled plan: the rows of a meter must be gathered on one partition, and the keys for that are
// chosen before anything is compiled.
type labelTracer struct {
	*compilation
	// fixed has the columns that a WHERE compares with a constant.
	fixed map[string]bool

	// Steps share expressions, so each is visited only once.
	known      map[tracedExpr]keyColumns
	conditions map[syntax.Expr]bool
}

type tracedExpr struct {
	x     syntax.Expr
	query *syntax.Select
}

// keyColumns has the columns of the records on which a value depends, in lower case. A column is true if the value
// reads it, and false if it only serves to look the value up.
type keyColumns map[string]bool

const (
	senderColumn = "deviceid"
	// unknownColumn stands for what no other key can tell, such as an element of an array or the result of LAG.
	unknownColumn = ""
	// maxLabelKeys is the number of bits of Hold.Labels.
	maxLabelKeys = 64
)

func (k keyColumns) add(other keyColumns, isRead bool) {
	for name, reads := range other {
		k[name] = k[name] || (reads && isRead)
	}
}

// splitLabels divides the keys of a resolved query into those that identify a meter, and labels.
func (u *compilation) splitLabels(q *syntax.Select, all []syntax.Expr) (keys, labels []syntax.Expr) {
	if u.o.WholeKeys || len(all) > maxLabelKeys {
		return all, nil
	}
	if q.Hold == nil || !followsMeters(q) {
		return all, nil
	}

	t := labelTracer{compilation: u, fixed: map[string]bool{}, known: map[tracedExpr]keyColumns{}, conditions: map[syntax.Expr]bool{}}
	remaining := keyColumns{}
	for _, key := range all {
		remaining.add(t.of(key, q), true)
	}

	for _, key := range all {
		isLabel := true
		for name, reads := range t.of(key, q) {
			isTold := remaining[name] || t.fixed[name]
			isLabel = isLabel && !reads && isTold && name != unknownColumn
		}

		if isLabel {
			labels = append(labels, key)
		} else {
			keys = append(keys, key)
		}
	}

	if len(labels) == 0 {
		return all, nil
	}
	return keys, labels
}

// followsMeters reports whether a query has an aggregate that connects one reading with the next.
func followsMeters(q *syntax.Select) (found bool) {
	syntax.VisitQuery(q, func(x syntax.Expr) bool {
		f, isCall := x.(*syntax.Call)
		found = found || (isCall && needsHold(heldAggregates[strings.ToUpper(f.Name)]))
		return !found
	})
	return found
}

// labelKeys returns [Hold.Labels] for a query that reads what compilation.gather has made of its keys and labels.
func (q *Query) labelKeys() (labels uint64) {
	if q.Input == nil {
		return 0
	}

	for i, key := range q.Keys {
		if key.input > q.Input.KeyColumns {
			labels |= 1 << i
		}
	}
	return labels
}

// of traces an expression of a resolved query.
func (t *labelTracer) of(x syntax.Expr, q *syntax.Select) keyColumns {
	if columns, ok := t.known[tracedExpr{x, q}]; ok {
		return columns
	}

	columns := keyColumns{}
	t.known[tracedExpr{x, q}] = columns
	t.noteFixed(q.Where, q)

	_, _ = syntax.RewriteWhole(x, func(y syntax.Expr) (syntax.Expr, bool) { // syntax.KeepColumn returns no errors
		switch y := y.(type) {
		case *syntax.ColumnRef:
			columns.add(t.ofColumn(y, q), true)
			return y, true

		case *syntax.Call:
			if syntax.EqualNames(y.Name, "GetMetadataPropertyValue") {
				columns[columnName(syntax.PrintExpr(y))] = true
				return y, true
			}
			if takesTimeApart(y) { // a driver may have made $time of that member
				return y, true
			}

		case *syntax.CastExpr:
			if y.Kind == windows.Datetime {
				return y, true
			}
		}

		if y != x {
			columns.add(t.of(y, q), true)
		}
		return y, y != x
	}, syntax.KeepColumn)
	return columns
}

// takesTimeApart reports whether a call gives a part of a time, such as its hour.
func takesTimeApart(f *syntax.Call) bool {
	names := []string{"DATEPART", "DATENAME", "YEAR", "MONTH", "DAY", "DATE_TRUNC", "DATE_BIN", "TIME_BUCKET", "DATE_PART", syntax.AtTimeZone}
	return slices.Contains(names, strings.ToUpper(f.Name))
}

// ofColumn traces a column through the applies, operators and steps of a query.
func (t *labelTracer) ofColumn(x *syntax.ColumnRef, q *syntax.Select) keyColumns {
	if x.Apply > 0 {
		return t.ofApply(x.Apply, q)
	}
	if isEventTime(x, q) {
		return nil
	}

	inputs := []*syntax.Select{q.Input}
	st := t.stepOf(q)
	switch {
	case q.Operation != nil:
		return t.ofOperator(x, q)
	case st != nil && !slices.Contains(st.queries, q): // a table has the name of its source
		inputs = st.queries
	case q.Input == nil:
		return ofRecord(x)
	}

	columns := keyColumns{}
	for _, input := range inputs {
		selected, err := selectedColumn(input, x, &step{queries: inputs, twins: &t.starTwins})
		if err != nil { // the compiler reports it
			return keyColumns{unknownColumn: true}
		}
		columns.add(t.of(selected, input), true)
	}
	return columns
}

// ofApply traces the columns of one of a query's applies.
func (t *labelTracer) ofApply(number int, q *syntax.Select) keyColumns {
	at := slices.IndexFunc(q.Applies, func(a *syntax.ApplyClause) bool { return a.Number == number })
	if at < 0 || q.Applies[at].Reference == nil {
		return keyColumns{unknownColumn: true}
	}

	// The condition also names the table's own columns. They come back here, and find it known already.
	columns := keyColumns{}
	columns.add(t.of(q.Applies[at].Arg, q), false)
	return columns
}

// ofOperator traces a column of an operator's node to the side that has it.
func (t *labelTracer) ofOperator(x *syntax.ColumnRef, node *syntax.Select) keyColumns {
	at := slices.IndexFunc(node.Items, func(item syntax.SelectItem) bool { return len(x.Path) > 0 && item.Alias == x.Path[0] })

	for _, parts := range node.Operation.Sides {
		if width := len(parts[0].Items); at < 0 || at >= width {
			at -= width
			continue
		}

		columns := keyColumns{}
		for _, part := range parts {
			columns.add(t.of(memberAt(part.Items[at].Expr, x.Pos, x.Path[1:]), part), true)
		}
		return columns
	}
	return keyColumns{unknownColumn: true}
}

// ofRecord traces a column of a source.
func ofRecord(x *syntax.ColumnRef) keyColumns {
	name := columnName(strings.Join(x.Path, "."))
	isArrival := strings.HasSuffix(name, "enqueuedutctime") || name == "iothub.enqueuedtime"

	switch {
	case isTwin(x.Path):
		return keyColumns{senderColumn: false}
	case isArrival, len(x.Path) > 0 && x.Path[0] == syntax.MeasuredColumn:
		return nil
	}
	return keyColumns{name: true}
}

// columnName returns the name that [keyColumns] has for the text of a column.
func columnName(text string) string {
	if text = strings.ToLower(text); strings.Contains(text, "connectiondeviceid") {
		return senderColumn
	}
	return text
}

// isEventTime reports whether the TIMESTAMP BY of a query takes its value from a column. A column that only chooses
// among times, as in a CASE, is not the time.
func isEventTime(x *syntax.ColumnRef, q *syntax.Select) bool {
	chooses := func(y syntax.Expr) bool {
		_, ok := y.(*syntax.CaseExpr)
		return ok
	}
	isSame := func(y syntax.Expr) bool {
		column, ok := y.(*syntax.ColumnRef)
		return ok && slices.EqualFunc(column.Path, x.Path, syntax.EqualNames)
	}

	return q.Input == nil && syntax.ContainsExpr(q.From.Timestamp, isSame) && !syntax.ContainsExpr(q.From.Timestamp, chooses)
}

// noteFixed adds the columns that a condition of a query compares with a constant.
func (t *labelTracer) noteFixed(condition syntax.Expr, q *syntax.Select) {
	if condition == nil || t.conditions[condition] {
		return
	}
	t.conditions[condition] = true

	var sides []syntax.Expr
	switch x := condition.(type) {
	case *syntax.BinaryExpr:
		if x.Op == "AND" {
			t.noteFixed(x.X, q)
			t.noteFixed(x.Y, q)
		} else if x.Op == "=" {
			sides = []syntax.Expr{x.X, x.Y}
		}

	case *syntax.InList:
		if len(x.List) == 1 && !x.Not {
			sides = []syntax.Expr{x.X, x.List[0]}
		}
	}

	for i, side := range sides {
		_, isColumn := side.(*syntax.ColumnRef)
		_, isConstant := sides[1-i].(*syntax.Literal)
		if !isColumn || !isConstant {
			continue
		}

		for name, reads := range t.of(side, q) {
			t.fixed[name] = t.fixed[name] || reads
		}
	}
}
