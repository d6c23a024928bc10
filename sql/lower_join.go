package sql

import (
	"slices"

	"github.com/gemello/gemello/windows"
)

// joinsStreams reports whether a query joins two streams. It also refuses the kinds of JOIN that
// neither streams nor reference data support.
func (u *compilation) joinsStreams(q *selectStmt) (streams bool) {
	for _, j := range q.joins {
		switch j.kind {
		case "RIGHT":
			u.faults.add(errorAt(j.pos, "", "RIGHT JOIN is not supported; exchange the two sources and write LEFT JOIN"))
		case "FULL":
			u.faults.add(errorAt(j.pos, "", "FULL JOIN is not supported; write a LEFT JOIN, and add the unmatched rows of the other source with UNION and a second LEFT JOIN in the opposite direction"))
		}
		streams = streams || !u.isReference(j)
	}
	return streams
}

// lowerJoins lowers a query that joins streams:
//
//	SELECT c.id, r.code FROM commands c JOIN replies r
//	ON c.id = r.id AND DATEDIFF(second, c, r) BETWEEN 0 AND 30 AND r.code > c.limit WHERE c.urgent = 1
//
// becomes
//
//	left       SELECT c.id, c.limit FROM commands c WHERE c.urgent = 1
//	right      SELECT r.id, r.code FROM replies r
//	operator   one key, from 0 to 30 seconds, with the condition [r.code] > [c.limit]
//	rest       SELECT [c.id] AS id, [r.code] AS code FROM (the operator)
//
// # Steps
//
//  1. joinScope.qualify finds the source of each column, and the time bounds of each join.
//  2. joinLowering.lower splits off the first stream join. The APPLYs and reference joins before it
//     go into the left carrier. Those after it stay in the rest, as do further stream joins, for
//     which this step is repeated with the operator's rows as the left side.
//  3. The rest is expanded like any query, so it may have windows.
//
// The carriers keep the columns as the user wrote them, with their aliases. Expanding a carrier
// therefore deals with steps, unions, reference data and analytic functions.
func (u *compilation) lowerJoins(typed *selectStmt) ([]*selectStmt, error) {
	u.usesNew("JOIN")
	q, err := u.namedSources(typed)
	if err != nil {
		return nil, err
	}
	if _, err := u.prepare(q, u.find(q.from.name)); err != nil {
		return nil, err
	}
	scope := &joinScope{compilation: u}
	q = scope.qualify(q)
	for _, source := range scope.sources[1:] {
		if !source.stream {
			continue
		}
		l := &joinLowering{joinScope: scope, right: source}
		if q, err = l.lower(q); err != nil {
			return nil, err
		}
		if joinsLeft(q, maxJoins) < 0 {
			return nil, u.giveUp(errorAt(source.pos, "",
				"the query has more than %d joins once its steps are expanded; split it into pipelines that read each other's output", maxJoins))
		}
	}
	return u.expand(q)
}

// maxJoins bounds the joins that the rows of a query depend on. A step that is joined with itself is
// computed twice, so their number can double with each step.
const maxJoins = 32

// joinsLeft subtracts the joins below a query from an allowance, and stops once that is negative.
func joinsLeft(q *selectStmt, allowance int) int {
	for q.input != nil {
		q = q.input
	}
	if q.operation == nil {
		return allowance
	}
	allowance -= len(q.operation.sides) - 1
	for _, part := range slices.Concat(q.operation.sides...) {
		if allowance >= 0 {
			allowance = joinsLeft(part, allowance)
		}
	}
	return allowance
}

// namedSources returns a copy of a query in which each subquery has become a step.
func (u *compilation) namedSources(q *selectStmt) (_ *selectStmt, err error) {
	c := *q
	if c.from, err = u.named(q.from); err != nil {
		return nil, err
	}
	c.joins = nil
	for _, typed := range q.joins {
		j := *typed
		if !u.isReference(typed) {
			if j.item, err = u.named(j.item); err != nil {
				return nil, err
			}
		}
		c.joins = append(c.joins, &j)
	}
	return &c, nil
}

// joinSides is a set of the parts of a query that an expression depends on.
type joinSides uint8

const (
	leftSide  joinSides = 1 << iota // everything before the join
	rightSide                       // the joined stream
	laterSide                       // everything after the join
	joinedRow                       // the time of the joined row
)

// joinLowering lowers one join of two streams.
type joinLowering struct {
	*joinScope
	right    *joinSource
	carriers [2]*carrier
	plan     Join
	// condition is the rest of ON, before it is lifted.
	condition expr
	keyPos    []Pos
}

