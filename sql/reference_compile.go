package sql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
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
	columns int     // uses of the table's columns
	shapes  []*Expr // arguments of geospatial functions that depend on the row alone
}

// tableStep is one query of a step over reference data. Its first APPLY reads a table.
type tableStep struct {
	query  *Query
	record *Expr
}

// joinTable compiles a join with reference data. The compiler must know the join's own APPLY.
func (c *compiler) joinTable(s *syntax.Select, a *syntax.ApplyClause) apply {
	j := &tableJoin{name: a.Reference.Name, number: a.Number}
	c.tableJoins = append(c.tableJoins, j)
	c.tableSteps(j, a.Reference.Steps)
	if a.Arg == nil { // all rows, for a step
		return apply{pos: a.Pos, arg: c.compileExpr(&syntax.Literal{Pos: a.Pos}), table: j}
	}
	var rest, filter syntax.Expr
	for _, x := range conjuncts(nil, a.Arg, map[syntax.Expr]bool{}) {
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
	if s.Where != nil {
		for _, x := range conjuncts(nil, s.Where, map[syntax.Expr]bool{}) {
			if u := usesOf(x, a.Number); !u.row && !u.applies && !u.impure {
				filter = and(filter, x)
			}
		}
	}
	if filter != nil {
		j.filter = c.compileCondition(filter)
	}
	return apply{pos: a.Pos, arg: c.expression(a.Arg, code{}), outer: a.Outer, table: j}
}

// tableSteps compiles the queries of a step over reference data.
//
// Unlike other queries, these leave limits.row at zero, so the length of WHERE and SELECT does not
// count toward maxStepWork. If it counted, a step of a stored pipeline could exceed the limit, and
// a replay would refuse records that the first run had joined.
func (c *compiler) tableSteps(j *tableJoin, steps []*syntax.Select) {
	var plan strings.Builder
	for _, s := range steps {
		if c.spend(s.Pos, len(s.Items)) != nil {
			return
		}
		syntax.VisitQuery(s, func(x syntax.Expr) bool {
			_, ofStep := c.stepColumns[x]
			if f, ok := x.(*syntax.Call); ok && !isPure(f) {
				c.faults.add(syntax.ErrorAt(f.Pos, "", "%s cannot be used in a step that reads only reference data; move the call to the query that joins the step", syntax.Clip(f.Name)))
			}
			if ofStep && c.tableColumns[x] {
				return false
			}
			c.tableColumns[x] = true
			return true
		})
		sub := c.newCompiler(s, c.checking)
		sub.applied(s)
		if s.Where != nil {
			sub.q.Where = sub.compileCondition(s.Where)
		}
		record := sub.compileExpr(&syntax.RecordExpr{Pos: s.Pos, Items: s.Items})
		c.faults.join(sub.faults)
		j.steps = append(j.steps, tableStep{sub.q, record})
		for i, a := range sub.q.applies {
			a.describe(i, func(parts ...any) { writeParts(&plan, parts...) })
			if a.table != nil {
				j.reads = append(j.reads, a.table.references()...)
			}
			if a.table != nil && a.table.timeKeys {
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
func (j *tableJoin) sides(x, y syntax.Expr) (ofRecord, ofRow syntax.Expr) {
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

func operandsOfEquality(x syntax.Expr) (a, b syntax.Expr) {
	if eq, ok := x.(*syntax.BinaryExpr); ok && eq.Op == "=" {
		return eq.X, eq.Y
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

func usesOf(x syntax.Expr, apply int) (u uses) {
	walk(x, func(x syntax.Expr) {
		switch x := x.(type) {
		case *syntax.ColumnRef:
			u.row, u.record = u.row || x.Apply == apply, u.record || x.Apply == 0
			u.applies = u.applies || x.Apply != apply && x.Apply != 0
		case *syntax.RecordExpr:
			u.record = u.record || slices.ContainsFunc(x.Items, func(i syntax.SelectItem) bool { return i.Expr == nil })
		case *syntax.Call:
			u.impure = u.impure || !isPure(x)
		case *syntax.Literal:
		default:
			u.impure = u.impure || syntax.IsLeaf(x)
		}
	})
	return u
}

// isPure reports whether the result of a call depends on its arguments alone.
func isPure(f *syntax.Call) bool {
	name := functionName(f.Name)
	return f.Over == nil && (f.Name == syntax.AtTimeZone || functionOf(name) != nil || slices.Contains(specialFunctions, name) || isUnknown(f) && !strings.Contains(name, "."))
}

// refuseTableAsStream reports a query that reads reference data in place of a stream.
func (c *compiler) refuseTableAsStream(s *syntax.Select) {
	if name := s.From.Reference; name != "" && !c.checking {
		c.faults.add(syntax.ErrorAt(s.From.Pos, "FROM stream JOIN "+syntax.QuoteName(syntax.Clip(name))+" ON …",
			"%s is reference data, which can only be on the right side of a JOIN, without windows or analytic functions of its own", syntax.Clip(name)))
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
	return fmt.Sprintf("%s join with %s on %s; %s", kind, syntax.QuoteName(j.name), a.arg, method)
}
