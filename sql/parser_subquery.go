package sql

import (
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
)

// The names of the calls that stand for subqueries, and for a row of values such as (a, b).
const (
	scalarSubquery = "(SELECT …)"
	existsSubquery = "EXISTS (…)"
	inSubquery     = "IN (…)"
	rowOfValues    = "(…, …)"
)

const seriesFunction = "generate_series"

// within makes the parser note what it finds for a SELECT, until the returned function is called.
func (p *parser) within(q *selectStmt) (leave func()) {
	outer := p.current
	p.current = &q.finiteClauses
	return func() { p.current = outer }
}

// isSubquery reports whether a query in brackets follows. In ((SELECT …) + 1), the outer bracket is not the query's.
func (p *parser) isSubquery() bool {
	return p.isSymbol("(") && !p.ahead(1).is("(") && p.startsQuery()
}

// subquery reads a query in brackets that is part of an expression.
func (p *parser) subquery(at Pos, kind string, operands ...expr) (expr, error) {
	if !p.finite {
		return nil, errorAt(p.ahead(1).pos, "", "subqueries in expressions are not supported in a pipeline; join reference data or a WITH step, "+orPast)
	}
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	p.at++
	list, err := p.union()
	if err != nil {
		return nil, err
	}
	for _, q := range list {
		q.planned = q.planned || q.isOrdered()
	}
	x := &call{Pos: at, name: kind, args: operands, sub: list}
	p.current.planned, p.current.subqueries = true, append(p.current.subqueries, x)
	if item := list[0].items[0]; kind == scalarSubquery && !item.star {
		if p.labels[x] = item.alias; item.alias == "" {
			p.labels[x] = p.labelOf(item.expr)
		}
	}
	return x, p.needSymbol(")")
}

// inSubquery reads the query after IN.
func (p *parser) inSubquery(at Pos, x expr, not bool) (expr, error) {
	operands := []expr{x}
	if row, ok := x.(*call); ok && row.name == rowOfValues {
		if operands = row.args; not {
			return nil, errorAt(at, "", "NOT IN takes only one column; write NOT EXISTS (SELECT … WHERE a = x AND b = y)")
		}
	}
	in, err := p.subquery(at, inSubquery, operands...)
	return negatedIf(not, in), err
}

func negatedIf(not bool, x expr) expr {
	if not && x != nil {
		return &unaryExpr{x.position(), "NOT", x}
	}
	return x
}

// rowOf reads the rest of a row of values such as (a, b).
func (p *parser) rowOf(first expr) (expr, error) {
	p.at++
	rest, err := p.exprs()
	p.current.planned = true
	return &call{Pos: first.position(), name: rowOfValues, args: append([]expr{first}, rest...)}, err
}

// tableFunction reads a call that stands after FROM or JOIN.
func (p *parser) tableFunction(item *sourceItem) error {
	t := p.take()
	if !equalNames(t.text, seriesFunction) {
		return errorAt(t.pos, "generate_series(…), or CROSS APPLY GetArrayElements(…) for the elements of an array", "the function %s cannot be a source", clip(t.text))
	}
	args, err := p.inList()
	item.series, p.current.planned = &call{Pos: t.pos, name: seriesFunction, args: args}, true
	return err
}

// columnList reads names in brackets.
func (p *parser) columnList() (names []nameRef, err error) {
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	for more := true; more; more = p.symbol(",") {
		if !isName(p.peek()) {
			return nil, p.noName("a column name")
		}
		names = append(names, nameRef{p.peek().pos, p.columnName()})
	}
	return names, p.needSymbol(")")
}

// columnNames reads the new names of a source's columns.
func (p *parser) columnNames() (names []string, err error) {
	list, err := p.columnList()
	for _, n := range list {
		names = append(names, n.name)
	}
	return names, err
}

