package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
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
	q       *syntax.Select
	columns map[string]map[string]bool // that the query writes with each alias
}

// An owner of columns is the stream, if apply is nil, or a reference that is joined.
type owner struct{ apply *syntax.ApplyClause }

// qualified returns q with an alias before each column of reference data, and with the columns of
// reference data after each *.
func (u *compilation) qualified(q *syntax.Select) *syntax.Select {
	o := &owners{u: u, q: q, columns: map[string]map[string]bool{}}
	syntax.VisitQuery(q, func(x syntax.Expr) bool {
		if r, ok := x.(*syntax.ColumnRef); ok && !r.Own && len(r.Path) > 1 {
			alias := strings.ToLower(r.Path[0])
			if o.columns[alias] == nil {
				o.columns[alias] = map[string]bool{}
			}
			o.columns[alias][strings.ToLower(r.Path[1])] = true
		}
		return true
	})
	named := *q
	named.Items = o.items()
	all := o.sides(len(q.Applies))
	column := func(x *syntax.ColumnRef) (syntax.Expr, error) { return o.column(x, all), nil }
	whole := func(x syntax.Expr) (syntax.Expr, bool) {
		f, ok := x.(*syntax.Call)
		if ok && f.Over.Analytic() && !slices.ContainsFunc(o.references(f), func(s owner) bool { return s.apply != nil }) {
			return x, true // it looks at the stream before the join
		}
		if ok && syntax.IsAggregate(f) { // inside it, no name is an alias of SELECT
			y, _ := syntax.Rewrite(x, column)
			return y, !syntax.ImpliesRecord(f)
		}
		return nil, false
	}
	c, _ := syntax.RewriteClauses(&named, whole, column, func(x *syntax.ColumnRef) (syntax.Expr, error) {
		if named.Aliased(x) != nil {
			return x, nil
		}
		return column(x)
	})
	c.From = q.From // TIMESTAMP BY and PARTITION BY are about the stream
	for i, a := range q.Applies {
		if a.Reference != nil {
			c.Applies[i].Arg = o.condition(a.Arg, o.sides(i), owner{a})
		} else {
			c.Applies[i].Arg, _ = syntax.Rewrite(a.Arg, func(x *syntax.ColumnRef) (syntax.Expr, error) { return o.column(x, o.sides(i)), nil })
		}
	}
	return c
}

// items returns the items of SELECT with their names fixed and with * extended to the references.
func (o *owners) items() (items []syntax.SelectItem) {
	for i, item := range o.q.Items {
		if !item.Star && item.Alias == "" {
			item.Alias = syntax.DefaultName(item.Expr, i)
		}
		if !item.Star || item.Expr != nil || len(item.Qualifier) > 0 {
			items = append(items, item)
			continue
		}
		for _, s := range o.sides(len(o.q.Applies)) {
			if s.apply != nil {
				item.Qualifier = []string{s.apply.Alias}
			}
			items = append(items, item)
		}
	}
	return items
}

// sides returns the stream, and the references among the first n APPLYs.
func (o *owners) sides(n int) (list []owner) {
	if o.q.From.Reference == "" {
		list = append(list, owner{})
	}
	for _, a := range o.q.Applies[:n] {
		if a.Reference != nil {
			list = append(list, owner{a})
		}
	}
	return list
}

// explicit returns the side that a column names by itself, as with an alias.
func (o *owners) explicit(x *syntax.ColumnRef) (owner, bool) {
	if x.Own {
		return owner{}, true
	}
	for _, a := range o.q.Applies {
		if syntax.EqualNames(a.Alias, x.Path[0]) && a.Reference != nil {
			return owner{a}, true
		} else if syntax.EqualNames(a.Alias, x.Path[0]) {
			return owner{}, true
		}
	}
	return owner{}, o.q.From.IsCalled(x.Path[0]) || strings.HasPrefix(x.Path[0], "$") ||
		slices.ContainsFunc(o.q.Joins, func(j *syntax.Join) bool { return j.Item.IsCalled(x.Path[0]) })
}

