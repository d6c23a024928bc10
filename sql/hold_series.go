package sql

import (
	"cmp"
	"slices"
	"strings"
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
func twoSteps(s *selectStmt) string {
	device := &columnRef{path: []string{"deviceId"}}
	if len(s.joins) > 0 {
		device.path = []string{cmp.Or(s.from.alias, s.from.name), "deviceId"}
	}
	first := *s
	first.into, first.having, first.top, first.union, first.ordering = nil, nil, nil, false, ordering{}
	first.items, first.group = []selectItem{{expr: device}}, append([]groupItem{{expr: device}}, s.group...)
	column := func(x expr, name string) string {
		if i := slices.IndexFunc(s.items, func(i selectItem) bool { return !i.star && printExpr(i.expr) == printExpr(x) }); i >= 0 && !strings.HasPrefix(s.items[i].alias, sortKeyAlias) {
			name = cmp.Or(s.items[i].alias, name)
		}
		if slices.ContainsFunc(first.items, func(i selectItem) bool { return equalNames(cmp.Or(i.alias, "deviceId"), name) }) {
			name += decimal(len(first.items))
		}
		first.items = append(first.items, selectItem{expr: x, alias: name})
		return quoteName(name)
	}
	var keys, totals string
	for i, g := range s.group {
		if g.expr != nil {
			keys += column(g.expr, defaultName(g.expr, i)) + ", "
		}
	}
	for _, item := range append(slices.Clone(s.items), selectItem{expr: s.having}) {
		_, _ = rewriteWhole(item.expr, func(x expr) (expr, bool) { // keepColumn returns no errors
			f, ok := x.(*call)
			if ok = ok && needsHold(heldAggregates[strings.ToUpper(f.name)]); ok {
				name, combine := column(x, strings.ToLower(f.name)), "SUM"
				if equalNames(f.name, "TIME_AVG") {
					combine = "AVG"
				}
				totals += ", " + combine + "(" + name + ") AS " + name
			}
			return x, ok
		}, keepColumn)
	}
	if s.into != nil {
		totals += " INTO " + quoteName(s.into.name)
	}
	p := &printer{}
	p.query(&first)
	return "WITH perDevice AS (" + p.String() + ") SELECT " + keys + "System.Timestamp() AS windowEnd" + totals + " FROM perDevice GROUP BY " + keys + "System.Timestamp()"
}
