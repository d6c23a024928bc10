package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// maxAnalyticCalls bounds the different analytic calls of one SELECT.
const maxAnalyticCalls = 64

// lowerAnalytic moves the analytic calls that have the same PARTITION BY into an [Analytic] operator.
// Calls with other partitions stay in the rest of the query, which is lowered again.
//
// The operator comes before WHERE and GROUP BY, so that it sees all rows of FROM. For the same
// reason, it comes before the joins with reference data whose columns it does not use. In a join of
// streams, the calls have already moved into the carriers of the sides.
func (u *compilation) lowerAnalytic(q *syntax.Select, _ *step) (*syntax.Select, error) {
	if len(q.Joins) > 0 || len(analyticCalls(q)) == 0 {
		return nil, nil
	}
	q, err := u.resolve(q)
	if err != nil {
		return nil, err
	}
	if calls := distinctCalls(q); len(calls) > maxAnalyticCalls {
		return nil, syntax.ErrorAt(calls[maxAnalyticCalls].Pos, "", "the query has more than %d analytic functions; split it into several queries", maxAnalyticCalls)
	}
	q = u.withoutInvalidCalls(q)
	calls := distinctCalls(q)
	if len(calls) == 0 {
		return q, nil
	}
	calls, before := u.firstAnalytic(q, calls)
	c := u.carrier(q, "")
	c.query.Applies = q.Applies[:before]
	keys := partitionOf(calls[0])
	for _, k := range keys {
		c.key(k)
	}

	plan := &Analytic{}
	var names []string
	columns := map[string]string{} // of the results, by the identities of the calls
	for _, x := range calls {
		a, _ := u.analyticCall(x, c.add) // the call is valid
		plan.Calls, names = append(plan.Calls, a), append(names, c.name(a.Text))
		columns[identityIn(q, x)] = names[len(names)-1]
	}
	later := q.Applies[before:]
	replace := func(x syntax.Expr) (syntax.Expr, bool) {
		if f, ok := x.(*syntax.Call); ok && syntax.IsAnalytic(f) {
			name, known := columns[identityIn(q, f)]
			return rowColumn(f.Pos, name), known
		}
		r, ok := x.(*syntax.ColumnRef)
		return x, ok && slices.ContainsFunc(later, func(a *syntax.ApplyClause) bool { return a.Number == r.Apply })
	}
	rest := c.liftQuery(q, replace)
	for _, a := range later {
		lifted := *a
		lifted.Arg = c.lift(a.Arg, replace)
		rest.Applies = append(rest.Applies, &lifted)
	}
	node, err := u.operate(calls[0].Pos, len(keys), []*carrier{c}, names, func(c *compiler) Operator {
		results := c.q.outputs[len(c.q.outputs)-len(plan.Calls):]
		for i := range results {
			results[i].kind = plan.Calls[i].resultKind(c.q.outputs)
		}
		return plan
	})
	return readingFrom(rest, node), err
}

// analyticCalls returns the outermost analytic calls of a query, except for those in FROM.
func analyticCalls(q *syntax.Select) (calls []*syntax.Call) {
	clauses := *q
	clauses.From = &syntax.SourceItem{}
	syntax.VisitQuery(&clauses, func(x syntax.Expr) bool {
		f, ok := x.(*syntax.Call)
		if ok = ok && syntax.IsAnalytic(f); ok {
			calls = append(calls, f)
		}
		return !ok
	})
	return calls
}

// identityIn is the text by which equal expressions of a resolved query are recognized. With GROUP BY,
// the case of column names does not matter.
func identityIn(s *syntax.Select, x syntax.Expr) string {
	p := &syntax.Printer{Function: functionName, Column: func(r *syntax.ColumnRef) string {
		if len(s.Group) > 0 {
			return strings.ToLower(appliedName(r.Apply, r.Path))
		}
		return appliedName(r.Apply, r.Path)
	}}
	p.Expr(x, syntax.LevelOr)
	return p.String()
}

