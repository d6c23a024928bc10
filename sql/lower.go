package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// lower moves the first construct of a query that needs an operator into a node of its own. It
// returns the rest of the query, which reads that node and is expanded again, or nil if the query
// has no such construct. st is the step that the query reads, or nil.
func (u *compilation) lower(q *syntax.Select, st *step) (*syntax.Select, error) {
	// In the order in which a SELECT is evaluated.
	for _, lower := range [...]func(*syntax.Select, *step) (*syntax.Select, error){
		u.lowerActor,
		u.lowerAnalytic,
		u.lowerKeyedWindow,
		u.lowerWindowOverActor,
		u.lowerRowsOfStep,
	} {
		if rest, err := lower(q, st); rest != nil || err != nil {
			return rest, err
		}
	}
	return nil, nil
}

// lowerRowsOfStep handles the windows and APPLYs that cannot read the rows of a step directly: the
// step has windows over a UNION, or * must be spelled out.
func (u *compilation) lowerRowsOfStep(q *syntax.Select, st *step) (*syntax.Select, error) {
	if st == nil || len(q.Joins) > 0 || len(q.Group)+len(q.Applies) == 0 {
		return nil, nil
	}
	star := len(q.Group) == 0 && slices.ContainsFunc(q.Items, func(i syntax.SelectItem) bool { return i.Star && i.Expr == nil && !membersOfColumn(q, i) })
	if !slices.ContainsFunc(st.queries, func(s *syntax.Select) bool { return s.Parts > 0 || star && (len(s.Group) > 0 || s.Input != nil) }) {
		return nil, nil
	}
	q, err := u.resolve(q)
	if err != nil {
		return nil, err
	}
	// The APPLYs come after the operator, or the carrier would have the same problem.
	plain := *q
	plain.Applies = nil
	c := u.carrier(&plain, "")
	ofApply := func(x syntax.Expr) (syntax.Expr, bool) {
		r, ok := x.(*syntax.ColumnRef)
		return x, ok && r.Apply > 0
	}
	rest := c.liftQuery(&plain, ofApply)
	for _, a := range q.Applies {
		lifted := *a
		lifted.Arg = c.lift(a.Arg, ofApply)
		rest.Applies = append(rest.Applies, &lifted)
	}
	node, err := u.operate(q.Pos, anyKey, []*carrier{c}, nil, func(*compiler) Operator { return Gather{} })
	return readingFrom(rest, node), err
}

// anyKey as the number of an operator's keys says that its rows may be on any partition.
const anyKey = -1

// operate makes the node of an operator. Its rows have the columns of all sides in their order, and
// then the added columns, whose names come from carrier.name. Call operate after all lifting.
func (u *compilation) operate(at syntax.Pos, keys int, sides []*carrier, added []string, plan func(*compiler) Operator) (*syntax.Select, error) {
	node := &syntax.Select{Pos: at, From: sides[0].query.From, Resolved: true, Operation: &syntax.Operation{Keys: keys}}
	u.planners[node.Operation] = plan
	var names []string
	for _, side := range sides {
		if len(side.query.Items) == 0 { // as for COUNT(*), but a SELECT needs a column
			side.key(&syntax.Literal{Pos: at, Value: windows.BigintOf(1)})
		}
		parts, err := u.expand(side.query)
		if err != nil {
			return nil, err
		}
		node.Operation.Sides = append(node.Operation.Sides, parts)
		names = append(names, side.columns()...)
	}
	for _, name := range append(names, added...) {
		node.Items = append(node.Items, syntax.SelectItem{Pos: at, Alias: name, Expr: rowColumn(at, name)})
	}
	return node, u.spend(at, len(node.Items))
}

// readingFrom makes a lifted query read the rows of an operator's node.
func readingFrom(s *syntax.Select, node *syntax.Select) *syntax.Select {
	s.Input, s.Joins, s.Resolved = node, nil, true
	return s
}

// gather makes a resolved query read its rows through [Gather]. Rows with equal keys come
// together on one partition; WHERE is applied before they are shuffled. The labels become the next columns.
func (u *compilation) gather(q *syntax.Select, keys []syntax.Expr, labels ...syntax.Expr) (*syntax.Select, error) {
	c := u.carrier(q, "")
	for _, k := range slices.Concat(keys, labels) {
		c.key(k)
	}
	filtered := *q
	c.query.Where, filtered.Where = q.Where, nil
	rest := c.liftQuery(&filtered, func(x syntax.Expr) (syntax.Expr, bool) {
		if _, isKey := c.byText[c.identity(x)]; isKey && !syntax.IsLeaf(x) {
			return c.carried(x), true
		}
		return nil, false
	})
	node, err := u.operate(q.Pos, len(keys), []*carrier{c}, nil, func(*compiler) Operator { return Gather{} })
	return readingFrom(rest, node), err
}

// operation compiles the node of an operator.
func (c *compiler) operation(s *syntax.Select) {
	q := c.q

	defer func(was bool) { c.carrying = was }(c.carrying)
	c.carrying = true

	for side, parts := range s.Operation.Sides {
		for part, in := range c.compileParts(parts, c.checking) {
			c.meaning[in.meaning] = true
			if in.Part() == 0 { // the first part of a union has the rows of all
				q.Inputs = append(q.Inputs, Input{in, side})
				if part > 0 && c.seedsByBranch() {
					in.Branch, c.meaning["rows have branches"] = part, true
				}
			}
		}
	}
	for i, item := range s.Items {
		x := c.expression(item.Expr, varying(func(e *Env) windows.Value { return e.row[i] }))
		q.outputs, q.Columns = append(q.outputs, output{name: item.Alias, expr: x}), append(q.Columns, item.Alias)
	}
	q.Operator, q.KeyColumns = Gather{}, s.Operation.Keys
	if c.tooComplex != nil {
		q.Inputs = nil
		return
	}
	q.Source, q.FromDevices = q.Inputs[0].Query.Source, q.Inputs[0].Query.FromDevices
	q.inheritKinds()
	q.Exchange = !q.inPlace(c.o.SinglePartition)
	q.Input = q // for the expressions of the operator, which see its own columns
	q.Operator = c.planners[s.Operation](c)
	q.Input = nil
}

// inheritKinds gives the columns of an operator the types that all inputs of their side agree on.
func (q *Query) inheritKinds() {
	first := 0 // column of the side
	for i, in := range q.Inputs {
		again := i > 0 && q.Inputs[i-1].Side == in.Side
		if i > 0 && !again {
			first += len(q.Inputs[i-1].Query.outputs)
		}
		for at, from := range in.Query.outputs {
			if out := &q.outputs[first+at]; !again {
				out.kind = from.kind
			} else if out.kind != from.kind {
				out.kind = anyKind
			}
		}
	}
}
