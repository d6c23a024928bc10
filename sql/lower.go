package sql

import (
	"slices"

	"github.com/gemello/gemello/windows"
)

// lower moves the first construct of a query that needs an operator into a node of its own. It
// returns the rest of the query, which reads that node and is expanded again, or nil if the query
// has no such construct. st is the step that the query reads, or nil.
func (u *compilation) lower(q *selectStmt, st *step) (*selectStmt, error) {
	// In the order in which a SELECT is evaluated.
	for _, lower := range [...]func(*selectStmt, *step) (*selectStmt, error){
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
func (u *compilation) lowerRowsOfStep(q *selectStmt, st *step) (*selectStmt, error) {
	if st == nil || len(q.joins) > 0 || len(q.group)+len(q.applies) == 0 {
		return nil, nil
	}
	star := len(q.group) == 0 && slices.ContainsFunc(q.items, func(i selectItem) bool { return i.star && i.expr == nil && !q.membersOfColumn(i) })
	if !slices.ContainsFunc(st.queries, func(s *selectStmt) bool { return s.parts > 0 || star && (len(s.group) > 0 || s.input != nil) }) {
		return nil, nil
	}
	q, err := u.resolve(q)
	if err != nil {
		return nil, err
	}
	u.usesNew("a window or APPLY over this kind of step")
	// The APPLYs come after the operator, or the carrier would have the same problem.
	plain := *q
	plain.applies = nil
	c := u.carrier(&plain, "")
	ofApply := func(x expr) (expr, bool) {
		r, ok := x.(*columnRef)
		return x, ok && r.apply > 0
	}
	rest := c.liftQuery(&plain, ofApply)
	for _, a := range q.applies {
		lifted := *a
		lifted.arg = c.lift(a.arg, ofApply)
		rest.applies = append(rest.applies, &lifted)
	}
	node, err := u.operate(q.pos, anyKey, []*carrier{c}, nil, func(*compiler) Operator { return Gather{} })
	return rest.reading(node), err
}

// anyKey as the number of an operator's keys says that its rows may be on any partition.
const anyKey = -1

// operation is an operator with its inputs, before they are compiled.
type operation struct {
	// keys is the number of leading columns on each side whose values bring rows together.
	keys  int
	sides [][]*selectStmt
}

// operate makes the node of an operator. Its rows have the columns of all sides in their order, and
// then the added columns, whose names come from carrier.name. Call operate after all lifting.
func (u *compilation) operate(at Pos, keys int, sides []*carrier, added []string, plan func(*compiler) Operator) (*selectStmt, error) {
	node := &selectStmt{pos: at, from: sides[0].query.from, resolved: true, operation: &operation{keys: keys}}
	u.planners[node.operation] = plan
	var names []string
	for _, side := range sides {
		if len(side.query.items) == 0 { // as for COUNT(*), but a SELECT needs a column
			side.key(&literal{at, windows.BigintOf(1)})
		}
		parts, err := u.expand(side.query)
		if err != nil {
			return nil, err
		}
		node.operation.sides = append(node.operation.sides, parts)
		names = append(names, side.columns()...)
	}
	for _, name := range append(names, added...) {
		node.items = append(node.items, selectItem{pos: at, alias: name, expr: rowColumn(at, name)})
	}
	return node, u.spend(at, len(node.items))
}

// reading makes a lifted query read the rows of an operator's node.
func (s *selectStmt) reading(node *selectStmt) *selectStmt {
	s.input, s.joins, s.resolved = node, nil, true
	return s
}

// gather makes a resolved query read its rows through [Gather]. Rows with equal keys come
// together on one partition; WHERE is applied before they are shuffled.
func (u *compilation) gather(q *selectStmt, keys []expr) (*selectStmt, error) {
	c := u.carrier(q, "")
	for _, k := range keys {
		c.key(k)
	}
	filtered := *q
	c.query.where, filtered.where = q.where, nil
	rest := c.liftQuery(&filtered, func(x expr) (expr, bool) {
		if _, isKey := c.byText[c.identity(x)]; isKey && !isLeaf(x) {
			return c.carried(x), true
		}
		return nil, false
	})
	node, err := u.operate(q.pos, len(keys), []*carrier{c}, nil, func(*compiler) Operator { return Gather{} })
	return rest.reading(node), err
}

// operation compiles the node of an operator.
func (c *compiler) operation(s *selectStmt) {
	q := c.q
	for side, parts := range s.operation.sides {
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
	for i, item := range s.items {
		x := c.expression(item.expr, varying(func(e *Env) windows.Value { return e.row[i] }))
		q.outputs, q.Columns = append(q.outputs, output{name: item.alias, expr: x}), append(q.Columns, item.alias)
	}
	q.Operator, q.KeyColumns = Gather{}, s.operation.keys
	if c.tooComplex != nil {
		q.Inputs = nil
		return
	}
	q.Source, q.FromDevices = q.Inputs[0].Query.Source, q.Inputs[0].Query.FromDevices
	q.inheritKinds()
	q.Exchange = !q.inPlace(c.o.SinglePartition)
	q.Input = q // for the expressions of the operator, which see its own columns
	q.Operator = c.planners[s.operation](c)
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
