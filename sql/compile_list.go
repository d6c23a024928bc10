package sql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// list compiles the functions that give some records of a group, or all.
func (c *compiler) list(x *syntax.Call, name string) (code, error) {
	a := windows.Aggregate{Kind: windows.Lowest, Limit: 1}
	value, separator := len(x.Args)-1, ""
	var order []syntax.Order
	if x.Over != nil {
		order = x.Over.Order
	}
	if len(order) == 2 && isOccurrences(order[0].X) {
		return c.single(x, x.Args[0], windows.Aggregate{Kind: windows.MostFrequent, Desc: order[1].Desc})
	}

	switch name {
	case "COLLECT":
		a = windows.Aggregate{Kind: windows.Collect}
	case "STRING_AGG":
		a = windows.Aggregate{Kind: windows.Collect}
		l, ok := syntax.InPlan(x.Args[1]).(*syntax.Literal)
		if !ok || l.Value.Kind() != windows.String {
			return code{}, syntax.ErrorAt(x.Args[1].Position(), "a string such as ', '", "the separator of STRING_AGG is not a string literal")
		}
		value, separator = 0, l.Value.Str()
	case "COLLECTTOP":
		l, ok := syntax.InPlan(x.Args[0]).(*syntax.Literal)
		if !ok || l.Value.Kind() != windows.Bigint || l.Value.Bigint() < 1 || l.Value.Bigint() > windows.MaxListed {
			return code{}, syntax.ErrorAt(x.Args[0].Position(), "an integer from 1 to "+decimal(windows.MaxListed), "CollectTop cannot return %s records", syntax.PrintExpr(x.Args[0]))
		}
		a.Limit = int(l.Value.Bigint())
		if value == 0 {
			value = -1
		}
	}
	of := syntax.Expr(&syntax.ColumnRef{Pos: x.Pos, Own: true})
	if value >= 0 {
		of = x.Args[value]
	}
	arg, err := c.listArgument(x, name, of, order)
	if err != nil {
		return code{}, err
	}
	a.Arg = arg
	at, err := c.add(x, a)
	if err != nil {
		return code{}, err
	}
	give := listed[name]
	return varying(func(e *Env) windows.Value {
		v := &e.results[at]
		if v.IsNull() || !e.spend(len(v.Array())*elementWork) {
			return windows.Value{}
		}
		return give(e, x, v.Array(), separator)
	}), nil
}

// listArgument returns the index of the argument that orders the records of a list.
func (c *compiler) listArgument(x *syntax.Call, name string, of syntax.Expr, by []syntax.Order) (int, error) {
	spelling := c.folded(x)
	if at := slices.IndexFunc(c.q.Args, func(a *Expr) bool { return a.folded == spelling }); at >= 0 && !c.united {
		return at, nil
	}
	defer func(windowed, inside bool) { c.windowed, c.inside = windowed, inside }(c.windowed, c.inside)
	c.windowed, c.inside = false, true
	value, err := c.recordOr(of)
	if err != nil {
		return 0, err
	}
	keys := make([]code, len(by))
	for i := range by {
		if keys[i], err = c.expr(by[i].X); err != nil {
			return 0, err
		}
	}
	c.q.needs |= NeedsArrival | NeedsPosition
	newest, nulls := name == "LASTVALUE", len(by) > 0 && name != "COLLECT" && name != "STRING_AGG"

	// The rows of an operator know their records. But a repair cannot know which partition has computed the row of a window.
	ofOperator := c.q.HasOperator() && !c.q.readsOnlyWindows()
	applies := c.q.applies
	orders := make([]listOrder, len(by))
	for i := range by {
		orders[i] = listOrder{desc: by[i].Desc, asText: castsToText(by[i].X)}
	}
	if len(by) > 0 {
		c.q.reorder = append(c.q.reorder, make([]func([]windows.Value) bool, len(c.q.Args)-len(c.q.reorder))...)
		c.q.reorder = append(c.q.reorder, func(entry []windows.Value) bool { return reorder(entry, orders) })
	}
	c.q.Args = append(c.q.Args, c.expression(x, varying(func(e *Env) windows.Value {
		v := value.eval(e)
		if v.IsNull() && !nulls || !e.copies(&v) {
			return windows.Value{}
		}
		entry := room(&e.scratch, &e.scratch.values, len(keys)+5+len(applies))
		for i := range keys {
			k := keys[i].eval(e)
			if !e.copies(&k) {
				return windows.Value{}
			}
			entry = append(entry, orders[i].key(k, &e.scratch))
		}
		entry = append(entry, windows.DatetimeOf(e.Timestamp))
		if e.envelope != nil {
			entry = append(entry, windows.BigintOf(int64(e.envelope.Partition)), windows.BigintOf(e.envelope.Offset))
		} else if ofOperator {
			entry = append(entry, windows.BigintOf(int64(e.RowOrigin)), windows.BigintOf(e.RowOffset))
		}
		entry = e.appendPlaceInRecord(entry, applies)
		if newest {
			entry = append(entry[:0], reversed(&e.scratch, entry...))
		}
		return windows.ArrayOf(append(entry, v))
	})))
	c.q.Args[len(c.q.Args)-1].listed = &listedArgument{value: of, order: by, newest: newest, nulls: nulls}
	return len(c.q.Args) - 1, nil
}

