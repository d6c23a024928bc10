package sql

import (
	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"strings"
)

// bounds has the periods outside of which WHERE rejects all records. Unlike [Earliest], which may be a guess,
// bounds must hold, because the other records are not read.
type bounds struct {
	clocks [rangeClock + 1]windows.Span
	// members has the bounds of the members of a topic's records, by their names in lower case. They hold for
	// the records in which the member is a time.
	members map[string]windows.Span
}

var unboundedTimes = bounds{clocks: [...]windows.Span{windows.AllTime(), windows.AllTime(), windows.AllTime(), windows.AllTime()}}

func (b bounds) combine(o bounds, f func(windows.Span, windows.Span) windows.Span) bounds {
	for i := range b.clocks {
		b.clocks[i] = f(b.clocks[i], o.clocks[i])
	}

	members := map[string]windows.Span{}
	for _, names := range [...]map[string]windows.Span{b.members, o.members} {
		for name := range names {
			if times := f(b.ofMember(name), o.ofMember(name)); !times.Covers(windows.AllTime()) {
				members[name] = times
			}
		}
	}
	b.members = members

	return b
}

func (b bounds) ofMember(name string) windows.Span {
	if times, bounded := b.members[name]; bounded {
		return times
	}
	return windows.AllTime()
}

// Bounds are the times of all records that can pass the WHERE of any of some leaves.
type Bounds struct {
	Arrival, Measured windows.Span
	// Members has the bounds of some members of a topic, including $start, $end and $time, by their names in lower case.
	Members map[string]windows.Span
}

// BoundsOf returns the bounds of some leaves of a finite query, which must not be empty. For measured, see
// [Options.Measured].
func BoundsOf(leaves []*Query, measured bool) Bounds {
	var all bounds
	for i, leaf := range leaves {
		b, clock := unboundedTimes, arrivalClock
		if leaf.bounds != nil {
			b = *leaf.bounds
		}
		if measured {
			clock = measuredClock
		}

		b.clocks[clock] = b.clocks[clock].Common(b.clocks[rangeClock])
		if i == 0 {
			all = b
		}
		all = all.combine(b, windows.Span.OuterBounds)
	}

	return Bounds{Arrival: all.clocks[arrivalClock], Measured: all.clocks[measuredClock], Members: all.members}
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
	clock, member := t.clockOf(source), t.memberOf(source)

	// In a topic, a member of the payload takes the place of a built-in column.
	isBuiltin := t.c.q.FromDevices && clock != noClock && clock < rangeClock
	isClock := clock == rangeClock || isBuiltin
	if !isClock && member == "" {
		return b
	}
	at, ok := t.constantTime(bound)
	if !ok {
		return b
	}

	times, near := windows.AllTime(), windows.Instant(at).Widen(late, early)
	switch op {
	case ">":
		times.After = near.First()
	case ">=":
		times.After = near.After
	case "<":
		times.Until = near.Until - 1
	case "<=":
		times.Until = near.Until
	default:
		times = near
	}

	if isClock {
		b.clocks[clock] = times
	} else {
		b.members = map[string]windows.Span{member: times}
	}
	return b
}

// memberOf returns the name in lower case of the member of a topic that an expression compares as a time, or "".
func (t *timeConditions) memberOf(x syntax.Expr) string {
	f, isConverted := t.fieldBelow(x)
	if f == nil || t.c.q.FromDevices || len(f.path) != 1 {
		return ""
	}

	switch {
	case f.builtin == builtinStart, f.builtin == builtinEnd, f.builtin == builtinMeasured:
	case f.builtin != noBuiltin:
		return ""
	case t.c.o.Postgres != nil && !isConverted: // a column of texts is compared byte by byte
		return ""
	}
	return strings.ToLower(f.path[0])
}

// fieldBelow returns the field that an expression is, or that it converts to a time, or else nil.
func (t *timeConditions) fieldBelow(x syntax.Expr) (f *field, isConverted bool) {
	switch x := x.(type) {
	case *syntax.CastExpr:
		if x.Kind == windows.Datetime {
			f, _ = t.fieldBelow(x.X)
		}
	case *syntax.Call:
		if _, to, converts := conversionOf(x.Name); converts && to == syntax.TypeTimestamp {
			f, _ = t.fieldBelow(x.Args[0])
		}
	case *syntax.ColumnRef:
		if v, err := t.c.expr(x); err == nil && v.column > 0 {
			return &t.c.q.fields[v.column-1], false
		}
	}
	return f, true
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
