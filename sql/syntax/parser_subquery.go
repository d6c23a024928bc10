package syntax

import (
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// The names of the calls that stand for subqueries, and for a row of values such as (a, b).
const (
	ScalarSubquery = "(SELECT …)"
	ExistsSubquery = "EXISTS (…)"
	ArraySubquery  = "ARRAY (…)"
	inSubquery     = "IN (…)"
	RowOfValues    = "(…, …)"
)

const SeriesFunction = "generate_series"

// within makes the parser note what it finds for a SELECT, until the returned function is called.
func (p *parser) within(q *Select) (leave func()) {
	outer := p.current
	p.current = &q.FiniteClauses
	return func() { p.current = outer }
}

// isSubquery reports whether a query in brackets follows. In ((SELECT …) + 1), the outer bracket is not the query's.
func (p *parser) isSubquery() bool {
	return p.isSymbol("(") && !p.ahead(1).Is("(") && p.startsQuery()
}

// subquery reads a query in brackets that is part of an expression.
func (p *parser) subquery(at Pos, kind string, operands ...Expr) (Expr, error) {
	if !p.finite {
		return nil, ErrorOf(errkind.NotSupported, p.ahead(1).Pos, "",
			"subqueries in expressions are not supported in a pipeline; join reference data or a WITH step, "+OrPast)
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
		q.Planned = q.Planned || q.IsOrdered()
	}
	x := &Call{Pos: at, Name: kind, Args: operands, Sub: list}
	p.current.Planned, p.current.Subqueries = true, append(p.current.Subqueries, x)
	if item := list[0].Items[0]; kind == ScalarSubquery && !item.Star {
		if p.labels[x] = item.Alias; item.Alias == "" {
			p.labels[x] = p.labelOf(item.Expr)
		}
	}
	return x, p.needSymbol(")")
}

// inSubquery reads the query after IN.
func (p *parser) inSubquery(at Pos, x Expr, not bool) (Expr, error) {
	operands := []Expr{x}
	if row, ok := x.(*Call); ok && row.Name == RowOfValues {
		if operands = row.Args; not {
			return nil, ErrorAt(at, "", "NOT IN takes only one column; write NOT EXISTS (SELECT … WHERE a = x AND b = y)")
		}
	}
	in, err := p.subquery(at, inSubquery, operands...)
	return negatedIf(not, in), err
}

func negatedIf(not bool, x Expr) Expr {
	if not && x != nil {
		return &UnaryExpr{x.Position(), "NOT", x}
	}
	return x
}

// rowOf reads the rest of a row of values such as (a, b).
func (p *parser) rowOf(first Expr) (Expr, error) {
	p.at++
	rest, err := p.exprs()
	p.current.Planned = true
	return &Call{Pos: first.Position(), Name: RowOfValues, Args: append([]Expr{first}, rest...)}, err
}

// tableFunction reads a call that stands after FROM or JOIN.
func (p *parser) tableFunction(item *SourceItem) error {
	t := p.take()
	if p.postgres && strings.HasPrefix(t.Upper(), "PG_") && p.ahead(1).Is(")") { // the catalog has these as tables
		item.Name = t.Text
		p.at += 2
		return nil
	}
	if !p.postgres && !EqualNames(t.Text, SeriesFunction) {
		return ErrorAt(t.Pos, "generate_series(…), or CROSS APPLY GetArrayElements(…) for the elements of an array", "the function %s cannot be a source", Clip(t.Text))
	}
	args, err := p.inList()
	item.Function, p.current.Planned = CallOf(t.Pos, t.Text, args...), true
	item.Ordinality = p.words("WITH", "ORDINALITY")
	return err
}

// columnList reads names in brackets.
func (p *parser) columnList() (names []NameRef, err error) {
	if err := p.needSymbol("("); err != nil {
		return nil, err
	}
	for more := true; more; more = p.symbol(",") {
		if !isName(p.peek()) {
			return nil, p.noName("a column name")
		}
		names = append(names, NameRef{p.peek().Pos, p.columnName()})
	}
	return names, p.needSymbol(")")
}

// columnNames reads the new names of a source's columns.
func (p *parser) columnNames() (names []string, err error) {
	list, err := p.columnList()
	for _, n := range list {
		names = append(names, n.Name)
	}
	return names, err
}

// namedWindows reads WINDOW name AS (…), ….
func (p *parser) namedWindows(q *Select) error {
	if !p.finite || !p.is("WINDOW") || !p.endsItems() {
		return nil
	}
	p.at++
	q.windowsByName = map[string]*OverClause{}
	for more := true; more; more = p.symbol(",") {
		n, err := p.name("the name of a window")
		if err == nil {
			err = p.need("AS")
		}
		if err != nil {
			return err
		}
		o, err := p.overBrackets(n.Pos)
		if err != nil {
			return err
		}
		if o.Window == nil {
			return ErrorAt(n.Pos, "", "a named window cannot have LIMIT DURATION or WHEN; write its clauses after OVER")
		}
		if err := q.extendWindow(o); err != nil {
			return err
		}
		q.windowsByName[strings.ToLower(n.Name)] = o
	}
	return nil
}

// extendWindow gives a window the clauses of the named window that it begins with.
func (s *FiniteClauses) extendWindow(o *OverClause) error {
	name := o.Window.base
	if name.Name == "" {
		return nil
	}
	base := s.windowsByName[strings.ToLower(name.Name)]
	if base == nil {
		return ErrorAt(name.Pos, "WINDOW "+Clip(name.Name)+" AS (…) before ORDER BY", "the window %s is not defined", Clip(name.Name))
	}
	if len(o.Partition) > 0 || len(o.Order) > 0 && len(base.Order) > 0 {
		return ErrorAt(name.Pos, "", "OVER cannot replace the PARTITION BY or ORDER BY of the window %s; define another window", Clip(name.Name))
	}
	if o.Partition = base.Partition; len(o.Order) == 0 {
		o.Order, o.Window.NullsFirst = base.Order, base.Window.NullsFirst
	}
	if o.Window.Frame == nil {
		o.Window.Frame = base.Window.Frame
	}
	return nil
}

// frame reads ROWS or RANGE with its bounds.
func (p *parser) frame(w *WindowClause) (err error) {
	t := p.peek()
	switch {
	case !slices.Contains([]string{"ROWS", "RANGE", "GROUPS"}, t.Upper()):
		return nil
	case !p.finite:
		return ErrorOf(errkind.NotSupported, t.Pos, "", "%s is not supported in a pipeline; bound the history with LIMIT DURATION, "+OrPast, t.Upper())
	case p.is("GROUPS"):
		return ErrorOf(errkind.NotSupported, t.Pos, "ROWS or RANGE", "GROUPS is not supported")
	}
	w.Frame = &Frame{Range: p.is("RANGE")}
	p.at++
	between := p.word("BETWEEN")
	if w.Frame.Start, err = p.frameBound(w.Frame); err == nil && between {
		if err = p.need("AND"); err == nil {
			w.Frame.End, err = p.frameBound(w.Frame)
		}
	}
	if f := w.Frame; err == nil && (math.IsInf(f.Start, 1) || math.IsInf(f.End, -1) || f.Start > 0 && f.End <= 0 || f.Start == 0 && f.End < 0) {
		return ErrorAt(t.Pos, "", "the frame starts after its end; exchange its bounds")
	}
	return err
}

// frameBound reads one end of a frame, as a distance from the current row.
func (p *parser) frameBound(f *Frame) (distance float64, err error) {
	switch at := p.peek().Pos; {
	case p.words("CURRENT", "ROW"):
		return 0, nil
	case p.word("UNBOUNDED"):
		distance = math.Inf(1)
	case p.peek().parameter > 0 && !f.Range:
		distance = math.NaN() // without a value, the query can be described but not run
		if n, err := p.count(); err != nil {
			return 0, err
		} else if n != nil {
			distance = float64(n.N)
		}
	default:
		x, err := p.suffixed()
		if err != nil {
			return 0, err
		}
		distance = p.distanceOf(x, f)
		if distance < 0 {
			return 0, ErrorAt(at, "a number of ROWS, or a number or an interval without months for RANGE", "%s cannot be the bound of a frame", Clip(PrintExpr(x)))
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
func (p *parser) distanceOf(x Expr, f *Frame) float64 {
	switch l, isLiteral := x.(*Literal); {
	case isLiteral && l.Value.Kind() == windows.Bigint:
		return float64(l.Value.Bigint())
	case isLiteral && l.Value.Kind() == windows.Float && f.Range:
		return l.Value.Float()
	case f.Range && p.o.Interval != nil:
		if i, ok := p.o.Interval(x); ok && i.Months == 0 {
			return civil.Seconds(i.Length())
		}
	}
	return -1
}
