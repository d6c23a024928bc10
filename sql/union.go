package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
)

// Windows over a UNION: each part of the union is a query of its own, with its source, its
// condition and its time. All aggregate into the same groups, whose partials are merged
// elsewhere, as are those of several partitions:
//
//	WITH all AS (SELECT site, temp AS v FROM boilers UNION SELECT hall AS site, t AS v FROM pumps)
//	SELECT site, MAX(v) AS top INTO peaks FROM all GROUP BY site, TumblingWindow(minute, 1)
//
// has the parts
//
//	SELECT group 1, MAX(temp) AS top INTO peaks FROM boilers GROUP BY site, TumblingWindow(minute, 1)
//	SELECT group 1, MAX(t) AS top INTO peaks FROM pumps GROUP BY hall, TumblingWindow(minute, 1)
//
// The first gives the rows. So SELECT and HAVING must mean the same in all of them: groups are
// named by their place, and each aggregate has an argument of its own, also where two are the
// same column in one part.

// placed returns a query with windows whose group keys are named by their place.
func placed(s *syntax.Select) (*syntax.Select, error) {
	var keys []syntax.Expr
	var texts []string
	spell := func(x syntax.Expr) string {
		p := &syntax.Printer{}
		p.Expr(x, syntax.LevelOr)
		return strings.ToLower(p.String())
	}
	for _, g := range s.Group {
		if g.Expr != nil && !s.IsSnapshot(g.Expr) {
			keys, texts = append(keys, g.Expr), append(texts, spell(g.Expr))
		}
	}
	whole := func(x syntax.Expr) (syntax.Expr, bool) {
		if f, ok := x.(*syntax.Call); ok {
			if syntax.IsAggregate(f) {
				return x, true // its argument is of the records
			}
		}
		if i := slices.Index(texts, spell(x)); i >= 0 {
			return &syntax.GroupRef{Pos: x.Position(), At: i, Of: keys[i]}, true
		}
		for key, rest := range prefixes(x) {
			if i := slices.Index(texts, spell(key)); i >= 0 && key.Own {
				return &syntax.MemberExpr{Pos: key.Pos, X: &syntax.GroupRef{Pos: key.Pos, At: i, Of: keys[i]}, Path: rest}, true
			}
		}
		return nil, false
	}
	c := *s
	var err error
	c.Items = slices.Clone(s.Items)
	for i := range c.Items {
		if c.Items[i].Expr, err = syntax.RewriteWhole(c.Items[i].Expr, whole, syntax.KeepColumn); err != nil {
			return nil, err
		}
	}
	c.Having, err = syntax.RewriteWhole(s.Having, whole, syntax.KeepColumn)
	return &c, err
}

// unite links the queries of the parts of each union over which there are windows.
func (c *faults) unite(parts []*syntax.Select, queries []*Query) {
	for i := 0; i < len(parts); i++ {
		n := parts[i].Parts
		if n == 0 {
			continue
		}
		union := queries[i : i+n : i+n]
		for at, q := range union {
			q.Union, q.TwoStages = union, true
			if !slices.Equal(q.Aggregates, union[0].Aggregates) {
				c.add(syntax.ErrorAt(parts[i+at].Pos, "the same CAST in all parts", "only some parts of the UNION cast the aggregated column to nvarchar(max)"))
			}
		}
		i += n - 1
	}
}

// UnionHash identifies the groups that the query adds to: those of all parts of a union, or its
// own.
func (q *Query) UnionHash() string {
	if len(q.Union) == 0 {
		return q.Hash()
	}
	return hashOfPlans(q.Union...)
}

// Part is the place of the query among the parts of a union with windows, 0 for any other.
func (q *Query) Part() int { return max(slices.Index(q.Union, q), 0) }

// LeadsUnion reports whether the query gives the rows of a union with windows.
func (q *Query) LeadsUnion() bool { return len(q.Union) > 0 && q.Union[0] == q }
