package sql

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// orPast ends the errors about what only a finite query can have.
const orPast = "or query past records with 'gemello sql'"

// distinct reads DISTINCT, unless the word is the name of a column.
func (p *parser) distinct(q *selectStmt) error {
	next := p.ahead(1)
	switch {
	case p.postgres && p.word("ALL"):
	case !p.is("DISTINCT"):
	case next.upper() == "ON":
		if !p.finite {
			return errorAt(p.peek().pos, "", "DISTINCT ON is not supported in a pipeline; use TopOne with GROUP BY and a window, "+orPast)
		}
		p.at += 2
		err := p.needSymbol("(")
		if q.planned = true; err == nil {
			q.distinctOn, err = p.exprs()
		}
		if err != nil {
			return err
		}
		return p.needSymbol(")")
	case !p.finite && (isName(next) || next.is("*")):
		return errorAt(p.peek().pos, "", "SELECT DISTINCT is not supported in a pipeline; use GROUP BY with a window, "+orPast)
	case p.postgres, p.finite && (isName(next) || next.is("*") || next.is("(") || next.kind == tokString || next.kind == tokNumber || next.upper() == "CASE"):
		p.at++
		q.distinct = true
		if q.top == nil {
			return p.top(q)
		}
	}
	return nil
}

// refuseSubscript returns an error for the [0] of a[0] and the ['b'] of a['b'] in a finite query. Either
// would be read as an alias, and the column would silently have the whole array or record.
func (p *parser) refuseSubscript() error {
	switch t := p.peek(); {
	case !p.finite || t.kind != tokBracket || t.text == "":
	case strings.Trim(t.text, "0123456789") == "":
		return errorAt(t.pos, "", "square brackets cannot select an element; write GetArrayElement(array, %s), or put AS before an alias", clip(t.text))
	case t.text[0] == '\'' || t.text[0] == '"':
		return errorAt(t.pos, "", "square brackets need a dot to select a member; write record.[name] without quotes, or put AS before an alias")
	}
	return nil
}

// isLimit reports whether LIMIT n follows. Without the number, the word is a name.
func (p *parser) isLimit() bool { return p.is("LIMIT") && p.ahead(1).kind == tokNumber }

