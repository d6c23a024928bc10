package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
)

// starTwins lets $twin pass through a step that has both * and an operator:
//
//	WITH s AS (SELECT *, LAG(v) OVER (…) AS before FROM devices)
//	SELECT $twin.tags.site FROM s
//
// The twin is not among the columns of *, and only the columns of a carrier get past an operator.
// The carrier of a step is built before anything is known about the queries that read the step.
//
// # Steps
//
//  1. The first compilation of the script collects the twin paths that queries look for in vain.
//  2. If there are any, the script is compiled again. Each * that goes into a carrier now takes
//     these paths along in syntax.SelectItem.Twin, where rewrites treat them like any other expression.
//
// Why not always carry the twin: every query with * would wait for the twin history, keep all twins
// in memory, and store a twin with each row.
type starTwins struct {
	wanted  []*syntax.ColumnRef
	carried bool // this is the second compilation
}

func (t *starTwins) index(path []string) int {
	return slices.IndexFunc(t.wanted, func(x *syntax.ColumnRef) bool { return slices.Equal(x.Path, path) })
}

// column returns what a twin column means for a step whose stars are all expressions. It returns
// nil in the first compilation. Of several sources with twins, the leftmost star's source counts.
func (t *starTwins) column(s *syntax.Select, x *syntax.ColumnRef) (syntax.Expr, error) {
	at := t.index(x.Path)
	switch star := slices.IndexFunc(s.Items, carriesTwin); {
	case !t.carried:
		if at < 0 {
			t.wanted = append(t.wanted, x)
		}
		return nil, nil
	case s.Input == nil && len(s.Group) == 0:
		return x, nil // the step has no operator, so its source is still at hand
	case star >= 0 && at >= 0:
		return s.Items[star].Twin[at], nil
	}
	return nil, errNoTwin(x)
}

func carriesTwin(i syntax.SelectItem) bool { return len(i.Twin) > 0 }

func errNoTwin(x *syntax.ColumnRef) error {
	return syntax.ErrorAt(x.Pos, "", "the rows of this step have no twin; select %s in the step that reads FROM devices", syntax.Clip(syntax.PathText(x.Path)))
}

// twinOfStar returns syntax.SelectItem.Twin for the * of a source, which is the step st unless st is nil.
// The qualifier is the name of the source in a join.
func (u *compilation) twinOfStar(from *syntax.SourceItem, st *step, qualifier ...string) (columns []syntax.Expr) {
	if !u.starTwins.carried || !u.hasTwin(from, st) {
		return nil
	}
	for _, x := range u.starTwins.wanted {
		columns = append(columns, &syntax.ColumnRef{Pos: x.Pos, Path: slices.Concat(qualifier, x.Path), Own: len(qualifier) == 0})
	}
	return columns
}

// hasTwin reports whether all rows of a source have a twin.
func (u *compilation) hasTwin(from *syntax.SourceItem, st *step) bool {
	if st == nil {
		topic, _ := boundTo(u.o.Inputs, from.Name)
		return syntax.EqualNames(topic, DevicesSource) && !u.o.Messages
	}
	return !slices.ContainsFunc(st.queries, func(q *syntax.Select) bool {
		if q.Input != nil {
			return !slices.ContainsFunc(q.Items, carriesTwin)
		}
		return len(q.Group) > 0 || !u.hasTwin(q.From, nil)
	})
}