// readsOnlyWindows reports whether all rows that the query reads are, or are made of, the rows of windows.
func (q *Query) readsOnlyWindows() bool {
	ofRecords := func(in Input) bool { return in.Query.Window == nil && !in.Query.readsOnlyWindows() }
	return len(q.Reads()) > 0 && !slices.ContainsFunc(q.Reads(), ofRecords)
}

// appendPlaceInRecord appends the number of the current event and the indexes of its array elements.
// These order the entries that share a record and a time, which would otherwise be sorted by value.
func (e *Env) appendPlaceInRecord(entry []windows.Value, applies []apply) []windows.Value {
	if e.envelope != nil && e.envelope.Event > 0 {
		entry = append(entry, windows.BigintOf(int64(e.envelope.Event)))
	}
	for i := range applies {
		if applies[i].array {
			entry = append(entry, e.elementKey(i))
		}
	}
	return entry
}

// listOrder is one expression of a list's ORDER BY.
type listOrder struct{ desc, asText bool }

// key returns what an entry has for a value of the expression. Numbers in quotes and times are
// ordered as what they are, and 8.0 is no different from 8.
func (o listOrder) key(v windows.Value, s *scratch) windows.Value {
	if !o.asText {
		v = windows.Ordering(&v)
	}
	if o.desc {
		key := windows.AppendTuple(append(room(s, &s.bytes, 1+usualKey), windows.Tier(v.Kind())), v)
		flipped(key[1:])
		return windows.StringOf(aliasString(key))
	}
	return windows.WholeAsBigint(v)
}

// usualKey is a number of bytes that suffices for the tuple of any number or time.
const usualKey = 20

// reversed is a text that orders as the values do, the other way round.
func reversed(s *scratch, values ...windows.Value) windows.Value {
	return windows.StringOf(aliasString(flipped(windows.AppendTuple(room(s, &s.bytes, usualKey*len(values)), values...))))
}

// flipped inverts all bits of b.
func flipped(b []byte) []byte {
	for i := range b {
		b[i] = ^b[i]
	}
	return b
}

// listed are the values of these functions from the entries of their lists.
var listed = map[string]func(e *Env, x fmt.Stringer, entries []windows.Value, separator string) windows.Value{
	"COLLECT": func(_ *Env, _ fmt.Stringer, entries []windows.Value, _ string) windows.Value {
		all := make([]windows.Value, len(entries))
		for i := range entries {
			all[i] = valueOf(&entries[i])
		}
		return windows.ArrayOf(all)
	},
	"COLLECTTOP": func(_ *Env, _ fmt.Stringer, entries []windows.Value, _ string) windows.Value {
		all := make([]windows.Value, len(entries))
		places := make([]struct {
			windows.Object
			fields [2]windows.Field
		}, len(entries))
		for i := range places {
			p := &places[i]
			p.fields = [2]windows.Field{{Name: "rank", Value: windows.BigintOf(int64(i + 1))}, {Name: "value", Value: valueOf(&entries[i])}}
			p.Fields = p.fields[:]
			all[i] = windows.RecordOf(&p.Object)
		}
		return windows.ArrayOf(all)
	},
	"TOPONE": firstOf, "FIRST": firstOf, "LASTVALUE": firstOf,
	"STRING_AGG": func(e *Env, x fmt.Stringer, entries []windows.Value, separator string) windows.Value {
		var b strings.Builder
		for i := range entries {
			v := valueOf(&entries[i])
			s, ok := e.text(x, &v)
			if !ok {
				return windows.Value{}
			}
			if i > 0 {
				b.WriteString(separator)
			}
			if b.WriteString(s); b.Len() > maxString {
				return e.tooLong(x)
			}
		}
		return windows.StringOf(b.String())
	},
}

func firstOf(_ *Env, _ fmt.Stringer, entries []windows.Value, _ string) windows.Value {
	return valueOf(&entries[0])
}

// valueOf is what the query gets of an entry.
func valueOf(entry *windows.Value) windows.Value {
	a := entry.Array()
	return a[len(a)-1]
}