// namedWindows reads WINDOW name AS (…), ….
func (p *parser) namedWindows(q *selectStmt) error {
	if !p.finite || !p.is("WINDOW") || !p.endsItems() {
		return nil
	}
	p.at++
	q.windowsByName = map[string]*overClause{}
	for more := true; more; more = p.symbol(",") {
		n, err := p.name("the name of a window")
		if err == nil {
			err = p.need("AS")
		}
		if err != nil {
			return err
		}
		o, err := p.overBrackets(n.pos)
		if err != nil {
			return err
		}
		if o.window == nil {
			return errorAt(n.pos, "", "a named window cannot have LIMIT DURATION or WHEN; write its clauses after OVER")
		}
		if err := q.extendWindow(o); err != nil {
			return err
		}
		q.windowsByName[strings.ToLower(n.name)] = o
	}
	return nil
}

// extendWindow gives a window the clauses of the named window that it begins with.
func (s *finiteClauses) extendWindow(o *overClause) error {
	name := o.window.base
	if name.name == "" {
		return nil
	}
	base := s.windowsByName[strings.ToLower(name.name)]
	if base == nil {
		return errorAt(name.pos, "WINDOW "+clip(name.name)+" AS (…) before ORDER BY", "the window %s is not defined", clip(name.name))
	}
	if len(o.partition) > 0 || len(o.order) > 0 && len(base.order) > 0 {
		return errorAt(name.pos, "", "OVER cannot replace the PARTITION BY or ORDER BY of the window %s; define another window", clip(name.name))
	}
	if o.partition = base.partition; len(o.order) == 0 {
		o.order, o.window.nullsFirst = base.order, base.window.nullsFirst
	}
	if o.window.frame == nil {
		o.window.frame = base.window.frame
	}
	return nil
}

// frame reads ROWS or RANGE with its bounds.
func (p *parser) frame(w *windowClause) (err error) {
	t := p.peek()
	switch {
	case !slices.Contains([]string{"ROWS", "RANGE", "GROUPS"}, t.upper()):
		return nil
	case !p.finite:
		return errorAt(t.pos, "", "%s is not supported in a pipeline; bound the history with LIMIT DURATION, "+orPast, t.upper())
	case p.is("GROUPS"):
		return errorAt(t.pos, "ROWS or RANGE", "GROUPS is not supported")
	}
	w.frame = &Frame{Range: p.is("RANGE")}
	p.at++
	between := p.word("BETWEEN")
	if w.frame.Start, err = p.frameBound(w.frame); err == nil && between {
		if err = p.need("AND"); err == nil {
			w.frame.End, err = p.frameBound(w.frame)
		}
	}
	if f := w.frame; err == nil && (math.IsInf(f.Start, 1) || math.IsInf(f.End, -1) || f.Start > 0 && f.End <= 0 || f.Start == 0 && f.End < 0) {
		return errorAt(t.pos, "", "the frame starts after its end; exchange its bounds")
	}
	return err
}

// frameBound reads one end of a frame, as a distance from the current row.
func (p *parser) frameBound(f *Frame) (distance float64, err error) {
	switch at := p.peek().pos; {
	case p.words("CURRENT", "ROW"):
		return 0, nil
	case p.word("UNBOUNDED"):
		distance = math.Inf(1)
	default:
		x, err := p.postfix()
		if err != nil {
			return 0, err
		}
		distance = p.distanceOf(x, f)
		if distance < 0 {
			return 0, errorAt(at, "a number of ROWS, or a number or an interval without months for RANGE", "%s cannot be the bound of a frame", clip(printExpr(x)))
		}
	}
	if p.word("PRECEDING") {
		return -distance, nil
	}
	if !p.word("FOLLOWING") {
		return 0, p.unexpected("PRECEDING or FOLLOWING")
	}
	return distance, nil
}

// distanceOf returns the value of a frame's bound, which is negative if the frame cannot have that bound.
func (p *parser) distanceOf(x expr, f *Frame) float64 {
	switch l, isLiteral := x.(*literal); {
	case isLiteral && l.value.Kind() == windows.Bigint:
		return float64(l.value.Bigint())
	case isLiteral && l.value.Kind() == windows.Float && f.Range:
		return l.value.Float()
	case f.Range && p.o.Interval != nil:
		if i, ok := p.o.Interval(x); ok && i.Months == 0 {
			return civil.Seconds(i.Length())
		}
	}
	return -1
}
