package sql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
)

// mixesDevices reports whether the records or rows that a query reads can come from several
// devices although they agree in some expressions. The compiler cannot know who has written the
// records of a topic, so a topic never counts as mixed.
func (q *Query) mixesDevices(equal []*Expr) bool {
	if len(q.wanted[senderInput]) == 1 || slices.ContainsFunc(equal, q.isSender) {
		return false
	}
	if q.IsLeaf() {
		return q.messages
	}
	var columns []int
	for at := range q.Input.outputs {
		if len(q.wanted[at]) == 1 || slices.ContainsFunc(equal, func(x *Expr) bool { return x.input == at+1 }) {
			columns = append(columns, at)
		}
	}
	return q.Input.rowsMixDevices(columns)
}

// GroupsByDevice reports whether each group of a query over the devices has the messages of only one device.
// The query's input must be a chain of steps and operators that each have one input, and no window.
func (q *Query) GroupsByDevice() bool {
	return q.FromDevices && slices.ContainsFunc(q.Keys, func(k *Expr) bool { return q.carriesSender(&k.code) })
}

// carriesSender reports whether an expression is the sender, which may have passed through the query's input.
func (q *Query) carriesSender(v *code) bool {
	input, ok := q.inputOf(v)
	if !ok || q.IsLeaf() {
		return ok && input == senderInput
	}

	return q.Input.GivesSender(input)
}

// GivesSender reports whether a column of the query's rows is the sender. See [Query.GroupsByDevice] for the input.
func (q *Query) GivesSender(column int) bool {
	if q.Inputs != nil {
		return q.Inputs[0].Query.GivesSender(column)
	}
	return !q.outputs[column].star && q.carriesSender(&q.outputs[column].expr.code)
}

// isSender reports whether an expression is the ID of the device that sent a message.
func (q *Query) isSender(x *Expr) bool {
	text := strings.ToLower(x.plan)
	switch {
	case !q.IsLeaf(): // a column that * has passed on
		return x.input == 0 && (strings.HasSuffix(text, ".deviceid") || strings.HasSuffix(text, ".connectiondeviceid"))
	case x.column > 0:
		b := q.fields[x.column-1].builtin
		return b == builtinDevice || b == builtinHubDevice
	}
	return strings.HasPrefix(text, "getmetadatapropertyvalue(") && strings.Contains(text, "connectiondeviceid") ||
		q.partitionKeyAt >= 0 && q.Keys[q.partitionKeyAt] == x ||
		slices.ContainsFunc(q.outputs, func(o output) bool { return o.expr == x && !o.star && o.name == q.keyOutput })
}

// rowsMixDevices is mixesDevices for the rows that a query gives, and some of their columns.
func (q *Query) rowsMixDevices(columns []int) bool {
	if q.Inputs != nil {
		return q.inputsMixDevices(columns)
	}
	return slices.ContainsFunc(q.Parts(), func(part *Query) bool {
		var equal []*Expr
		for at, out := range part.outputs {
			switch {
			case out.star || !slices.Contains(columns, at):
			case out.expr.key > 0:
				equal = append(equal, part.Keys[out.expr.key-1])
			default:
				equal = append(equal, out.expr)
			}
		}
		// The rows of one group are one series, such as the total of a site in each minute.
		oneGroup := part.Window != nil && !slices.ContainsFunc(part.Keys, func(k *Expr) bool { return !slices.Contains(equal, k) })
		return !oneGroup && part.mixesDevices(equal)
	})
}

// inputsMixDevices is rowsMixDevices for an operator. The rows of a join are one series if either
// side has the messages of one device.
func (q *Query) inputsMixDevices(columns []int) bool {
	var ofSide [2][]int
	for _, at := range columns {
		side := 0
		if width := len(q.Inputs[0].Query.outputs); at >= width {
			side, at = 1, at-width
		}
		ofSide[side] = append(ofSide[side], at)
		if _, joins := q.Operator.(*Join); joins && at < q.KeyColumns {
			ofSide[1-side] = append(ofSide[1-side], at)
		}
	}
	var devices, mixed [2]bool
	for _, in := range q.Inputs {
		mixes := in.Query.rowsMixDevices(ofSide[in.Side])
		mixed[in.Side] = mixed[in.Side] || mixes
		devices[in.Side] = devices[in.Side] || mixes || in.Query.First().messages
	}
	return mixed == devices && (mixed[0] || mixed[1])
}

// unpacksSeries reports whether a carrier puts all elements of an array into the same group. Its
// first columns are the group's keys.
func (q *Query) unpacksSeries(keys int) bool {
	for at := range q.applies {
		usesElement := func(o output) bool { return strings.Contains(o.expr.plan, appliedName(at, nil)) }
		if q.applies[at].array && q.Window == nil && q.Where == nil && !slices.ContainsFunc(q.outputs[:keys], usesElement) {
			return true
		}
	}
	return false
}

// twoSteps returns a script that computes a query's aggregates over time for each device, and then
// combines the devices of each group. The second step groups by the time of the rows, which is right
// for every kind of window.
func twoSteps(s *syntax.Select) string {
	device := &syntax.ColumnRef{Path: []string{"deviceId"}}
	if len(s.Joins) > 0 {
		device.Path = []string{cmp.Or(s.From.Alias, s.From.Name), "deviceId"}
	}
	first := *s
	first.Into, first.Having, first.Top, first.Union, first.Ordering = nil, nil, nil, false, syntax.Ordering{}
	first.Items, first.Group = []syntax.SelectItem{{Expr: device}}, append([]syntax.GroupItem{{Expr: device}}, s.Group...)
	column := func(x syntax.Expr, name string) string {
		if i := slices.IndexFunc(s.Items, func(i syntax.SelectItem) bool { return !i.Star && syntax.PrintExpr(i.Expr) == syntax.PrintExpr(x) }); i >= 0 && !strings.HasPrefix(s.Items[i].Alias, sortKeyAlias) {
			name = cmp.Or(s.Items[i].Alias, name)
		}
		if slices.ContainsFunc(first.Items, func(i syntax.SelectItem) bool { return syntax.EqualNames(cmp.Or(i.Alias, "deviceId"), name) }) {
			name += decimal(len(first.Items))
		}
		first.Items = append(first.Items, syntax.SelectItem{Expr: x, Alias: name})
		return syntax.QuoteName(name)
	}
	var keys, totals string
	for i, g := range s.Group {
		if g.Expr != nil {
			keys += column(g.Expr, syntax.DefaultName(g.Expr, i)) + ", "
		}
	}
	for _, item := range append(slices.Clone(s.Items), syntax.SelectItem{Expr: s.Having}) {
		_, _ = syntax.RewriteWhole(item.Expr, func(x syntax.Expr) (syntax.Expr, bool) { // syntax.KeepColumn returns no errors
			f, ok := x.(*syntax.Call)
			if ok = ok && needsHold(heldAggregates[strings.ToUpper(f.Name)]); ok {
				name, combine := column(x, strings.ToLower(f.Name)), "SUM"
				if syntax.EqualNames(f.Name, "TIME_AVG") {
					combine = "AVG"
				}
				totals += ", " + combine + "(" + name + ") AS " + name
			}
			return x, ok
		}, syntax.KeepColumn)
	}
	if s.Into != nil {
		totals += " INTO " + syntax.QuoteName(s.Into.Name)
	}
	p := &syntax.Printer{}
	p.Query(&first)
	return "WITH perDevice AS (" + p.String() + ") SELECT " + keys + "System.Timestamp() AS windowEnd" + totals + " FROM perDevice GROUP BY " + keys + "System.Timestamp()"
}
