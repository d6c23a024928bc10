package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// joinsStreams reports whether a query joins two streams. It also refuses the kinds of JOIN that
// neither streams nor reference data support.
func (u *compilation) joinsStreams(q *syntax.Select) (streams bool) {
	for _, j := range q.Joins {
		switch j.Kind {
		case "RIGHT":
			u.faults.add(syntax.ErrorOf(errkind.NotSupported, j.Pos, "", "RIGHT JOIN is not supported; exchange the two sources and write LEFT JOIN"))
		case "FULL":
			u.faults.add(syntax.ErrorOf(errkind.NotSupported, j.Pos, "",
				"FULL JOIN is not supported; write a LEFT JOIN, and add the unmatched rows of the other source with UNION and a second LEFT JOIN in the opposite direction"))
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
func (u *compilation) lowerJoins(typed *syntax.Select) ([]*syntax.Select, error) {
	q, err := u.namedSources(typed)
	if err != nil {
		return nil, err
	}
	if _, err := u.prepare(q, u.find(q.From.Name)); err != nil {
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
			return nil, u.giveUp(syntax.ErrorAt(source.pos, "",
				"the query has more than %d joins once its steps are expanded; split it into pipelines that read each other's output", maxJoins))
		}
	}
	return u.expand(q)
}

// maxJoins bounds the joins that the rows of a query depend on. A step that is joined with itself is
// computed twice, so their number can double with each step.
const maxJoins = 32

// joinsLeft subtracts the joins below a query from an allowance, and stops once that is negative.
func joinsLeft(q *syntax.Select, allowance int) int {
	for q.Input != nil {
		q = q.Input
	}
	if q.Operation == nil {
		return allowance
	}
	allowance -= len(q.Operation.Sides) - 1
	for _, part := range slices.Concat(q.Operation.Sides...) {
		if allowance >= 0 {
			allowance = joinsLeft(part, allowance)
		}
	}
	return allowance
}

// namedSources returns a copy of a query in which each subquery has become a step.
func (u *compilation) namedSources(q *syntax.Select) (_ *syntax.Select, err error) {
	c := *q
	if c.From, err = u.named(q.From); err != nil {
		return nil, err
	}
	c.Joins = nil
	for _, typed := range q.Joins {
		j := *typed
		if !u.isReference(typed) {
			if j.Item, err = u.named(j.Item); err != nil {
				return nil, err
			}
		}
		c.Joins = append(c.Joins, &j)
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
	condition syntax.Expr
	keyPos    []syntax.Pos
}

// lower returns a query that reads the rows of the first stream join of q.
func (l *joinLowering) lower(q *syntax.Select) (*syntax.Select, error) {
	at := slices.IndexFunc(q.Joins, func(j *syntax.Join) bool { return j.Item.Pos == l.right.pos })
	j := q.Joins[at]
	earlier := 0
	for earlier < len(q.Applies) && q.Applies[earlier].Pos.Before(j.Pos) {
		earlier++
	}
	left := l.carrier(&syntax.Select{Pos: q.Pos, From: q.From, Input: q.Input, Applies: q.Applies[:earlier], Group: q.Group}, "")
	right := l.carrier(&syntax.Select{Pos: j.Pos, From: j.Item, Group: q.Group}, "")
	left.query.Joins, right.names = q.Joins[:at], left.names
	left.query.Resolved, right.query.Resolved = false, false
	l.carriers = [2]*carrier{left, right}
	l.plan = Join{Left: j.Left, Lo: l.right.lo, Hi: l.right.hi}

	l.splitOn(j.On)
	if q.Input != nil {
		for _, b := range l.right.bounds {
			column := l.place(0, b.time)
			l.plan.Anchors = append(l.plan.Anchors, JoinAnchor{column, b.lo, b.hi})
			l.plan.Required = append(l.plan.Required, column)
		}
	}
	rest := *q
	rest.From, rest.Applies, rest.Joins = &syntax.SourceItem{Pos: q.From.Pos, Name: q.From.Name}, q.Applies[earlier:], q.Joins[at+1:]
	rest.Where = l.splitWhere(q.Where)
	lifted := l.liftRest(&rest)
	condition := l.lift(l.condition)
	for side, c := range l.carriers {
		if len(c.query.Items) == 0 { // a SELECT needs an item
			c.add(&syntax.Literal{Pos: j.Pos, Value: windows.BigintOf(1)})
		}
		l.plan.Columns[side] = len(c.query.Items)
		l.checkTimelines(c)
	}
	node, err := l.operate(j.Pos, l.plan.Keys, l.carriers[:], nil, func(c *compiler) Operator {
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
	l.plan.TimeKeys = timeKeys(node.Operation) // the function above copies the plan later
	lifted.Input = node
	return lifted, nil
}

// splitOn sorts the conditions of ON into keys, filters of one side, and the rest.
func (l *joinLowering) splitOn(on syntax.Expr) {
	left, right := l.carriers[0], l.carriers[1]
	var required syntax.Expr
	for _, x := range conditions(on) {
		switch a, b, isKey := l.keyPair(x); {
		case isKey:
			l.addKey(x.Position(), a, b)
		case l.sides(x) == rightSide:
			right.query.Where = and(right.query.Where, x)
		case l.sides(x) == leftSide && !l.plan.Left:
			left.query.Where = and(left.query.Where, x)
		case l.sides(x) == leftSide: // a row that fails still comes out, unmatched
			required = and(required, x)
		default:
			l.condition = and(l.condition, x)
		}
	}
	l.plan.KeyNames = left.columns()
	if required != nil {
		at := required.Position()
		flag := &syntax.CaseExpr{Pos: at, Whens: []syntax.When{{Cond: required, Then: &syntax.Literal{Pos: at, Value: windows.BigintOf(1)}}}}
		l.plan.Required = append(l.plan.Required, l.place(0, flag))
	}
}

// keyPair recognizes an equality of the two sides, and returns the left operand first.
func (l *joinLowering) keyPair(x syntax.Expr) (left, right syntax.Expr, ok bool) {
	b, ok := x.(*syntax.BinaryExpr)
	if !ok || b.Op != "=" {
		return nil, nil, false
	}
	if left, right = b.X, b.Y; l.sides(left) == rightSide {
		left, right = right, left
	}
	return left, right, l.sides(left) == leftSide && l.sides(right) == rightSide
}

// splitWhere moves conditions of WHERE to where they save work, and returns the others. The right
// side of a left join cannot be filtered, because that would leave more left rows unmatched.
func (l *joinLowering) splitWhere(where syntax.Expr) (rest syntax.Expr) {
	left, right := l.carriers[0].query, l.carriers[1].query
	for _, x := range conditions(where) {
		switch sides := l.sides(x); {
		case sides == leftSide:
			left.Where = and(left.Where, x)
		case sides == rightSide && !l.plan.Left:
			right.Where = and(right.Where, x)
		case sides == leftSide|rightSide && !l.plan.Left:
			l.condition = and(l.condition, x)
		default:
			if null, ok := x.(*syntax.IsNull); ok && !null.Not && sides == rightSide {
				if _, isColumn := null.X.(*syntax.ColumnRef); isColumn {
					l.plan.Absent = append(l.plan.Absent, l.place(1, null.X))
				}
			}
			rest = and(rest, x)
		}
	}
	left.Where, right.Where = l.within(left.Where), l.within(right.Where)
	return rest
}

// sideOf returns the side that has the source of a name.
func (l *joinLowering) sideOf(name string) joinSides {
	switch source := l.source(name); {
	case source == l.right:
		return rightSide
	case source != nil && l.right.pos.Before(source.pos):
		return laterSide
	}
	return leftSide
}

// sides returns what an expression depends on.
func (l *joinLowering) sides(x syntax.Expr) (sides joinSides) {
	_, _ = syntax.RewriteWhole(x, func(x syntax.Expr) (syntax.Expr, bool) {
		side, isAtom := l.atom(x)
		if f, ok := x.(*syntax.Call); ok && !isAtom && (f.Name == "System.Timestamp" || syntax.IsAggregate(f)) {
			side = joinedRow
		}
		sides |= side
		return x, isAtom
	}, syntax.KeepColumn)
	return sides
}

// atom recognizes the expressions that only one side can evaluate, and returns that side: columns,
// metadata, the time of a source, and analytic functions, which see their source before the join.
func (l *joinLowering) atom(x syntax.Expr) (joinSides, bool) {
	if r, ok := x.(*syntax.ColumnRef); ok {
		if r.Own {
			return leftSide, true
		}
		if l.source(r.Path[0]) == nil { // an alias in HAVING
			return laterSide, true
		}
		return l.sideOf(r.Path[0]), true
	}
	f, ok := x.(*syntax.Call)
	switch {
	case ok && syntax.IsAnalytic(f):
		return l.analyticSide(f), true
	case ok && len(f.Args) > 0 && (f.Name == "System.Timestamp" || syntax.EqualNames(f.Name, "GetMetadataPropertyValue")):
		if r, ok := f.Args[0].(*syntax.ColumnRef); ok && len(r.Path) > 0 {
			return l.sideOf(r.Path[0]), true
		}
		return leftSide, true
	}
	return 0, false
}

func (l *joinLowering) analyticSide(f *syntax.Call) joinSides {
	// Under another name and without the keys of OVER, the call is no atom.
	operands := &syntax.Call{Name: "operands", Args: f.Args}
	if syntax.TakesName(f.Name) && len(f.Args) > 0 {
		operands.Args = f.Args[1:]
	}
	if f.Over != nil {
		operands.Args = slices.Concat(operands.Args, f.Over.Partition, []syntax.Expr{f.Over.When})
		for _, by := range f.Over.Order {
			operands.Args = append(operands.Args, by.X)
		}
	}
	switch sides := l.sides(operands) &^ joinedRow; sides {
	case 0:
		return leftSide
	case leftSide, rightSide:
		return sides
	case laterSide:
		if slices.ContainsFunc(l.sources, func(s *joinSource) bool { return s.stream && l.right.pos.Before(s.pos) }) {
			return sides
		}
	}
	l.faults.add(syntax.ErrorAt(f.Pos, "", "%s is evaluated before the JOIN, so its columns must all come from one of the joined streams; move the JOIN into a WITH step, and call %[1]s in the query that reads the step", syntax.Clip(f.Name)))
	return 0
}

// within rewrites an expression about one side for the carrier of that side.
func (l *joinLowering) within(x syntax.Expr) syntax.Expr {
	y, _ := syntax.RewriteWhole(x, func(x syntax.Expr) (syntax.Expr, bool) {
		f, ok := x.(*syntax.Call)
		if ok && f.Name == "System.Timestamp" {
			return &syntax.Call{Pos: f.Pos, Name: f.Name}, true
		}
		return nil, false
	}, func(x *syntax.ColumnRef) (syntax.Expr, error) {
		if !x.Own && l.stream(x) != nil {
			return &syntax.ColumnRef{Pos: x.Pos, Own: true}, nil
		}
		return x, nil
	})
	return y
}

// place adds an expression about one side to the carrier of that side, and returns its column.
func (l *joinLowering) place(side int, x syntax.Expr) int { return l.naming(side, x).add(l.within(x)) }

// naming returns the carrier of a side, ready to name the column of an expression. The time and the
// record of a source lose the source's name within the carrier, so that name goes in front.
func (l *joinLowering) naming(side int, x syntax.Expr) *carrier {
	c := l.carriers[side]
	if f, ok := x.(*syntax.Call); ok && f.Name == "System.Timestamp" {
		x = f.Args[0]
	}
	c.prefix = ""
	if r, ok := x.(*syntax.ColumnRef); ok && !r.Own && l.stream(r) != nil {
		c.prefix = syntax.Clip(r.Path[0]) + "."
	}
	return c
}

// replace is the replacer that turns the atoms of both sides into columns of the joined row.
func (l *joinLowering) replace(x syntax.Expr) (syntax.Expr, bool) {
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
	return &syntax.Literal{Pos: x.Position()}, true // it has been refused
}

func (l *joinLowering) lift(x syntax.Expr) syntax.Expr {
	y, _ := syntax.RewriteWhole(x, l.replace, syntax.KeepColumn)
	return y
}

// liftRest lifts everything that follows the join.
func (l *joinLowering) liftRest(q *syntax.Select) *syntax.Select {
	for _, g := range q.Group { // first, so that the members of a key find it
		l.lift(g.Expr)
	}
	rest, _ := syntax.RewriteClauses(q, l.replace, syntax.KeepColumn, syntax.KeepColumn)
	rest.Joins = nil
	for _, j := range q.Joins {
		later := *j
		later.On = l.lift(j.On)
		rest.Joins = append(rest.Joins, &later)
	}
	for _, source := range l.sources {
		if l.right.pos.Before(source.pos) {
			for i := range source.bounds {
				source.bounds[i].time = l.lift(source.bounds[i].time)
			}
		}
	}
	return rest
}
