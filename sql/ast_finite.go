package sql

import (
	"math"
	"slices"
)

// finiteClauses are the parts of a SELECT that only a finite script can have.
type finiteClauses struct {
	distinct   bool
	distinctOn []expr
	ordering   ordering
	// with are the steps of a WITH inside brackets.
	with []cte
	// bracketed says that the SELECT stands in brackets, so that its ordering is not that of a whole UNION.
	bracketed bool
	// windowsByName has the windows of the WINDOW clause, by their names in lower case.
	windowsByName map[string]*overClause
	// writtenGroup is GROUP BY without the items that groupTotals adds.
	writtenGroup []groupItem

	// subqueries and windowCalls are the calls of those kinds in the SELECT's expressions.
	subqueries, windowCalls []*call
	// planned says that the SELECT needs the binder, and streams that the SELECT has a construct of
	// pipelines, which needs its rows in the order of time.
	planned, streams bool
	// timeJoins says that the SELECT compares the times of joined sources, as pipelines must.
	timeJoins bool
}

// finiteSource has the parts of a source that only a finite script can have.
type finiteSource struct {
	set     *setOperation
	series  *call    // generate_series(…)
	columns []string // of AS alias(a, b)
	lateral bool
	// step is the step that the name of the source means, if any. The binder sets it.
	step *cte
}

// isEmpty reports whether the source stands for a missing FROM.
func (s *sourceItem) isEmpty() bool {
	return s.name == "" && s.sub == nil && s.set == nil && s.series == nil
}

// setOperation is INTERSECT, EXCEPT, or a UNION that removes duplicates.
type setOperation struct {
	operator string
	sides    [2][]*selectStmt
}

// ordering is what ORDER BY, TOP, LIMIT and OFFSET say about the rows of a finite query.
type ordering struct {
	pos           Pos // of ORDER BY
	keys          []orderKey
	limit, offset *intLit
}

type orderKey struct {
	x                expr
	desc, nullsFirst bool
	// exact sorts a text that is a number or a time as a text, too.
	exact bool
}

func (o *ordering) isZero() bool { return len(o.keys) == 0 && o.limit == nil && o.offset == nil }

// rows returns how many rows are skipped, and how many are kept after those.
func (o *ordering) rows() (skipped, kept int64) {
	if kept = math.MaxInt64; o.limit != nil {
		kept = o.limit.n
	}
	if o.offset != nil {
		skipped = o.offset.n
	}
	return skipped, kept
}

func (s *selectStmt) isOrdered() bool { return s.top != nil || !s.ordering.isZero() }

// orderingOf returns the ordering of all rows of a UNION or of a single SELECT. own is the ordering that is
// left for the last SELECT itself.
func orderingOf(parts []*selectStmt) (all, own ordering) {
	last := parts[len(parts)-1]
	if len(parts) == 1 || !last.bracketed {
		all = last.ordering
	} else {
		own = last.ordering
	}
	if last.top != nil && len(parts) == 1 {
		all.limit = last.top
	} else if last.top != nil {
		own.limit = last.top
	}
	return all, own
}

// windowClause has what OVER of standard SQL has besides its keys.
type windowClause struct {
	base       nameRef // the window of the WINDOW clause that this one extends
	nullsFirst []bool  // by key of ORDER BY
	frame      *Frame  // nil if none is written
}

// isWindowCall reports whether an expression is a window function of standard SQL.
func isWindowCall(x expr) bool {
	f, ok := x.(*call)
	return ok && f.over != nil && f.over.window != nil
}

// sources returns the source after FROM and the joined sources.
func (s *selectStmt) sources() []*sourceItem {
	list := []*sourceItem{s.from}
	for _, j := range s.joins {
		list = append(list, j.item)
	}
	return list
}

// noteTraits sets planned and streams from the clauses of a SELECT. The parser has noted its expressions.
func (s *selectStmt) noteTraits(hasReferences bool) {
	sources := s.sources()
	comparesTimes := func(x expr) bool {
		f, ok := x.(*call)
		return ok && equalNames(f.name, "DATEDIFF") && len(f.args) == 3 && slices.ContainsFunc(sources, func(source *sourceItem) bool {
			path := columnPath(f.args[1])
			return len(path) == 1 && source.isCalled(path[0])
		})
	}
	s.timeJoins = len(s.joins) > 0 && hasReferences || slices.ContainsFunc(s.joins, func(j *join) bool {
		return containsExpr(j.on, comparesTimes) || containsExpr(s.where, comparesTimes)
	})
	s.streams = s.streams || s.timeJoins || len(s.applies) > 0 || s.hold != nil || s.bounds != nil || s.grace != nil || s.emit != nil ||
		slices.ContainsFunc(s.group, func(g groupItem) bool { return g.expr == nil }) ||
		slices.ContainsFunc(sources, func(source *sourceItem) bool {
			return source.timestamp != nil || source.dedup.keys != nil || source.partition != nil
		})
	groupsByBucket := slices.ContainsFunc(s.group, func(g groupItem) bool { return containsExpr(g.expr, isBucketCall) })
	s.planned = s.planned || len(s.joins) > 0 && !s.timeJoins || groupsByBucket && len(s.joins) == 0
}
