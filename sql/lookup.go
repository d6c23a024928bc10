package sql

import (
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// A Lookup tells which of many queries over one source may want a record, by the values that
// their WHERE asks for. Each value is looked up once, however many queries there are.
//
// # Example
//
//	1: WHERE site = 's1'
//	2: WHERE temperature > 30 AND site IN ('s1', 's2')
//	3: WHERE temperature > 30
//
// A record of s2 is for 2 to try, and 3 tries every one (Rest). Query 1 would give nothing for
// it, not even an error, and is left out.
//
// # Invariant
//
// A query is left out only where trying it had no effect at all. So the column must be compared
// before anything that can fail. And where the column is NULL, SQL goes on to what comes after
// AND, which may fail: such queries are tried then.
//
// Values are looked up as the kind that the query names. One of another kind may be equal
// through an implicit cast ('7' = 7), and all queries on the column are tried.
type Lookup struct {
	columns []lookupColumn
	rest    []int
	values  []windows.Value // of the scanner
}

// lookupColumn are the queries that want a column to be one of some values of a kind.
type lookupColumn struct {
	slot    int32
	kind    windows.Kind
	texts   map[string][]asking
	numbers map[int64][]asking
	all     []asking
	wary    []asking // those of them in which something may fail
}

// asking is a query and whether equality is all that its WHERE wants.
type asking struct {
	query int32
	all   bool
}

// equality is what WHERE needs to be true: that a field has one of the values, which
// are strings or are bigints.
type equality struct {
	field  int // plus one; 0: there is no such condition
	values []windows.Value
	wary   bool // something after it may fail
	all    bool // there are no other conditions
}

// Lookup makes the lookup of some of the queries given to NewScanner, by their numbers.
func (s *Scanner) Lookup(queries []int) *Lookup {
	l := &Lookup{values: s.values}
	for _, n := range queries {
		env := s.envs[n]
		e := &env.query.equality
		if e.field == 0 {
			l.rest = append(l.rest, n)
			continue
		}
		c := l.column(env.index[e.field-1], e.values[0].Kind())
		c.all = append(c.all, asking{int32(n), false})
		if e.wary {
			c.wary = append(c.wary, asking{int32(n), false})
		}
		for i := range e.values {
			if v := &e.values[i]; c.kind == windows.String {
				c.texts[v.Str()] = append(c.texts[v.Str()], asking{int32(n), e.all})
			} else {
				c.numbers[v.Bigint()] = append(c.numbers[v.Bigint()], asking{int32(n), e.all})
			}
		}
	}
	for i := range l.columns {
		l.columns[i].compact(len(s.envs))
	}
	return l
}

// compact puts the texts into one string, and the lists of a single query, which most are, into one
// array. Thousands of them would lie all over the memory, and each record would wait for two.
func (c *lookupColumn) compact(queries int) {
	singles := make([]asking, queries)
	shared := func(list []asking) []asking {
		if len(list) > 1 {
			return list
		}
		n := list[0].query
		singles[n] = list[0]
		return singles[n : n+1]
	}
	keys := slices.Sorted(maps.Keys(c.texts))
	joined, texts := strings.Join(keys, ""), make(map[string][]asking, len(keys))
	for _, key := range keys {
		texts[joined[:len(key)]] = shared(c.texts[key])
		joined = joined[len(key):]
	}
	c.texts = texts
	for _, n := range slices.Sorted(maps.Keys(c.numbers)) {
		c.numbers[n] = shared(c.numbers[n])
	}
}

func (l *Lookup) column(slot int32, kind windows.Kind) *lookupColumn {
	for i := range l.columns {
		if c := &l.columns[i]; c.slot == slot && c.kind == kind {
			return c
		}
	}
	l.columns = append(l.columns, lookupColumn{slot: slot, kind: kind, texts: map[string][]asking{}, numbers: map[int64][]asking{}})
	return &l.columns[len(l.columns)-1]
}

// Rest are the queries that must try every record.
func (l *Lookup) Rest() []int { return l.rest }

// Find yields those of the others that must try the record scanned last, and whether their
// WHERE is known to be true. One may come twice.
func (l *Lookup) Find(yield func(query int, accepts bool)) {
	for i := range l.columns {
		c := &l.columns[i]
		var list []asking
		switch v := &l.values[c.slot]; {
		case v.IsNull():
			list = c.wary
		case v.Kind() != c.kind:
			list = c.all
		case c.kind == windows.String:
			list = c.texts[v.Str()]
		default:
			list = c.numbers[v.Bigint()]
		}
		for _, a := range list {
			yield(int(a.query), a.all)
		}
	}
}

// equality finds what WHERE needs to be true.
func (c *compiler) equality(where syntax.Expr) (e equality) {
	if len(c.q.applies)+len(c.q.fits) > 0 || len(c.faults.list) > 0 || c.checking {
		return e // rows are made, or checked, before WHERE
	}
	list := conjuncts(nil, where, map[syntax.Expr]bool{})
	for _, x := range list {
		field, values, safe := c.asks(x)
		switch {
		case !safe && e.field == 0:
			return e
		case !safe:
			e.wary = true
		case e.field == 0 && sameKind(values):
			e.field, e.values, e.all = field, values, len(list) == 1
		}
	}
	return e
}

// conjuncts appends the operands of AND in the order in which they are evaluated, each once.
func conjuncts(dst []syntax.Expr, x syntax.Expr, seen map[syntax.Expr]bool) []syntax.Expr {
	if seen[x] {
		return dst
	}
	seen[x] = true
	if and, ok := x.(*syntax.BinaryExpr); ok && and.Op == "AND" {
		return conjuncts(conjuncts(dst, and.X, seen), and.Y, seen)
	}
	return append(dst, x)
}

// asks takes apart a condition that compares a column with constants, which is safe: it can't
// fail. If it asks for equality, it gives the field plus one and the values.
func (c *compiler) asks(x syntax.Expr) (field int, values []windows.Value, safe bool) {
	var operands []syntax.Expr
	equal := false
	switch x := x.(type) {
	case *syntax.BinaryExpr:
		if comparisonOf(x.Op) == 0 {
			return 0, nil, false
		}
		operands, equal = []syntax.Expr{x.X, x.Y}, x.Op == "="
	case *syntax.InList:
		operands, equal = append([]syntax.Expr{x.X}, x.List...), !x.Not
	case *syntax.Between:
		operands = []syntax.Expr{x.X, x.Lo, x.Hi}
	case *syntax.IsNull:
		operands = []syntax.Expr{x.X}
	default:
		return 0, nil, false
	}
	list, err := c.exprs(operands)
	if err == nil && len(list) == 2 && list[0].constant() {
		list[0], list[1] = list[1], list[0]
	}
	if err != nil || list[0].column == 0 {
		return 0, nil, false
	}
	for i := range list[1:] {
		if !list[i+1].constant() {
			return 0, nil, false
		}
		values = append(values, list[i+1].value())
	}
	if !equal {
		return 0, nil, true
	}
	return list[0].column, values, true
}

// sameKind reports whether there are values, all of them strings or all bigints. A time
// is no such string, since other texts are equal to it.
func sameKind(values []windows.Value) bool {
	for i := range values {
		if k := values[i].Kind(); k != values[0].Kind() || k != windows.String && k != windows.Bigint || mayBeTime(values[i].Str()) {
			return false
		}
	}
	return len(values) > 0
}
