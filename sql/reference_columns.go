package sql

import (
	"slices"
	"strings"
)

// owners decides whose column a name without an alias is, in a query that joins reference data.
// Neither side has a schema, so the first of these rules that applies decides:
//
//  1. A step that names all of its columns has the column, or is ruled out.
//  2. The partition key and the built-in columns belong to the stream.
//  3. If the query writes the name with an alias elsewhere, it means that column; the stream's, if
//     there are several.
//  4. Opposite a known side of = in ON, the name belongs to the other side.
//  5. Otherwise the value is the first that is not NULL, of the stream and then of each reference.
type owners struct {
	u       *compilation
	q       *selectStmt
	columns map[string]map[string]bool // that the query writes with each alias
}

// An owner of columns is the stream, if apply is nil, or a reference that is joined.
type owner struct{ apply *applyClause }

// qualified returns q with an alias before each column of reference data, and with the columns of
// reference data after each *.
func (u *compilation) qualified(q *selectStmt) *selectStmt {
	o := &owners{u: u, q: q, columns: map[string]map[string]bool{}}
	visitQuery(q, func(x expr) bool {
		if r, ok := x.(*columnRef); ok && !r.own && len(r.path) > 1 {
			alias := strings.ToLower(r.path[0])
			if o.columns[alias] == nil {
				o.columns[alias] = map[string]bool{}
			}
			o.columns[alias][strings.ToLower(r.path[1])] = true
		}
		return true
	})
	named := *q
	named.items = o.items()
	all := o.sides(len(q.applies))
	column := func(x *columnRef) (expr, error) { return o.column(x, all), nil }
	whole := func(x expr) (expr, bool) {
		f, ok := x.(*call)
		if ok && f.over.analytic() && !slices.ContainsFunc(o.references(f), func(s owner) bool { return s.apply != nil }) {
			return x, true // it looks at the stream before the join
		}
		if ok && aggregates(f) { // inside it, no name is an alias of SELECT
			y, _ := rewrite(x, column)
			return y, !impliesRecord(f)
		}
		return nil, false
	}
	c, _ := rewriteClauses(&named, whole, column, func(x *columnRef) (expr, error) {
		if named.aliased(x) != nil {
			return x, nil
		}
		return column(x)
	})
	c.from = q.from // TIMESTAMP BY and PARTITION BY are about the stream
	for i, a := range q.applies {
		if a.reference != nil {
			c.applies[i].arg = o.condition(a.arg, o.sides(i), owner{a})
		} else {
			c.applies[i].arg, _ = rewrite(a.arg, func(x *columnRef) (expr, error) { return o.column(x, o.sides(i)), nil })
		}
	}
	return c
}

// items returns the items of SELECT with their names fixed and with * extended to the references.
func (o *owners) items() (items []selectItem) {
	for i, item := range o.q.items {
		if !item.star && item.alias == "" {
			item.alias = defaultName(item.expr, i)
		}
		if !item.star || item.expr != nil || len(item.qualifier) > 0 {
			items = append(items, item)
			continue
		}
		for _, s := range o.sides(len(o.q.applies)) {
			if s.apply != nil {
				item.qualifier = []string{s.apply.alias}
			}
			items = append(items, item)
		}
	}
	return items
}

// sides returns the stream, and the references among the first n APPLYs.
func (o *owners) sides(n int) (list []owner) {
	if o.q.from.reference == "" {
		list = append(list, owner{})
	}
	for _, a := range o.q.applies[:n] {
		if a.reference != nil {
			list = append(list, owner{a})
		}
	}
	return list
}

// explicit returns the side that a column names by itself, as with an alias.
func (o *owners) explicit(x *columnRef) (owner, bool) {
	if x.own {
		return owner{}, true
	}
	for _, a := range o.q.applies {
		if equalNames(a.alias, x.path[0]) && a.reference != nil {
			return owner{a}, true
		} else if equalNames(a.alias, x.path[0]) {
			return owner{}, true
		}
	}
	return owner{}, o.q.from.isCalled(x.path[0]) || strings.HasPrefix(x.path[0], "$") ||
		slices.ContainsFunc(o.q.joins, func(j *join) bool { return j.item.isCalled(x.path[0]) })
}

// references returns the sides that the columns of an expression name by themselves.
func (o *owners) references(x expr) (list []owner) {
	walk(x, func(x expr) {
		if r, ok := x.(*columnRef); ok {
			if s, ok := o.explicit(r); ok {
				list = append(list, s)
			}
		}
	})
	return list
}

