package sql

import (
	"fmt"
	"slices"
	"strings"
)

// tableJoin is the plan of a join with reference data. ON is divided into the equalities that an
// index answers, and the rest, which is evaluated for each row that the index gives.
type tableJoin struct {
	name   string
	number int // of its APPLY

	// Of a step over reference data: its queries, the references that they read, and their plan.
	steps []tableStep
	reads []string
	plan  string

	// probes are evaluated on the record, and must equal keys, which are evaluated on a row.
	probes, keys []*Expr
	timeKeys     bool // some of them are compared as times
	// Without keys, the bounding box of near must meet that of the row's shape. nil: every row is tried.
	near, shape *Expr
	rest        *Expr // nil: the index is the whole condition
	rowWork     int   // of trying a row
	// filter has the conditions of WHERE that need no APPLY. The WHERE of a step ends up there,
	// although it comes before the join, so ON must not fail for the records that it drops.
	filter  *Expr
	columns int        // uses of the table's columns
	shapes  []*Expr    // arguments of geospatial functions that depend on the row alone
	forms   shapeForms // that those functions read
}

// tableStep is one query of a step over reference data. Its first APPLY reads a table.
type tableStep struct {
	query  *Query
	record *Expr
}

// joinTable compiles a join with reference data. The compiler must know the join's own APPLY.
func (c *compiler) joinTable(s *selectStmt, a *applyClause) apply {
	j := &tableJoin{name: a.reference.name, number: a.number}
	c.tableJoins = append(c.tableJoins, j)
	c.tableSteps(j, a.reference.steps)
	if a.arg == nil { // all rows, for a step
		return apply{pos: a.pos, arg: c.compileExpr(&literal{Pos: a.pos}), table: j}
	}
	var rest, filter expr
	for _, x := range conjuncts(nil, a.arg, map[expr]bool{}) {
		if probe, key := j.sides(operandsOfEquality(x)); key != nil {
			c.addTableKey(j, probe, key)
			continue
		}
		if near, shape := j.sides(operandsOfRelation(x)); shape != nil && j.near == nil {
			j.near, j.shape = c.compileExpr(near), c.compileExpr(shape)
		}
		rest = and(rest, x)
	}
	before := c.work
	if rest != nil {
		j.rest = c.compileCondition(rest)
	}
	j.rowWork = (c.work - before + 1) * nodeWork
	if s.where != nil {
		for _, x := range conjuncts(nil, s.where, map[expr]bool{}) {
			if u := usesOf(x, a.number); !u.row && !u.applies && !u.impure {
				filter = and(filter, x)
			}
		}
	}
	if filter != nil {
		j.filter = c.compileCondition(filter)
	}
	return apply{pos: a.pos, arg: c.expression(a.arg, code{}), outer: a.outer, table: j}
}

// tableSteps compiles the queries of a step over reference data.
//
// Unlike other queries, these leave limits.row at zero, so the length of WHERE and SELECT does not
// count toward maxStepWork. Counting it needs a new version of windows.Rules: a step of a stored
// pipeline could exceed the limit, and a replay would refuse records that the first run had joined.
func (c *compiler) tableSteps(j *tableJoin, steps []*selectStmt) {
	var plan strings.Builder
	for _, s := range steps {
		if c.spend(s.pos, len(s.items)) != nil {
			return
		}
		visitQuery(s, func(x expr) bool {
			_, ofStep := c.stepColumns[x]
			if f, ok := x.(*call); ok && !isPure(f) {
				c.faults.add(errorAt(f.Pos, "", "%s cannot be used in a step that reads only reference data; move the call to the query that joins the step", clip(f.name)))
			}
			if ofStep && c.tableColumns[x] {
				return false
			}
			c.tableColumns[x] = true
			return true
		})
		sub := c.newCompiler(s, c.checking)
		sub.applied(s)
		if s.where != nil {
			sub.q.Where = sub.compileCondition(s.where)
		}
		record := sub.compileExpr(&recordExpr{s.pos, s.items})
		c.faults.join(sub.faults)
		j.steps = append(j.steps, tableStep{sub.q, record})
		for i, a := range sub.q.applies {
			a.describe(i, func(parts ...any) { writeParts(&plan, parts...) })
			if a.table != nil {
				j.reads = append(j.reads, a.table.references()...)
			}
			if a.table != nil && a.table.timeKeys { // a run under older rules must not share the step's rows
				writeParts(&plan, "keys as times")
			}
		}
		writeParts(&plan, "where ", sub.q.Where, " select ", record)
	}
	if steps != nil {
		slices.Sort(j.reads)
		j.reads, j.plan = slices.Compact(j.reads), hashOf(plan.String())
	}
}