// lower returns a query that reads the rows of the first stream join of q.
func (l *joinLowering) lower(q *selectStmt) (*selectStmt, error) {
	at := slices.IndexFunc(q.joins, func(j *join) bool { return j.item.pos == l.right.pos })
	j := q.joins[at]
	earlier := 0
	for earlier < len(q.applies) && q.applies[earlier].pos.before(j.pos) {
		earlier++
	}
	left := l.carrier(&selectStmt{pos: q.pos, from: q.from, input: q.input, applies: q.applies[:earlier], group: q.group}, "")
	right := l.carrier(&selectStmt{pos: j.pos, from: j.item, group: q.group}, "")
	left.query.joins, right.names = q.joins[:at], left.names
	left.query.resolved, right.query.resolved = false, false
	l.carriers = [2]*carrier{left, right}
	l.plan = Join{Left: j.left, Lo: l.right.lo, Hi: l.right.hi}

	l.splitOn(j.on)
	if q.input != nil {
		for _, b := range l.right.bounds {
			column := l.place(0, b.time)
			l.plan.Anchors = append(l.plan.Anchors, JoinAnchor{column, b.lo, b.hi})
			l.plan.Required = append(l.plan.Required, column)
		}
	}
	rest := *q
	rest.from, rest.applies, rest.joins = &sourceItem{pos: q.from.pos, name: q.from.name}, q.applies[earlier:], q.joins[at+1:]
	rest.where = l.splitWhere(q.where)
	lifted := l.liftRest(&rest)
	condition := l.lift(l.condition)
	for side, c := range l.carriers {
		if len(c.query.items) == 0 { // a SELECT needs an item
			c.add(&literal{j.pos, windows.BigintOf(1)})
		}
		l.plan.Columns[side] = len(c.query.items)
		l.checkTimelines(c)
	}
	node, err := l.operate(j.pos, l.plan.Keys, l.carriers[:], nil, func(c *compiler) Operator {
		plan := l.plan
		if condition != nil {
			plan.Condition = c.compileCondition(condition)
		}
		l.checkKeyTypes(c)
		return &plan
	})
	if err != nil {
		return nil, err
	}
	l.plan.TimeKeys = l.timeKeys(node.operation) // the function above copies the plan later
	lifted.input = node
	return lifted, nil
}

// splitOn sorts the conditions of ON into keys, filters of one side, and the rest.
func (l *joinLowering) splitOn(on expr) {
	left, right := l.carriers[0], l.carriers[1]
	var required expr
	for _, x := range conditions(on) {
		switch a, b, isKey := l.keyPair(x); {
		case isKey:
			l.addKey(x.position(), a, b)
		case l.sides(x) == rightSide:
			right.query.where = and(right.query.where, x)
		case l.sides(x) == leftSide && !l.plan.Left:
			left.query.where = and(left.query.where, x)
		case l.sides(x) == leftSide: // a row that fails still comes out, unmatched
			required = and(required, x)
		default:
			l.condition = and(l.condition, x)
		}
	}
	l.plan.KeyNames = left.columns()
	if required != nil {
		at := required.position()
		flag := &caseExpr{Pos: at, whens: []when{{required, &literal{at, windows.BigintOf(1)}}}}
		l.plan.Required = append(l.plan.Required, l.place(0, flag))
	}
}

// keyPair recognizes an equality of the two sides, and returns the left operand first.
func (l *joinLowering) keyPair(x expr) (left, right expr, ok bool) {
	b, ok := x.(*binaryExpr)
	if !ok || b.op != "=" {
		return nil, nil, false
	}
	if left, right = b.x, b.y; l.sides(left) == rightSide {
		left, right = right, left
	}
	return left, right, l.sides(left) == leftSide && l.sides(right) == rightSide
}

// splitWhere moves conditions of WHERE to where they save work, and returns the others. The right
// side of a left join cannot be filtered, because that would leave more left rows unmatched.
func (l *joinLowering) splitWhere(where expr) (rest expr) {
	left, right := l.carriers[0].query, l.carriers[1].query
	for _, x := range conditions(where) {
		switch sides := l.sides(x); {
		case sides == leftSide:
			left.where = and(left.where, x)
		case sides == rightSide && !l.plan.Left:
			right.where = and(right.where, x)
		case sides == leftSide|rightSide && !l.plan.Left:
			l.condition = and(l.condition, x)
		default:
			if null, ok := x.(*isNull); ok && !null.not && sides == rightSide {
				if _, isColumn := null.x.(*columnRef); isColumn {
					l.plan.Absent = append(l.plan.Absent, l.place(1, null.x))
				}
			}
			rest = and(rest, x)
		}
	}
	left.where, right.where = l.within(left.where), l.within(right.where)
	return rest
}

// sideOf returns the side that has the source of a name.
func (l *joinLowering) sideOf(name string) joinSides {
	switch source := l.source(name); {
	case source == l.right:
		return rightSide
	case source != nil && l.right.pos.before(source.pos):
		return laterSide
	}
	return leftSide
}

