package syntax

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// OrPast ends the errors about what only a finite query can have.
const OrPast = "or query past records with 'gemello sql'"

// distinct reads DISTINCT, unless the word is the name of a column.
func (p *parser) distinct(q *Select) error {
	next := p.ahead(1)
	switch {
	case p.postgres && p.word("ALL"):
	case !p.is("DISTINCT"):
	case next.Upper() == "ON":
		if !p.finite {
			return ErrorOf(errkind.NotSupported, p.peek().Pos, "", "DISTINCT ON is not supported in a pipeline; use TopOne with GROUP BY and a window, "+OrPast)
		}
		p.at += 2
		err := p.needSymbol("(")
		if q.Planned = true; err == nil {
			q.DistinctOn, err = p.exprs()
		}
		if err != nil {
			return err
		}
		return p.needSymbol(")")
	case !p.finite && (isName(next) || next.Is("*")):
		return ErrorOf(errkind.NotSupported, p.peek().Pos, "", "SELECT DISTINCT is not supported in a pipeline; use GROUP BY with a window, "+OrPast)
	case p.postgres, p.finite && (isName(next) || next.Is("*") || next.Is("(") || next.Kind == TokenString || next.Kind == TokenNumber || next.Upper() == "CASE"):
		p.at++
		q.Distinct = true
		if q.Top == nil {
			return p.top(q)
		}
	}
	return nil
}

// refuseSubscript returns an error for the [0] of a[0] and the ['b'] of a['b'] in a finite query. Either
// would be read as an alias, and the column would silently have the whole array or record.
func (p *parser) refuseSubscript() error {
	switch t := p.peek(); {
	case !p.finite || t.Kind != TokenBracket || t.Text == "":
	case strings.Trim(t.Text, "0123456789") == "":
		return ErrorAt(t.Pos, "", "square brackets cannot select an element; write GetArrayElement(array, %s), or put AS before an alias", Clip(t.Text))
	case t.Text[0] == '\'' || t.Text[0] == '"':
		return ErrorAt(t.Pos, "", "square brackets need a dot to select a member; write record.[name] without quotes, or put AS before an alias")
	}
	return nil
}

// isLimit reports whether LIMIT n follows. Without the number, the word is a name.
func (p *parser) isLimit() bool { return p.is("LIMIT") && p.ahead(1).Kind == TokenNumber }

