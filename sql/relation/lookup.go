package relation

import (
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// Lookup has the rows of a subquery in an expression. It implements sql.SubqueryRows.
type Lookup struct {
	account
	plan *sql.Subquery
	// byKeys finds rows by the keys. For IN, byValue finds them by the keys and the value, and nulls finds
	// those whose value is NULL by the keys.
	byKeys, byValue, nulls index
	sieves                 []sql.Sieve
}

// index finds the rows that begin with some values.
type index map[string][][]windows.Value

func matchKey(dst []byte, values []windows.Value) []byte {
	for i := range values {
		dst = appendMatchKey(dst, &values[i])
	}
	return dst
}

// add adds a row by its first n values, and returns the memory that this takes.
func (x index) add(row []windows.Value, n int) int64 {
	key := string(matchKey(nil, row[:n]))
	x[key] = append(x[key], row)
	return rowBytes + int64(len(key))
}

// find returns the first row that begins with some values, or nil. If wantsOne is set, it also reports whether
// there is a further such row.
func (x index) find(values []windows.Value, wantsOne bool) (first []windows.Value, more bool) {
	var buffer [64]byte
rows:
	for _, row := range x[string(matchKey(buffer[:0], values))] {
		for i := range values {
			if !sql.Equal(&values[i], &row[i]) {
				continue rows
			}
		}
		if first != nil {
			return first, true
		}
		if first = row; !wantsOne {
			break
		}
	}
	return first, false
}

func (x index) has(values []windows.Value) bool {
	first, _ := x.find(values, false)
	return first != nil
}

// NewLookup returns a table without rows.
func NewLookup(plan *sql.Subquery, budget *Budget) *Lookup {
	sieves := make([]sql.Sieve, plan.Keys)
	if plan.Kind == sql.SubqueryIn {
		sieves = append(sieves, sql.Sieve{})
	}
	return &Lookup{plan: plan, sieves: sieves, byKeys: index{}, byValue: index{}, nulls: index{}, account: account{budget: budget, full: FullError{
		fmt.Sprintf("the rows of the subquery in line %d", plan.Pos.Line), "narrow the subquery with WHERE, or write a JOIN",
	}}}
}

// Add takes a row of the subquery, and reports whether the table needs no further rows.
func (l *Lookup) Add(row []windows.Value) (complete bool, err error) {
	keys := l.plan.Keys
	if l.plan.Kind == sql.SubqueryValue && keys == 0 && len(l.byKeys) > 0 {
		return false, errkind.Errorf(errkind.SeveralRows,
			"%w: the subquery in line %d has more than one row, but stands where one value is needed; use an aggregate, ORDER BY with LIMIT 1, or IN",
			device.ErrArgument, l.plan.Pos.Line)
	}
	for i := range l.sieves {
		l.sieves[i].Add(&row[i])
	}
	kept, bytes := keep(row, 0)
	bytes += l.byKeys.add(kept, keys)
	switch {
	case l.plan.Kind != sql.SubqueryIn:
	case kept[keys].IsNull():
		bytes += l.nulls.add(kept, keys)
	default:
		bytes += l.byValue.add(kept, keys+1)
	}
	return l.plan.Kind == sql.SubqueryExists && keys == 0, l.take(bytes)
}

// Sieves implements sql.SievedRows.
func (l *Lookup) Sieves([]windows.Value) []sql.Sieve { return l.sieves }

// Find implements sql.SubqueryRows.
func (l *Lookup) Find(args []windows.Value) (v windows.Value, single bool) {
	keys := args[:l.plan.Keys]
	row, more := l.byKeys.find(keys, l.plan.Kind == sql.SubqueryValue)
	switch {
	case l.plan.Kind == sql.SubqueryValue && row == nil:
		return args[len(keys)], true
	case l.plan.Kind == sql.SubqueryValue:
		return row[len(keys)], !more
	case l.plan.Kind == sql.SubqueryExists || row == nil:
		return windows.BitOf(row != nil), true
	case l.byValue.has(args):
		return windows.BitOf(true), true
	case args[len(keys)].IsNull() || l.nulls.has(keys): // NULL stands for a value that may be any other
		return windows.Value{}, true
	}
	return windows.BitOf(false), true
}