// sides returns what an expression depends on.
func (l *joinLowering) sides(x expr) (sides joinSides) {
	_, _ = rewriteWhole(x, func(x expr) (expr, bool) {
		side, isAtom := l.atom(x)
		if f, ok := x.(*call); ok && !isAtom && (f.name == "System.Timestamp" || aggregates(f)) {
			side = joinedRow
		}
		sides |= side
		return x, isAtom
	}, keepColumn)
	return sides
}

// atom recognizes the expressions that only one side can evaluate, and returns that side: columns,
// metadata, the time of a source, and analytic functions, which see their source before the join.
func (l *joinLowering) atom(x expr) (joinSides, bool) {
	if r, ok := x.(*columnRef); ok {
		if r.own {
			return leftSide, true
		}
		if l.source(r.path[0]) == nil { // an alias in HAVING
			return laterSide, true
		}
		return l.sideOf(r.path[0]), true
	}
	f, ok := x.(*call)
	switch {
	case ok && isAnalytic(f):
		return l.analyticSide(f), true
	case ok && len(f.args) > 0 && (f.name == "System.Timestamp" || equalNames(f.name, "GetMetadataPropertyValue")):
		if r, ok := f.args[0].(*columnRef); ok && len(r.path) > 0 {
			return l.sideOf(r.path[0]), true
		}
		return leftSide, true
	}
	return 0, false
}

func (l *joinLowering) analyticSide(f *call) joinSides {
	// Under another name and without the keys of OVER, the call is no atom.
	operands := &call{name: "operands", args: f.args}
	if takesName(f.name) && len(f.args) > 0 {
		operands.args = f.args[1:]
	}
	if f.over != nil {
		operands.args = slices.Concat(operands.args, f.over.partition, []expr{f.over.when})
		for _, by := range f.over.order {
			operands.args = append(operands.args, by.x)
		}
	}
	switch sides := l.sides(operands) &^ joinedRow; sides {
	case 0:
		return leftSide
	case leftSide, rightSide:
		return sides
	case laterSide:
		if slices.ContainsFunc(l.sources, func(s *joinSource) bool { return s.stream && l.right.pos.before(s.pos) }) {
			return sides
		}
	}
	l.faults.add(errorAt(f.Pos, "", "%s is evaluated before the JOIN, so its columns must all come from one of the joined streams; move the JOIN into a WITH step, and call %[1]s in the query that reads the step", clip(f.name)))
	return 0
}

// within rewrites an expression about one side for the carrier of that side.
func (l *joinLowering) within(x expr) expr {
	y, _ := rewriteWhole(x, func(x expr) (expr, bool) {
		f, ok := x.(*call)
		if ok && f.name == "System.Timestamp" {
			return &call{Pos: f.Pos, name: f.name}, true
		}
		return nil, false
	}, func(x *columnRef) (expr, error) {
		if !x.own && l.stream(x) != nil {
			return &columnRef{Pos: x.Pos, own: true}, nil
		}
		return x, nil
	})
	return y
}

// place adds an expression about one side to the carrier of that side, and returns its column.
func (l *joinLowering) place(side int, x expr) int { return l.naming(side, x).add(l.within(x)) }

// naming returns the carrier of a side, ready to name the column of an expression. The time and the
// record of a source lose the source's name within the carrier, so that name goes in front.
func (l *joinLowering) naming(side int, x expr) *carrier {
	c := l.carriers[side]
	if f, ok := x.(*call); ok && f.name == "System.Timestamp" {
		x = f.args[0]
	}
	c.prefix = ""
	if r, ok := x.(*columnRef); ok && !r.own && l.stream(r) != nil {
		c.prefix = clip(r.path[0]) + "."
	}
	return c
}

// replace is the replacer that turns the atoms of both sides into columns of the joined row.
func (l *joinLowering) replace(x expr) (expr, bool) {
	side, isAtom := l.atom(x)
	switch {
	case !isAtom:
		return nil, false
	case side == leftSide:
		return l.naming(0, x).carried(l.within(x)), true
	case side == rightSide:
		return l.naming(1, x).carried(l.within(x)), true
	case side == laterSide:
		return x, true
	}
	return &literal{Pos: x.position()}, true // it has been refused
}

func (l *joinLowering) lift(x expr) expr {
	y, _ := rewriteWhole(x, l.replace, keepColumn)
	return y
}

// liftRest lifts everything that follows the join.
func (l *joinLowering) liftRest(q *selectStmt) *selectStmt {
	for _, g := range q.group { // first, so that the members of a key find it
		l.lift(g.expr)
	}
	rest, _ := rewriteClauses(q, l.replace, keepColumn, keepColumn)
	rest.joins = nil
	for _, j := range q.joins {
		later := *j
		later.on = l.lift(j.on)
		rest.joins = append(rest.joins, &later)
	}
	for _, source := range l.sources {
		if l.right.pos.before(source.pos) {
			for i := range source.bounds {
				source.bounds[i].time = l.lift(source.bounds[i].time)
			}
		}
	}
	return rest
}
