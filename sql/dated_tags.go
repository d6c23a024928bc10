package sql

import (
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"math"
	"slices"
	"sort"
)

// The column $tags has the tags of a message's sender at the query's event time. The scanner gets a timeline of
// each such column together with the twin columns, and the compiled column picks one value. Queries that share a
// scanner can have different event times, so the caller could not pick that value.

const reasonUnknownTag = "the tag has changed too often for the hub to keep its value of that time"

func isTags(path []string) bool { return len(path) > 0 && path[0] == syntax.TagsColumn }

// twinPathOf returns the path that [Scanner.TwinPaths] has for a field.
func twinPathOf(path []string) []string {
	if isTags(path) {
		return append([]string{syntax.TagsText}, path[1:]...)
	}
	return path[1:]
}

func (c *compiler) tagsField(x *syntax.ColumnRef, path []string) (field, error) {
	if c.inTimestamp {
		return field{}, syntax.ErrorAt(x.Pos, "", "TIMESTAMP BY cannot read $tags, whose values depend on the event time; read $twin.tags instead")
	}
	return field{path: path}, nil
}

// eventTimePlan tells apart the $tags columns of queries with different event times.
func (c *compiler) eventTimePlan() string {
	if c.source.Timestamp == nil {
		return ""
	}

	c.inTimestamp = true
	defer func() { c.inTimestamp = false }()
	return " at " + c.planText(c.source.Timestamp)
}

// datedTag compiles a $tags column, whose timeline is the query's field i.
func (c *compiler) datedTag(x *syntax.ColumnRef, i int) code {
	eventTime := c.eventTimeOfTags()
	text := syntax.PrintExpr(x)

	return code{dated: i + 1, eval: func(e *Env) windows.Value {
		timeline := e.values[e.index[i]]
		if v, isConstant := onlyValueOf(timeline); isConstant {
			return v
		}

		at, timed := eventTime(e)
		if !timed { // the record is rejected
			return windows.Value{}
		}

		v, known := ValueAt(timeline, at.Millis())
		if !known && len(e.Errors) < MaxRowErrors {
			e.Errors = append(e.Errors, RowError{Expr: text, Reason: reasonUnknownTag})
		}
		return v
	}}
}

// eventTimeOfTags returns the code for the value of TIMESTAMP BY, or else for $time.
func (c *compiler) eventTimeOfTags() func(*Env) (windows.Tick, bool) {
	if q := c.q; c.source.Timestamp != nil {
		return func(e *Env) (windows.Tick, bool) {
			failures, work := len(e.Errors), e.work
			at, timed := q.EventTime(e)
			e.Errors, e.work = e.Errors[:failures], work // the caller has reported those errors with the event time
			return at, timed
		}
	}

	i := c.field(field{builtin: builtinMeasured})
	return func(e *Env) (windows.Tick, bool) {
		v := &e.values[e.index[i]]
		return v.Datetime(), v.Kind() == windows.Datetime
	}
}

// onlyValueOf returns the value of a timeline that has only one.
func onlyValueOf(timeline windows.Value) (windows.Value, bool) {
	if timeline.Kind() != windows.Array || len(timeline.Array()) == 1 {
		return ValueAt(timeline, 0)
	}
	return windows.Value{}, false
}

// ValueAt returns the value of a timeline at a time in Unix milliseconds, and whether that value is known.
func ValueAt(timeline windows.Value, ms int64) (windows.Value, bool) {
	v, known, _ := PeriodAt(timeline, ms)
	return v, known
}

// PeriodAt is [ValueAt], and also returns the times that have the same result.
func PeriodAt(timeline windows.Value, ms int64) (_ windows.Value, known bool, _ windows.Span) {
	from, to := int64(math.MinInt64), int64(math.MaxInt64)
	if timeline.Kind() != windows.Array { // the sender has no twin
		return windows.Value{}, true, windows.SpanOfMillis(from, to)
	}

	periods := timeline.Array()
	at := max(sort.Search(len(periods), func(i int) bool { return periods[i].Array()[0].Bigint() > ms })-1, 0)
	if at > 0 {
		from = periods[at].Array()[0].Bigint()
	}
	if at+1 < len(periods) {
		to = periods[at+1].Array()[0].Bigint()
	}

	if period := periods[at].Array(); len(period) > 1 {
		return period[1], true, windows.SpanOfMillis(from, to)
	}
	return windows.Value{}, false, windows.SpanOfMillis(from, to)
}

// Leaves returns the queries of the script that read records.
func (p *RepairPlan) Leaves() []*Query { return p.leaves }

// ReadsTag reports whether the script reads a tag of the devices, through $tags or $twin.
func (p *RepairPlan) ReadsTag(name string) bool {
	return slices.ContainsFunc(Tags(p.leaves...), func(path []string) bool { return len(path) == 0 || syntax.EqualNames(path[0], name) })
}

// refuseTags returns an error if an expression outside a query has a $tags column.
func refuseTags(x syntax.Expr) (fault *syntax.Error) {
	syntax.FindExpr(x, func(x syntax.Expr) bool {
		if column, ok := x.(*syntax.ColumnRef); ok && isTags(column.Path) {
			fault = syntax.ErrorAt(column.Pos, "", "$tags is only available in pipelines and queries; read $twin.tags instead")
		}
		return fault != nil
	})
	return fault
}