// ordering reads ORDER BY and LIMIT.
func (p *parser) ordering(q *Select) error {
	o := &q.Ordering
	switch o.Pos = p.peek().Pos; {
	case p.finite:
	case p.is("ORDER"):
		return ErrorOf(errkind.NotSupported, o.Pos, "",
			"ORDER BY is not supported in a pipeline, because a stream has no end to sort; rank the records of a window with CollectTop(n) OVER (ORDER BY …), "+OrPast)
	case p.isLimit():
		return ErrorOf(errkind.NotSupported, o.Pos, "", "LIMIT is not supported in a pipeline, because a stream has no end; remove LIMIT, "+OrPast)
	}
	if p.word("ORDER") {
		if err := p.need("BY"); err != nil {
			return err
		}
		for more := true; more; more = p.symbol(",") {
			k, err := p.orderKey()
			if err != nil {
				return err
			}
			o.Keys = append(o.Keys, k)
		}
	}
	for p.finite && p.endsItems() {
		var err error
		switch at := p.peek().Pos; {
		case o.Offset == nil && p.word("OFFSET"):
			o.Offset, err = p.count()
			_ = p.word("ROW") || p.word("ROWS")
		case !p.is("LIMIT") && !p.is("FETCH") || o.Limit != nil:
			return nil
		case q.Top != nil:
			return ErrorAt(at, "", "the query has both TOP and LIMIT; remove one of them")
		case p.word("LIMIT"):
			if o.Limit, err = p.count(); err == nil && p.isSymbol(",") {
				err = ErrorAt(p.peek().Pos, "LIMIT count OFFSET skipped", "LIMIT takes only one number")
			}
		default:
			o.Limit, err = p.fetch()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fetch reads FETCH FIRST n ROWS ONLY.
func (p *parser) fetch() (n *IntLit, err error) {
	n = &IntLit{p.peek().Pos, 1}
	if p.at += 2; !p.is("ROW") && !p.is("ROWS") {
		if n, err = p.count(); err != nil {
			return nil, err
		}
	}
	if !p.words("ROWS", "ONLY") && !p.words("ROW", "ONLY") {
		return nil, p.unexpected("ROWS ONLY; to keep ties, select RANK() OVER (ORDER BY …) in a subquery")
	}
	return n, nil
}

// count reads the number of rows after LIMIT or OFFSET. It returns nil for ALL and NULL.
func (p *parser) count() (*IntLit, error) {
	t := p.peek()
	if !p.postgres || (t.Kind != TokenString && !p.ahead(1).Is("::")) { // clients send a count as a string, too
		if p.word("ALL") || p.word("NULL") {
			return nil, nil
		}
		n, err := p.integer("an integer", false)
		return &n, err
	}
	value := windows.StringOf(t.Text)
	if t.parameter > 0 {
		value, p.Counts = t.variable.Value, append(p.Counts, t.parameter)
	}
	if p.at++; p.symbol("::") {
		if _, err := p.castType(); err != nil {
			return nil, err
		}
	}
	if value.IsNull() {
		return nil, nil
	}
	n, ok := wholeNumber(value)
	if !ok || n < 0 {
		return nil, ErrorAt(t.Pos, "an integer that is not negative", "%s is not a number of rows", Clip(t.Text))
	}
	return &IntLit{t.Pos, n}, nil
}

// wholeNumber reads a count in any type that a client can give to a parameter. A fraction is cut off.
func wholeNumber(v windows.Value) (n int64, ok bool) {
	if v.Kind() == windows.Float {
		return int64(v.Float()), math.Abs(v.Float()) < 1<<63
	}
	n, err := strconv.ParseInt(strings.TrimSpace(string(jsontext.AppendText(nil, &v))), 10, 64)
	return n, err == nil
}

func (p *parser) orderKey() (k OrderKey, err error) {
	if k.X, err = p.expr(); err != nil {
		return k, err
	}
	if k.Desc = p.word("DESC"); !k.Desc {
		p.word("ASC")
	}
	k.NullsFirst = k.Desc && p.postgres
	if p.finite && p.word("NULLS") {
		p.nullOrders++
		if k.NullsFirst = p.word("FIRST"); !k.NullsFirst && !p.word("LAST") {
			return k, p.unexpected("FIRST or LAST")
		}
	}
	return k, nil
}

// endsItems reports whether the list after SELECT can end here although FROM is missing. The words that
// it looks at are not reserved, so it also looks at what follows them.
func (p *parser) endsItems() bool {
	t, next := p.peek(), p.ahead(1)
	switch t.Upper() {
	case "WHERE", "UNION":
		return true
	case "ORDER":
		return next.Upper() == "BY"
	case "LIMIT", "OFFSET":
		return p.isLimit() || next.Kind == TokenNumber || p.postgres
	case "FETCH":
		return next.Upper() == "FIRST" || next.Upper() == "NEXT"
	case "EXCEPT", "INTERSECT":
		return p.startsQueryAt(1) || next.Upper() == "ALL" || next.Upper() == "DISTINCT"
	case "WINDOW":
		return isName(next) && p.ahead(2).Upper() == "AS"
	}
	return t.Kind == TokenEnd || t.Is(";") || t.Is(")")
}

// finish completes a SELECT of a finite script.
func (p *parser) finish(q *Select) error {
	for _, f := range q.windowCalls {
		if err := q.extendWindow(f.Over); err != nil {
			return err
		}
	}
	if !p.postgres {
		if err := q.resolveGroups(); err != nil {
			return err
		}
		q.renameDuplicates()
	}
	q.WrittenGroup = q.Group
	q.noteTraits(p.o.HasReferences)
	q.groupTotals()
	return nil
}

// renameDuplicates gives a number to each column without an alias whose name is taken, as in avg and avg_2.
func (s *Select) renameDuplicates() {
	taken := map[string]bool{}
	for _, item := range s.Items {
		taken[item.Alias] = taken[item.Alias] || !item.Implied
	}
	for i := range s.Items {
		if item := &s.Items[i]; !item.Star && (item.Alias == "" || item.Implied) {
			name := cmp.Or(item.Alias, DefaultName(item.Expr, i))
			if free := UnusedName(name, taken); free != name {
				item.Alias, item.Implied = free, true
			}
		}
	}
}

// UnusedName returns a name, with a number if the name is taken, and marks the result as taken.
func UnusedName(name string, taken map[string]bool) string {
	free := name
	for n := 2; taken[free]; n++ {
		free = name + "_" + strconv.Itoa(n)
	}
	taken[free] = true
	return free
}

// groupTotals gives a finite query that aggregates without a window the window that holds all
// records. Steps, unions and operators then treat the query like any other query with a window.
func (s *Select) groupTotals() {
	clauses := []Expr{s.Having}
	for _, item := range s.Items {
		clauses = append(clauses, item.Expr)
	}
	for _, k := range s.Ordering.Keys {
		clauses = append(clauses, k.X)
	}
	groups := len(s.Group) > 0 || slices.ContainsFunc(clauses, func(x Expr) bool { return ContainsExpr(x, IsAggregateCall) })
	if s.Distinct {
		if groups || slices.ContainsFunc(s.Items, func(i SelectItem) bool { return i.Star }) {
			s.Planned = true
			return
		}
		for _, item := range s.Items {
			s.Group = append(s.Group, GroupItem{Pos: item.Pos, Expr: item.Expr})
		}
	} else if !groups || slices.ContainsFunc(s.Group, func(g GroupItem) bool { return g.Expr == nil || s.IsSnapshot(g.Expr) }) {
		return
	}
	s.GroupWholeRange()
}

func (s *Select) GroupWholeRange() {
	s.Group = append(slices.Clip(s.Group), GroupItem{Pos: s.Pos, Windows: []*WindowDef{{Pos: s.Pos, Kind: WholeRange}}})
}

func IsAggregateCall(x Expr) bool {
	f, ok := x.(*Call)
	return ok && ((IsAggregate(f) && !IsAnalytic(f)) || (isBoundAggregate(strings.ToUpper(f.Name)) && !IsWindowCall(f)))
}