// references returns the sides that the columns of an expression name by themselves.
func (o *owners) references(x syntax.Expr) (list []owner) {
	walk(x, func(x syntax.Expr) {
		if r, ok := x.(*syntax.ColumnRef); ok {
			if s, ok := o.explicit(r); ok {
				list = append(list, s)
			}
		}
	})
	return list
}

// candidates returns the sides that a column may belong to, by rules 1 to 3.
func (o *owners) candidates(x *syntax.ColumnRef, among []owner) []owner {
	if s, ok := o.explicit(x); ok {
		return []owner{s}
	}
	name := x.Path[0]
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
		alias := o.q.From.Alias
		if s.apply != nil {
			alias = s.apply.Alias
		} else if alias == "" {
			alias = o.q.From.Name
		}
		topic, _ := boundTo(o.u.o.Inputs, o.q.From.Name)
		ofStream := syntax.EqualNames(name, o.u.o.PartitionKey) || builtinOf(name, o.u.o.holdsMessages(topic)) != noBuiltin
		if s.apply == nil && ofStream || o.columns[strings.ToLower(alias)][strings.ToLower(name)] {
			return []owner{s}
		}
	}
	return open
}

// selects reports whether a side is a step with a column, and whether all its columns are known.
func (o *owners) selects(s owner, name string) (has, known bool) {
	var queries []*syntax.Select
	if s.apply != nil {
		queries = s.apply.Reference.Steps
	} else if st := o.u.stepOf(o.q); st != nil {
		queries = st.queries
	} else if o.q.Input != nil {
		queries = []*syntax.Select{o.q.Input}
	}
	known = queries != nil
	for _, q := range queries {
		for _, item := range q.Items {
			has, known = has || syntax.EqualNames(item.Alias, name), known && !item.Star
		}
	}
	return has, known
}

// column returns the value of a column among some sides.
func (o *owners) column(x *syntax.ColumnRef, among []owner) syntax.Expr {
	if _, ok := o.explicit(x); ok {
		return x
	}
	var values []syntax.Expr
	for _, s := range o.candidates(x, among) {
		if s.apply == nil {
			values = append(values, x)
		} else {
			values = append(values, &syntax.ColumnRef{Pos: x.Pos, Path: append([]string{s.apply.Alias}, x.Path...)})
		}
	}
	if len(values) == 0 {
		return x
	}
	return firstOfAll(values...)
}

// condition qualifies the ON condition that joins a reference to the sides before it.
func (o *owners) condition(on syntax.Expr, before []owner, joined owner) syntax.Expr {
	all, right := append(slices.Clone(before), joined), []owner{joined}
	among := func(x syntax.Expr, sides []owner) syntax.Expr {
		y, _ := syntax.Rewrite(x, func(x *syntax.ColumnRef) (syntax.Expr, error) { return o.column(x, sides), nil })
		return y
	}
	// lean is negative if the columns of x are on the left, and positive if they are on the right.
	lean := func(x syntax.Expr) (sum int, open bool) {
		walk(x, func(x syntax.Expr) {
			if r, ok := x.(*syntax.ColumnRef); ok {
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
	opposite := func(x, y syntax.Expr) (ofX, ofY []owner) {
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
	y, _ := syntax.RewriteWhole(on, func(x syntax.Expr) (syntax.Expr, bool) {
		eq, ok := x.(*syntax.BinaryExpr)
		if !ok || eq.Op != "=" {
			return nil, false
		}
		ofX, ofY := opposite(eq.X, eq.Y)
		if ofX == nil {
			ofY, ofX = opposite(eq.Y, eq.X)
		}
		if ofX == nil {
			return nil, false
		}
		return &syntax.BinaryExpr{Pos: eq.Pos, Op: "=", X: among(eq.X, ofX), Y: among(eq.Y, ofY)}, true
	}, func(x *syntax.ColumnRef) (syntax.Expr, error) { return o.column(x, all), nil })
	return y
}

// sameName reports whether two expressions are columns of one name, as in ON s.id = id.
func sameName(x, y syntax.Expr) bool {
	a, b := syntax.ColumnPath(x), syntax.ColumnPath(y)
	return len(a) > 0 && len(b) > 0 && syntax.EqualNames(a[len(a)-1], b[len(b)-1])
}
