package sql

import (
	"slices"
	"strings"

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
func (u *compilation) lowerAnalytic(q *selectStmt, _ *step) (*selectStmt, error) {
	if len(q.joins) > 0 || len(analyticCalls(q)) == 0 {
		return nil, nil
	}
	q, err := u.resolve(q)
	if err != nil {
		return nil, err
	}
	if calls := distinctCalls(q); len(calls) > maxAnalyticCalls {
		return nil, errorAt(calls[maxAnalyticCalls].Pos, "", "the query has more than %d analytic functions; split it into several queries", maxAnalyticCalls)
	}
	q = u.withoutInvalidCalls(q)
	calls := distinctCalls(q)
	if len(calls) == 0 {
		return q, nil
	}
	u.usesNew(analyticName(calls[0]))
	calls, before := u.firstAnalytic(q, calls)
	c := u.carrier(q, "")
	c.query.applies = q.applies[:before]
	keys := partitionOf(calls[0])
	for _, k := range keys {
		c.key(k)
	}

	plan := &Analytic{}
	var names []string
	columns := map[string]string{} // of the results, by the identities of the calls
	for _, x := range calls {
		a, _ := u.analyticCall(x, c.add) // the call is valid
		a.Robust = a.Kind == AnalyticSpikeAndDip && u.follows(windows.Rules4, "AnomalyDetection_SpikeAndDip finds spikes after an extreme value")
		plan.Calls, names = append(plan.Calls, a), append(names, c.name(a.Text))
		columns[q.identity(x)] = names[len(names)-1]
	}
	later := q.applies[before:]
	replace := func(x expr) (expr, bool) {
		if f, ok := x.(*call); ok && isAnalytic(f) {
			name, known := columns[q.identity(f)]
			return rowColumn(f.Pos, name), known
		}
		r, ok := x.(*columnRef)
		return x, ok && slices.ContainsFunc(later, func(a *applyClause) bool { return a.number == r.apply })
	}
	rest := c.liftQuery(q, replace)
	for _, a := range later {
		lifted := *a
		lifted.arg = c.lift(a.arg, replace)
		rest.applies = append(rest.applies, &lifted)
	}
	node, err := u.operate(calls[0].Pos, len(keys), []*carrier{c}, names, func(c *compiler) Operator {
		results := c.q.outputs[len(c.q.outputs)-len(plan.Calls):]
		for i := range results {
			results[i].kind = plan.Calls[i].resultKind(c.q.outputs)
		}
		return plan
	})
	return rest.reading(node), err
}

// analyticCalls returns the outermost analytic calls of a query, except for those in FROM.
func analyticCalls(q *selectStmt) (calls []*call) {
	clauses := *q
	clauses.from = &sourceItem{}
	visitQuery(&clauses, func(x expr) bool {
		f, ok := x.(*call)
		if ok = ok && isAnalytic(f); ok {
			calls = append(calls, f)
		}
		return !ok
	})
	return calls
}

// identity is the text by which equal expressions of a resolved query are recognized. With GROUP BY,
// the case of column names does not matter.
func (s *selectStmt) identity(x expr) string {
	p := &printer{function: functionName, column: func(r *columnRef) string {
		if len(s.group) > 0 {
			return strings.ToLower(appliedName(r.apply, r.path))
		}
		return appliedName(r.apply, r.path)
	}}
	p.expr(x, levelOr)
	return p.String()
}

// distinctCalls returns the analytic calls of a resolved query without repetitions.
func distinctCalls(q *selectStmt) (distinct []*call) {
	seen := map[string]bool{}
	for _, x := range analyticCalls(q) {
		if text := q.identity(x); !seen[text] {
			seen[text], distinct = true, append(distinct, x)
		}
	}
	return distinct
}

func partitionOf(x *call) []expr {
	if x.over == nil {
		return nil
	}
	return x.over.partition
}

// firstAnalytic returns the calls of the next operator, and how many of the query's APPLYs and joins
// with reference data come before that operator. Calls that are partitioned by the partition key go
// first, because they need no shuffle while the rows are still in their partitions.
func (u *compilation) firstAnalytic(q *selectStmt, calls []*call) (first []*call, before int) {
	partition := func(x *call) []string {
		var texts []string
		for _, k := range partitionOf(x) {
			texts = append(texts, q.identity(k))
		}
		slices.Sort(texts)
		return texts
	}
	cost := func(x *call) int {
		if slices.ContainsFunc(partitionOf(x), u.namesPartitionKey) {
			return 2 * appliesBefore(q, x)
		}
		return 2*appliesBefore(q, x) + 1
	}
	best := slices.MinFunc(calls, func(a, b *call) int { return cost(a) - cost(b) })
	keys, before := partition(best), appliesBefore(q, best)
	return slices.DeleteFunc(calls, func(x *call) bool { return appliesBefore(q, x) != before || !slices.Equal(partition(x), keys) }), before
}

func (u *compilation) namesPartitionKey(x expr) bool {
	r, ok := x.(*columnRef)
	return ok && r.apply == 0 && len(r.path) == 1 && equalNames(r.path[0], u.o.PartitionKey)
}

// appliesBefore returns how many of the query's APPLYs and joins with reference data a call comes
// after: the APPLYs before the first join, and all up to the last one whose columns the call uses.
func appliesBefore(q *selectStmt, x *call) int {
	n := 0
	for n < len(q.applies) && q.applies[n].reference == nil && !containsExpr(q.applies[n].arg, isAnalyticExpr) {
		n++
	}
	_, _ = rewrite(x, func(r *columnRef) (expr, error) {
		n = max(n, 1+slices.IndexFunc(q.applies, func(a *applyClause) bool { return a.number == r.apply }))
		return r, nil
	})
	return n
}

func isAnalyticExpr(x expr) bool {
	f, ok := x.(*call)
	return ok && isAnalytic(f)
}

// findExpr returns the first node of an expression for which match is true, or nil.
func findExpr(x expr, match func(expr) bool) (found expr) {
	_, _ = rewriteWhole(x, func(y expr) (expr, bool) {
		if found == nil && match(y) {
			found = y
		}
		return y, found != nil
	}, keepColumn)
	return found
}

func containsExpr(x expr, match func(expr) bool) bool { return findExpr(x, match) != nil }

// withoutInvalidCalls reports all analytic calls that are wrong or in the wrong place, and replaces
// them with NULL. The rest of the query is then checked as usual, so the user gets all errors at once.
func (u *compilation) withoutInvalidCalls(q *selectStmt) *selectStmt {
	invalid := map[*call]bool{}
	refuse := func(x *call, err error) {
		if err != nil && !invalid[x] {
			invalid[x] = true
			u.faults.add(err)
		}
	}
	visitQuery(q, func(x expr) bool {
		f, ok := x.(*call)
		if !ok || isAnalytic(f) || !aggregates(f) {
			return !isAnalyticExpr(x)
		}
		for _, inner := range analyticCalls(&selectStmt{where: f}) {
			refuse(inner, errorAt(inner.Pos, "", "the analytic function %s cannot be used inside the aggregate %s; compute %[1]s in an earlier step", analyticName(inner), analyticName(f)))
		}
		return false
	})
	for _, x := range analyticCalls(q) {
		_, err := u.analyticCall(withoutStar(x), func(expr) int { return 0 })
		refuse(x, err)
		if n := appliesBefore(q, x); slices.ContainsFunc(q.applies[:n], func(a *applyClause) bool { return findExpr(a.arg, isAnalyticExpr) == x }) {
			refuse(x, errorAt(x.Pos, "", "%s uses columns of the JOIN or APPLY that it is part of; compute %[1]s in a later step", analyticName(x)))
		}
	}
	if len(q.group) > 0 {
		for _, x := range ungroupedCalls(q) {
			refuse(x, errorAt(x.Pos, "", "%s is computed for each row before GROUP BY, and is not a group key; to apply %[1]s to the groups, put the window into a step and use %[1]s in the query that reads the step", analyticName(x)))
		}
	}
	valid, _ := rewriteClauses(q, func(x expr) (expr, bool) {
		f, ok := x.(*call)
		switch {
		case !ok || !isAnalytic(f):
			return nil, false
		case invalid[f]:
			return &literal{Pos: f.Pos}, true
		}
		return withoutStar(f), true
	}, keepColumn, keepColumn)
	return valid
}

// ungroupedCalls returns the analytic calls in SELECT and HAVING that are not part of a group key.
func ungroupedCalls(q *selectStmt) (calls []*call) {
	keys := map[string]bool{}
	for _, g := range q.group {
		if containsExpr(g.expr, isAnalyticExpr) {
			keys[q.identity(g.expr)] = true
		}
	}
	visitQuery(&selectStmt{from: &sourceItem{}, items: q.items, having: q.having}, func(x expr) bool {
		if len(keys) > 0 && keys[q.identity(x)] {
			return false
		}
		if isAnalyticExpr(x) {
			calls = append(calls, x.(*call))
		}
		return !isAnalyticExpr(x)
	})
	return calls
}

// withoutStar returns a call in the form that keeps its meaning after an operator: LAG(*) names the
// record of the source, and COUNT with the name of the source becomes COUNT(*).
func withoutStar(x *call) *call {
	y := *x
	if x.star && (equalNames(x.name, "LAG") || equalNames(x.name, "LAST")) {
		y.star, y.args = false, append([]expr{&columnRef{Pos: x.Pos, own: true}}, x.args...)
	} else if countsSource(&call{name: x.name, args: x.args, distinct: x.distinct}) {
		y.star, y.args = true, nil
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