// distinctCalls returns the analytic calls of a resolved query without repetitions.
func distinctCalls(q *syntax.Select) (distinct []*syntax.Call) {
	seen := map[string]bool{}
	for _, x := range analyticCalls(q) {
		if text := identityIn(q, x); !seen[text] {
			seen[text], distinct = true, append(distinct, x)
		}
	}
	return distinct
}

func partitionOf(x *syntax.Call) []syntax.Expr {
	if x.Over == nil {
		return nil
	}
	return x.Over.Partition
}

// firstAnalytic returns the calls of the next operator, and how many of the query's APPLYs and joins
// with reference data come before that operator. Calls that are partitioned by the partition key go
// first, because they need no shuffle while the rows are still in their partitions.
func (u *compilation) firstAnalytic(q *syntax.Select, calls []*syntax.Call) (first []*syntax.Call, before int) {
	partition := func(x *syntax.Call) []string {
		var texts []string
		for _, k := range partitionOf(x) {
			texts = append(texts, identityIn(q, k))
		}
		slices.Sort(texts)
		return texts
	}
	cost := func(x *syntax.Call) int {
		if slices.ContainsFunc(partitionOf(x), u.namesPartitionKey) {
			return 2 * appliesBefore(q, x)
		}
		return 2*appliesBefore(q, x) + 1
	}
	best := slices.MinFunc(calls, func(a, b *syntax.Call) int { return cost(a) - cost(b) })
	keys, before := partition(best), appliesBefore(q, best)
	return slices.DeleteFunc(calls, func(x *syntax.Call) bool { return appliesBefore(q, x) != before || !slices.Equal(partition(x), keys) }), before
}

func (u *compilation) namesPartitionKey(x syntax.Expr) bool {
	r, ok := x.(*syntax.ColumnRef)
	return ok && r.Apply == 0 && len(r.Path) == 1 && syntax.EqualNames(r.Path[0], u.o.PartitionKey)
}

// appliesBefore returns how many of the query's APPLYs and joins with reference data a call comes
// after: the APPLYs before the first join, and all up to the last one whose columns the call uses.
func appliesBefore(q *syntax.Select, x *syntax.Call) int {
	n := 0
	for n < len(q.Applies) && q.Applies[n].Reference == nil && !syntax.ContainsExpr(q.Applies[n].Arg, isAnalyticExpr) {
		n++
	}
	_, _ = syntax.Rewrite(x, func(r *syntax.ColumnRef) (syntax.Expr, error) {
		n = max(n, 1+slices.IndexFunc(q.Applies, func(a *syntax.ApplyClause) bool { return a.Number == r.Apply }))
		return r, nil
	})
	return n
}

func isAnalyticExpr(x syntax.Expr) bool {
	f, ok := x.(*syntax.Call)
	return ok && syntax.IsAnalytic(f)
}

