package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// chooseWindow gives a block with groups its window.
//
// A total keeps all of its groups in memory until the end. If one key is a bucket of a time, such as
// date_trunc('hour', time), that key becomes a tumbling window instead, whose groups end with the window. Without
// such a key, the window is the whole range.
func (b *binder) chooseWindow(s *syntax.Select, k *block) {
	isWindow := func(g syntax.GroupItem) bool {
		f, _ := g.Expr.(*syntax.Call)
		return g.Expr == nil || s.IsSnapshot(g.Expr) && !f.OfRecord
	}
	if slices.ContainsFunc(s.Group, isWindow) {
		return
	}
	// A constant divides no rows, and as a key it would no longer count as a constant in SELECT.
	varying := slices.DeleteFunc(slices.Clone(s.Group), func(g syntax.GroupItem) bool { return syntax.LiteralOf(g.Expr) != nil })
	if len(varying) > 0 {
		s.Group = varying
	}
	for i := range s.Group {
		if k.scans && b.groupByWindow(s, i, k) {
			return
		}
	}
	s.GroupWholeRange()
}

// groupByWindow replaces a key that is a bucket with a window, and reports whether that was possible.
func (b *binder) groupByWindow(s *syntax.Select, key int, k *block) bool {
	f, w := b.windowIn(s.Group[key].Expr)
	if w == nil {
		return false
	}
	at, t := f.Pos, f.Args[1]
	var start syntax.Expr = syntax.CallOf(at, "System.WindowStart")
	path, from := syntax.ColumnPath(t), *s.From
	isArrival := len(path) == 1 && syntax.EqualNames(path[0], builtinNames[builtinEnqueued])
	isMeasured := slices.Equal(path, []string{syntax.MeasuredColumn})
	switch ofDevices := from.Name == DevicesSource; {
	case isRowTime(t):
	case ofDevices && from.Timestamp == nil && (isMeasured && b.o.Measured || isArrival && !b.o.Measured):
		b.out.FollowsRange = true
	case k.streams || usesTimestamp(s):
		return false
	case ofDevices && (isMeasured || isArrival):
		from.Timestamp = t
	default: // the rows without a time form groups, too
		missing := &syntax.IsNull{Pos: at, X: b.shared(t), Not: false}
		from.Timestamp = firstOfAll(&syntax.CastExpr{Pos: at, X: b.shared(t), Kind: windows.Datetime, Try: false}, &syntax.Literal{Pos: at, Value: windows.DatetimeOf(0)})
		start = &syntax.CaseExpr{Pos: at, Whens: []syntax.When{{Cond: &syntax.UnaryExpr{Pos: at, Op: "NOT", X: missing}, Then: start}}}
		s.Group = append(s.Group, syntax.GroupItem{Pos: at, Expr: missing})
	}
	text := fullText(f)
	replace := func(x syntax.Expr) syntax.Expr {
		y, _ := syntax.RewriteWhole(x, func(y syntax.Expr) (syntax.Expr, bool) {
			if syntax.IsBucketCall(y) && strings.EqualFold(fullText(y), text) {
				return start, true
			}
			return y, syntax.IsAggregateCall(y)
		}, syntax.KeepColumn)
		return y
	}
	s.Items = slices.Clone(s.Items)
	for i := range s.Items {
		s.Items[i].Expr = replace(s.Items[i].Expr)
	}
	s.Group = slices.DeleteFunc(s.Group, func(g syntax.GroupItem) bool {
		other, _ := b.windowIn(g.Expr)
		return other != nil && strings.EqualFold(fullText(other), text)
	})
	s.From, s.Having, s.Bounds = &from, replace(s.Having), &at
	s.Group = append(s.Group, syntax.GroupItem{Pos: at, Windows: []*syntax.WindowDef{w}})
	return true
}

// usesTimestamp reports whether a query reads System.Timestamp(), which TIMESTAMP BY would change.
func usesTimestamp(s *syntax.Select) (uses bool) {
	syntax.VisitQuery(s, func(x syntax.Expr) bool {
		uses = uses || isRowTime(x)
		return !uses
	})
	return uses
}