// writeParts writes a line of a plan that is only compared, with both spellings of each expression.
func writeParts(to *strings.Builder, parts ...any) {
	for _, part := range parts {
		if x, ok := part.(*Expr); !ok {
			fmt.Fprint(to, part)
		} else if x != nil {
			fmt.Fprintf(to, "%q%q", x.plan, x.folded)
		}
	}
	to.WriteByte('\n')
}

// references returns the names of the reference data that the join reads, in lower case.
func (j *tableJoin) references() []string {
	if j.steps == nil {
		return []string{strings.ToLower(j.name)}
	}
	return j.reads
}

// sides sorts two operands into the one over the record and the one over the row. It returns nil
// if they are not one of each.
func (j *tableJoin) sides(x, y expr) (ofRecord, ofRow expr) {
	if x == nil {
		return nil, nil
	}
	a, b := usesOf(x, j.number), usesOf(y, j.number)
	if a.rowAlone() {
		x, y, a, b = y, x, b, a
	}
	if b.rowAlone() && !a.row && (a.record || a.applies || a.impure) {
		return x, y
	}
	return nil, nil
}

func operandsOfEquality(x expr) (a, b expr) {
	if eq, ok := x.(*binaryExpr); ok && eq.op == "=" {
		return eq.x, eq.y
	}
	return nil, nil
}

// uses says what an expression depends on.
type uses struct {
	row     bool // of one APPLY
	applies bool // other APPLYs
	record  bool
	impure  bool // anything else, such as the time
}

func (u uses) rowAlone() bool { return u == uses{row: true} }

func usesOf(x expr, apply int) (u uses) {
	walk(x, func(x expr) {
		switch x := x.(type) {
		case *columnRef:
			u.row, u.record = u.row || x.apply == apply, u.record || x.apply == 0
			u.applies = u.applies || x.apply != apply && x.apply != 0
		case *recordExpr:
			u.record = u.record || slices.ContainsFunc(x.items, func(i selectItem) bool { return i.expr == nil })
		case *call:
			u.impure = u.impure || !isPure(x)
		case *literal:
		default:
			u.impure = u.impure || isLeaf(x)
		}
	})
	return u
}

// isPure reports whether the result of a call depends on its arguments alone.
func isPure(f *call) bool {
	name := functionName(f.name)
	return f.over == nil && (f.name == atTimeZone || functionOf(name) != nil || slices.Contains(specialFunctions, name) || isUnknown(f) && !strings.Contains(name, "."))
}

// refuseTableAsStream reports a query that reads reference data in place of a stream.
func (c *compiler) refuseTableAsStream(s *selectStmt) {
	if name := s.from.reference; name != "" && !c.checking {
		c.faults.add(errorAt(s.from.pos, "FROM stream JOIN "+quoteName(clip(name))+" ON …",
			"%s is reference data, which can only be on the right side of a JOIN, without windows or analytic functions of its own", clip(name)))
	}
}

// JoinedReferences returns the names of the reference data that queries read, in lower case.
func JoinedReferences(queries []*Query) (names []string) {
	for _, q := range queries {
		for _, n := range q.Nodes() {
			for _, a := range n.applies {
				if a.table != nil {
					names = append(names, a.table.references()...)
				}
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// referenceText describes how a join looks up reference data.
func (a *apply) referenceText() string {
	j := a.table
	kind, method := "inner", "every row is tried for each record, because ON has no equality between the two sides"
	if a.outer {
		kind = "left"
	}
	if len(j.keys) > 0 {
		method = "index on " + joinExprs(j.keys)
	} else if j.near != nil {
		method = "spatial index on " + j.shape.text
	}
	return fmt.Sprintf("%s join with %s on %s; %s", kind, quoteName(j.name), a.arg, method)
}