// candidates returns the sides that a column may belong to, by rules 1 to 3.
func (o *owners) candidates(x *columnRef, among []owner) []owner {
	if s, ok := o.explicit(x); ok {
		return []owner{s}
	}
	name := x.path[0]
	var open []owner
	for _, s := range among {
		switch has, known := o.selects(s, name); {
		case has:
			return []owner{s}
		case !known:
			open = append(open, s)
		}
	}
	if len(open) == 0 {
		return among[:min(1, len(among))] // for the error that the step has no such column
	}
	for _, s := range open {
		alias := o.q.from.alias
		if s.apply != nil {
			alias = s.apply.alias
		} else if alias == "" {
			alias = o.q.from.name
		}
		topic, _ := boundTo(o.u.o.Inputs, o.q.from.name)
		ofStream := equalNames(name, o.u.o.PartitionKey) || builtinOf(name, o.u.o.holdsMessages(topic)) != noBuiltin
		if s.apply == nil && ofStream || o.columns[strings.ToLower(alias)][strings.ToLower(name)] {
			return []owner{s}
		}
	}
	return open
}

// selects reports whether a side is a step with a column, and whether all its columns are known.
func (o *owners) selects(s owner, name string) (has, known bool) {
	var queries []*selectStmt
	if s.apply != nil {
		queries = s.apply.reference.steps
	} else if st := o.u.stepOf(o.q); st != nil {
		queries = st.queries
	} else if o.q.input != nil {
		queries = []*selectStmt{o.q.input}
	}
	known = queries != nil
	for _, q := range queries {
		for _, item := range q.items {
			has, known = has || equalNames(item.alias, name), known && !item.star
		}
	}
	return has, known
}

// column returns the value of a column among some sides.
func (o *owners) column(x *columnRef, among []owner) expr {
	if _, ok := o.explicit(x); ok {
		return x
	}
	var values []expr
	for _, s := range o.candidates(x, among) {
		if s.apply == nil {
			values = append(values, x)
		} else {
			values = append(values, &columnRef{Pos: x.Pos, path: append([]string{s.apply.alias}, x.path...)})
		}
	}
	if len(values) == 0 {
		return x
	}
	return firstOfAll(values...)
}

// condition qualifies the ON condition that joins a reference to the sides before it.
func (o *owners) condition(on expr, before []owner, joined owner) expr {
	all, right := append(slices.Clone(before), joined), []owner{joined}
	among := func(x expr, sides []owner) expr {
		y, _ := rewrite(x, func(x *columnRef) (expr, error) { return o.column(x, sides), nil })
		return y
	}
	// lean is negative if the columns of x are on the left, and positive if they are on the right.
	lean := func(x expr) (sum int, open bool) {
		walk(x, func(x expr) {
			if r, ok := x.(*columnRef); ok {
				switch list := o.candidates(r, all); {
				case !slices.Contains(list, joined):
					sum--
				case len(list) == 1:
					sum++
				default:
					open = true
				}
			}
		})
		return sum, open && sum == 0
	}
	// opposite returns the sides of y and of x, if the side of x decides that of y.
	opposite := func(x, y expr) (ofX, ofY []owner) {
		known, _ := lean(x)
		_, open := lean(y)
		twin := sameName(x, y) && len(o.references(y)) == 0 // nobody compares a column with itself
		switch {
		case known > 0 && (open || twin):
			return right, before
		case known < 0 && open || twin:
			return before, right
		}
		return nil, nil
	}
	y, _ := rewriteWhole(on, func(x expr) (expr, bool) {
		eq, ok := x.(*binaryExpr)
		if !ok || eq.op != "=" {
			return nil, false
		}
		ofX, ofY := opposite(eq.x, eq.y)
		if ofX == nil {
			ofY, ofX = opposite(eq.y, eq.x)
		}
		if ofX == nil {
			return nil, false
		}
		return &binaryExpr{eq.Pos, "=", among(eq.x, ofX), among(eq.y, ofY)}, true
	}, func(x *columnRef) (expr, error) { return o.column(x, all), nil })
	return y
}

// sameName reports whether two expressions are columns of one name, as in ON s.id = id.
func sameName(x, y expr) bool {
	a, b := columnPath(x), columnPath(y)
	return len(a) > 0 && len(b) > 0 && equalNames(a[len(a)-1], b[len(b)-1])
}