// withoutInvalidCalls reports all analytic calls that are wrong or in the wrong place, and replaces
// them with NULL. The rest of the query is then checked as usual, so the user gets all errors at once.
func (u *compilation) withoutInvalidCalls(q *syntax.Select) *syntax.Select {
	invalid := map[*syntax.Call]bool{}
	refuse := func(x *syntax.Call, err error) {
		if err != nil && !invalid[x] {
			invalid[x] = true
			u.faults.add(err)
		}
	}
	syntax.VisitQuery(q, func(x syntax.Expr) bool {
		f, ok := x.(*syntax.Call)
		if !ok || syntax.IsAnalytic(f) || !syntax.IsAggregate(f) {
			return !isAnalyticExpr(x)
		}
		for _, inner := range analyticCalls(&syntax.Select{Where: f}) {
			refuse(inner, syntax.ErrorAt(inner.Pos, "", "the analytic function %s cannot be used inside the aggregate %s; compute %[1]s in an earlier step", analyticName(inner), analyticName(f)))
		}
		return false
	})
	for _, x := range analyticCalls(q) {
		_, err := u.analyticCall(withoutStar(x), func(syntax.Expr) int { return 0 })
		refuse(x, err)
		if n := appliesBefore(q, x); slices.ContainsFunc(q.Applies[:n], func(a *syntax.ApplyClause) bool { return syntax.FindExpr(a.Arg, isAnalyticExpr) == x }) {
			refuse(x, syntax.ErrorAt(x.Pos, "", "%s uses columns of the JOIN or APPLY that it is part of; compute %[1]s in a later step", analyticName(x)))
		}
	}
	if len(q.Group) > 0 {
		for _, x := range ungroupedCalls(q) {
			refuse(x, syntax.ErrorAt(x.Pos, "", "%s is computed for each row before GROUP BY, and is not a group key; to apply %[1]s to the groups, put the window into a step and use %[1]s in the query that reads the step", analyticName(x)))
		}
	}
	valid, _ := syntax.RewriteClauses(q, func(x syntax.Expr) (syntax.Expr, bool) {
		f, ok := x.(*syntax.Call)
		switch {
		case !ok || !syntax.IsAnalytic(f):
			return nil, false
		case invalid[f]:
			return &syntax.Literal{Pos: f.Pos}, true
		}
		return withoutStar(f), true
	}, syntax.KeepColumn, syntax.KeepColumn)
	return valid
}

// ungroupedCalls returns the analytic calls in SELECT and HAVING that are not part of a group key.
func ungroupedCalls(q *syntax.Select) (calls []*syntax.Call) {
	keys := map[string]bool{}
	for _, g := range q.Group {
		if syntax.ContainsExpr(g.Expr, isAnalyticExpr) {
			keys[identityIn(q, g.Expr)] = true
		}
	}
	syntax.VisitQuery(&syntax.Select{From: &syntax.SourceItem{}, Items: q.Items, Having: q.Having}, func(x syntax.Expr) bool {
		if len(keys) > 0 && keys[identityIn(q, x)] {
			return false
		}
		if isAnalyticExpr(x) {
			calls = append(calls, x.(*syntax.Call))
		}
		return !isAnalyticExpr(x)
	})
	return calls
}

// withoutStar returns a call in the form that keeps its meaning after an operator: LAG(*) names the
// record of the source, and COUNT with the name of the source becomes COUNT(*).
func withoutStar(x *syntax.Call) *syntax.Call {
	y := *x
	if x.Star && (syntax.EqualNames(x.Name, "LAG") || syntax.EqualNames(x.Name, "LAST")) {
		y.Star, y.Args = false, append([]syntax.Expr{&syntax.ColumnRef{Pos: x.Pos, Own: true}}, x.Args...)
	} else if countsSource(&syntax.Call{Name: x.Name, Args: x.Args, Distinct: x.Distinct}) {
		y.Star, y.Args = true, nil
	}
	return &y
}

// resultKind returns the type of a call's results, given the columns of its operator.
func (c *AnalyticCall) resultKind(columns []output) windows.Kind {
	switch c.Kind {
	case AnalyticIsFirst:
		return windows.Bigint
	case AnalyticCollect, AnalyticCollectTop:
		return windows.Array
	case AnalyticSpikeAndDip, AnalyticChangePoint:
		return windows.Record
	case AnalyticTotal:
		if !c.Aggregate.Kind.Numeric() {
			return windows.Bigint
		} else if c.Aggregate.Kind == windows.Sum {
			return numberKind(columns[c.Value].kind)
		}
		return windows.Float
	}
	kind := columns[c.Value].kind
	switch {
	case c.Default == NoColumn || columns[c.Default].kind == kind:
		return kind
	case numberKind(kind) != anyKind && numberKind(columns[c.Default].kind) != anyKind:
		return windows.Float
	}
	return anyKind
}