// ordering reads ORDER BY and LIMIT.
func (p *parser) ordering(q *selectStmt) error {
	o := &q.ordering
	switch o.pos = p.peek().pos; {
	case p.finite:
	case p.is("ORDER"):
		return errorAt(o.pos, "",
			"ORDER BY is not supported in a pipeline, because a stream has no end to sort; rank the records of a window with CollectTop(n) OVER (ORDER BY …), "+orPast)
	case p.isLimit():
		return errorAt(o.pos, "", "LIMIT is not supported in a pipeline, because a stream has no end; remove LIMIT, "+orPast)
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
			o.keys = append(o.keys, k)
		}
	}
	for p.finite && p.endsItems() {
		var err error
		switch at := p.peek().pos; {
		case o.offset == nil && p.word("OFFSET"):
			o.offset, err = p.count()
			_ = p.word("ROW") || p.word("ROWS")
		case !p.is("LIMIT") && !p.is("FETCH") || o.limit != nil:
			return nil
		case q.top != nil:
			return errorAt(at, "", "the query has both TOP and LIMIT; remove one of them")
		case p.word("LIMIT"):
			if o.limit, err = p.count(); err == nil && p.isSymbol(",") {
				err = errorAt(p.peek().pos, "LIMIT count OFFSET skipped", "LIMIT takes only one number")
			}
		default:
			o.limit, err = p.fetch()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fetch reads FETCH FIRST n ROWS ONLY.
func (p *parser) fetch() (n *intLit, err error) {
	n = &intLit{p.peek().pos, 1}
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
func (p *parser) count() (*intLit, error) {
	t := p.peek()
	if t.kind != tokString || !p.postgres { // clients send a count as a string, too
		if p.word("ALL") || p.word("NULL") {
			return nil, nil
		}
		n, err := p.integer("an integer", false)
		return &n, err
	}
	value := windows.StringOf(t.text)
	if t.parameter > 0 {
		value, p.counts = t.variable.Value, append(p.counts, t.parameter)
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
		return nil, errorAt(t.pos, "an integer that is not negative", "%s is not a number of rows", clip(t.text))
	}
	return &intLit{t.pos, n}, nil
}

// wholeNumber reads a count in any type that a client can give to a parameter. A fraction is cut off.
func wholeNumber(v windows.Value) (n int64, ok bool) {
	if v.Kind() == windows.Float {
		return int64(v.Float()), math.Abs(v.Float()) < 1<<63
	}
	n, err := strconv.ParseInt(strings.TrimSpace(string(jsontext.AppendText(nil, &v))), 10, 64)
	return n, err == nil
}

func (p *parser) orderKey() (k orderKey, err error) {
	if k.x, err = p.expr(); err != nil {
		return k, err
	}
	if k.desc = p.word("DESC"); !k.desc {
		p.word("ASC")
	}
	k.nullsFirst = k.desc && p.postgres
	if p.finite && p.word("NULLS") {
		p.nullOrders++
		if k.nullsFirst = p.word("FIRST"); !k.nullsFirst && !p.word("LAST") {
			return k, p.unexpected("FIRST or LAST")
		}
	}
	return k, nil
}

// endsItems reports whether the list after SELECT can end here although FROM is missing. The words that
// it looks at are not reserved, so it also looks at what follows them.
func (p *parser) endsItems() bool {
	t, next := p.peek(), p.ahead(1)
	switch t.upper() {
	case "WHERE", "UNION":
		return true
	case "ORDER":
		return next.upper() == "BY"
	case "LIMIT", "OFFSET":
		return p.isLimit() || next.kind == tokNumber || p.postgres
	case "FETCH":
		return next.upper() == "FIRST" || next.upper() == "NEXT"
	case "EXCEPT", "INTERSECT":
		return p.startsQueryAt(1) || next.upper() == "ALL" || next.upper() == "DISTINCT"
	case "WINDOW":
		return isName(next) && p.ahead(2).upper() == "AS"
	}
	return t.kind == tokEnd || t.is(";") || t.is(")")
}

// finish completes a SELECT of a finite script.
func (p *parser) finish(q *selectStmt) error {
	for _, f := range q.windowCalls {
		if err := q.extendWindow(f.over); err != nil {
			return err
		}
	}
	if !p.postgres {
		if err := q.resolveGroups(); err != nil {
			return err
		}
		q.renameDuplicates()
	}
	q.writtenGroup = q.group
	q.noteTraits(p.o.HasReferences)
	q.groupTotals()
	return nil
}

// renameDuplicates gives a number to each column without an alias whose name is taken, as in avg and avg_2.
func (s *selectStmt) renameDuplicates() {
	taken := map[string]bool{}
	for _, item := range s.items {
		taken[item.alias] = taken[item.alias] || !item.implied
	}
	for i := range s.items {
		if item := &s.items[i]; !item.star && (item.alias == "" || item.implied) {
			name := cmp.Or(item.alias, defaultName(item.expr, i))
			if free := unusedName(name, taken); free != name {
				item.alias, item.implied = free, true
			}
		}
	}
}

// unusedName returns a name, with a number if the name is taken, and marks the result as taken.
func unusedName(name string, taken map[string]bool) string {
	free := name
	for n := 2; taken[free]; n++ {
		free = name + "_" + decimal(n)
	}
	taken[free] = true
	return free
}

// groupTotals gives a finite query that aggregates without a window the window that holds all
// records. Steps, unions and operators then treat the query like any other query with a window.
func (s *selectStmt) groupTotals() {
	clauses := []expr{s.having}
	for _, item := range s.items {
		clauses = append(clauses, item.expr)
	}
	for _, k := range s.ordering.keys {
		clauses = append(clauses, k.x)
	}
	groups := len(s.group) > 0 || slices.ContainsFunc(clauses, func(x expr) bool { return containsExpr(x, isAggregateCall) })
	if s.distinct {
		if groups || slices.ContainsFunc(s.items, func(i selectItem) bool { return i.star }) {
			s.planned = true
			return
		}
		for _, item := range s.items {
			s.group = append(s.group, groupItem{pos: item.pos, expr: item.expr})
		}
	} else if !groups || slices.ContainsFunc(s.group, func(g groupItem) bool { return g.expr == nil || s.isSnapshot(g.expr) }) {
		return
	}
	s.groupWholeRange()
}

func (s *selectStmt) groupWholeRange() {
	s.group = append(slices.Clip(s.group), groupItem{pos: s.pos, windows: []*windowDef{{pos: s.pos, kind: wholeRange}}})
}

func isAggregateCall(x expr) bool {
	f, ok := x.(*call)
	return ok && aggregates(f) && !isAnalytic(f)
}
