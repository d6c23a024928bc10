package sql

import (
	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// bounds has, for each clock, the period outside of which WHERE rejects all records. Unlike [Earliest],
// which may be a guess, bounds must hold, because the other records are not read.
type bounds [rangeClock + 1]windows.Span

var unboundedTimes = bounds{windows.AllTime(), windows.AllTime(), windows.AllTime(), windows.AllTime()}

func (b bounds) combine(o bounds, f func(windows.Span, windows.Span) windows.Span) bounds {
	for i := range b {
		b[i] = f(b[i], o[i])
	}
	return b
}

// Bounds returns the arrival times and the times of measurement of all records that can pass the WHERE of
// any of some leaves of a finite query, which must not be empty. For measured, see [Options.Measured].
func Bounds(leaves []*Query, measured bool) (arrival, measurement windows.Span) {
	var all bounds
	for i, leaf := range leaves {
		b, clock := unboundedTimes, arrivalClock
		if leaf.bounds != nil {
			b = *leaf.bounds
		}
		if measured {
			clock = measuredClock
		}

		b[clock] = b[clock].Common(b[rangeClock])
		if i == 0 {
			all = b
		}
		all = all.combine(b, windows.Span.OuterBounds)
	}
	return all[arrivalClock], all[measuredClock]
}

// boundsOf returns the bounds of a condition. Steps share expressions, so it remembers its results in known.
func (t *timeConditions) boundsOf(x syntax.Expr, known map[syntax.Expr]bounds) bounds {
	b, ok := known[x]
	if ok {
		return b
	}
	b = unboundedTimes
	switch x := x.(type) {
	case *syntax.Between:
		if !x.Not {
			b = t.bounded(x.X, ">=", x.Lo).combine(t.bounded(x.X, "<=", x.Hi), windows.Span.Common)
		}
	case *syntax.BinaryExpr:
		switch x.Op {
		case "AND":
			b = t.boundsOf(x.X, known).combine(t.boundsOf(x.Y, known), windows.Span.Common)
		case "OR":
			b = t.boundsOf(x.X, known).combine(t.boundsOf(x.Y, known), windows.Span.OuterBounds)
		case "=", "<", "<=", ">", ">=":
			b = t.bounded(x.X, x.Op, x.Y).combine(t.bounded(x.Y, mirrored[x.Op], x.X), windows.Span.Common)
		}
	}
	known[x] = b
	return b
}

// bounded returns the bounds of a comparison of a time with a constant.
func (t *timeConditions) bounded(subject syntax.Expr, op string, bound syntax.Expr) bounds {
	b := unboundedTimes
	source, early, late := t.unrounded(subject)
	clock := t.clockOf(source)

	// In a topic, a member of the payload takes the place of a built-in column.
	mayBeMember := clock != rangeClock && !t.c.q.FromDevices
	if clock == noClock || mayBeMember || clock == payloadClock {
		return b
	}

	if at, ok := t.constantTime(bound); ok {
		near := windows.Instant(at).Widen(late, early)
		if op != "<" && op != "<=" {
			b[clock].After = near.After
		}
		if op != ">" && op != ">=" {
			b[clock].Until = near.Until
		}
	}
	return b
}

// unrounded returns the time that an expression rounds or shifts, and by how much the expression can be
// earlier and later than that time.
func (t *timeConditions) unrounded(x syntax.Expr) (source syntax.Expr, early, late windows.Tick) {
	for range maxIntervalDepth {
		f, _ := x.(*syntax.Call)
		switch {
		case f == nil:
			return x, early, late
		case f.Name == syntax.AtTimeZone:
			x, early, late = f.Args[0], early+2*windows.Day, late+2*windows.Day
		case f.Name == syntax.Conversion(syntax.TypeDate):
			x, early = f.Args[0], early+windows.Day
		case syntax.IsBucketCall(f):
			b, err := constantCompiler().bucketOf(f)
			if err != nil {
				return x, early, late
			}
			longest := civil.Interval{Days: b.Width.Months*31 + b.Width.Days, Ticks: b.Width.Ticks}
			if x, early = f.Args[1], early+longest.Length(); b.Zone != nil {
				early, late = early+windows.Day, late+windows.Day
			}
		default:
			return x, early, late
		}
	}
	return x, early, late
}