// windowIn returns the bucket call in a group key and the window with the same edges, or nil. The key may wrap
// the call in functions that give different values for different buckets.
func (b *binder) windowIn(key syntax.Expr) (*syntax.Call, *syntax.WindowDef) {
	local := false
	for {
		f, _ := key.(*syntax.Call)
		switch {
		case f == nil:
			return nil, nil
		case syntax.IsBucketCall(f):
			if k, err := constantCompiler().bucketOf(f); err == nil && (!local || k.Width.Ticks == 0) {
				return f, b.windowOf(f.Pos, k)
			}
			return nil, nil
		case syntax.EqualNames(f.Name, "TO_TIMESTAMP") && len(f.Args) == 1:
			key = f.Args[0]
		case f.Name == syntax.AtTimeZone && syntax.LiteralOf(f.Args[1]) != nil: // an hour can occur twice, but a day cannot
			key, local = f.Args[0], true
		case isEpochCall(f):
			key = f.Args[1]
		default:
			return nil, nil
		}
	}
}

func isEpochCall(f *syntax.Call) bool {
	return syntax.EqualNames(f.Name, "DATE_PART") && len(f.Args) == 2 && syntax.LiteralOf(f.Args[0]) != nil && syntax.EqualNames(syntax.LiteralOf(f.Args[0]).Value.Str(), "epoch")
}

// windowOf returns the tumbling window with the edges of a bucket, or nil if there is none.
func (b *binder) windowOf(at syntax.Pos, k bucket) *syntax.WindowDef {
	w := &syntax.WindowDef{Pos: at, Kind: syntax.Tumbling}
	width := k.Width.Length()
	switch {
	case k.Zone == nil:
	case width%windows.Day == 0:
		w.Zone = syntax.TextAt(at, k.zoneName)
	case windows.Hour%width != 0 || !b.hasWholeHours(k.Zone):
		return nil
	}
	if n := k.Width.Months; n != 0 {
		month, offset := k.OriginMonth()
		if offset != 0 || n > 12*maxYears {
			return nil
		}
		w.Size, w.Offset = syntax.Span{Pos: at, Unit: syntax.UnitMonth, N: n}, &syntax.Span{Pos: at, Unit: syntax.UnitMonth, N: (month - 12) % n} // windows count from the year 1
		return w
	}
	offset := (k.Origin - windows.Origin) % width
	if width > maxSpan || width%windows.Microsecond != 0 || offset%windows.Microsecond != 0 || w.Zone != nil && offset%windows.Day != 0 {
		return nil
	}
	w.Size, w.Offset = syntax.Span{Pos: at, Unit: syntax.UnitMicrosecond, N: int64(width / windows.Microsecond)}, &syntax.Span{Pos: at, Unit: syntax.UnitMicrosecond, N: int64(offset / windows.Microsecond)}
	return w
}

// hasWholeHours reports whether the hours of a zone have begun with those of UTC since 1980, so that its
// shorter buckets are those of UTC.
func (b *binder) hasWholeHours(zone windows.Zone) bool {
	const year = 365 * windows.Day
	for t := 10 * year; t < min(b.o.Now, 100*year)+year; t += year / 4 {
		if (civil.Local(t, zone)-t)%windows.Hour != 0 {
			return false
		}
	}
	return true
}

// asBucket recognizes floor(extract(epoch from t) / n) * n, by which Grafana groups, and returns it as the epoch
// of a bucket. It returns nil for any other product.
func (b *binder) asBucket(x *syntax.BinaryExpr) syntax.Expr {
	floor, _ := x.X.(*syntax.Call)
	if floor == nil || !syntax.EqualNames(floor.Name, "FLOOR") || len(floor.Args) != 1 {
		return nil
	}
	quotient, _ := floor.Args[0].(*syntax.BinaryExpr)
	if quotient == nil || quotient.Op != "/" {
		return nil
	}
	epoch, _ := quotient.X.(*syntax.Call)
	n, _ := quotient.Y.(*syntax.Literal)
	factor, _ := x.Y.(*syntax.Literal)
	if epoch == nil || n == nil || factor == nil || !isEpochCall(epoch) || !b.types[epoch.Args[1]].IsTime() || !isNumber(&n.Value) || !Equal(&n.Value, &factor.Value) {
		return nil
	}
	if width, ok := civil.FromSeconds(asFloat(&n.Value)); !ok || !width.IsWidth() || civil.Seconds(width.Ticks) != asFloat(&n.Value) {
		return nil
	}
	bin := syntax.CallOf(x.Pos, "DATE_BIN", syntax.CallOf(x.Pos, syntax.IntervalFunction, n), epoch.Args[1], &syntax.Literal{Pos: x.Pos, Value: windows.DatetimeOf(0)})
	return b.typed(syntax.CallOf(x.Pos, "DATE_PART", epoch.Args[0], b.typed(bin, syntax.TypeTimestamp)), syntax.TypeNumeric)
}
