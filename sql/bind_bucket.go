package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
)

// chooseWindow gives a block with groups its window.
//
// A total keeps all of its groups in memory until the end. If one key is a bucket of a time, such as
// date_trunc('hour', time), that key becomes a tumbling window instead, whose groups end with the window. Without
// such a key, the window is the whole range.
func (b *binder) chooseWindow(s *selectStmt, k *block) {
	isWindow := func(g groupItem) bool {
		f, _ := g.expr.(*call)
		return g.expr == nil || s.isSnapshot(g.expr) && !f.ofRecord
	}
	if slices.ContainsFunc(s.group, isWindow) {
		return
	}
	// A constant divides no rows, and as a key it would no longer count as a constant in SELECT.
	varying := slices.DeleteFunc(slices.Clone(s.group), func(g groupItem) bool { return literalOf(g.expr) != nil })
	if len(varying) > 0 {
		s.group = varying
	}
	for i := range s.group {
		if k.scans && b.groupByWindow(s, i, k) {
			return
		}
	}
	s.groupWholeRange()
}

// groupByWindow replaces a key that is a bucket with a window, and reports whether that was possible.
func (b *binder) groupByWindow(s *selectStmt, key int, k *block) bool {
	f, w := b.windowIn(s.group[key].expr)
	if w == nil {
		return false
	}
	at, t := f.Pos, f.args[1]
	var start expr = callOf(at, "System.WindowStart")
	path, from := columnPath(t), *s.from
	isArrival := len(path) == 1 && equalNames(path[0], builtinNames[builtinEnqueued])
	isMeasured := slices.Equal(path, []string{measuredColumn})
	switch ofDevices := from.name == DevicesSource; {
	case isRowTime(t):
	case ofDevices && from.timestamp == nil && (isMeasured && b.o.Measured || isArrival && !b.o.Measured):
		b.out.FollowsRange = true
	case k.streams || usesTimestamp(s):
		return false
	case ofDevices && (isMeasured || isArrival):
		from.timestamp = t
	default: // the rows without a time form groups, too
		missing := &isNull{at, b.shared(t), false}
		from.timestamp = firstOfAll(&castExpr{at, b.shared(t), windows.Datetime, false}, &literal{at, windows.DatetimeOf(0)})
		start = &caseExpr{Pos: at, whens: []when{{&unaryExpr{at, "NOT", missing}, start}}}
		s.group = append(s.group, groupItem{pos: at, expr: missing})
	}
	text := fullText(f)
	replace := func(x expr) expr {
		y, _ := rewriteWhole(x, func(y expr) (expr, bool) {
			if isBucketCall(y) && strings.EqualFold(fullText(y), text) {
				return start, true
			}
			return y, isAggregateCall(y)
		}, keepColumn)
		return y
	}
	s.items = slices.Clone(s.items)
	for i := range s.items {
		s.items[i].expr = replace(s.items[i].expr)
	}
	s.group = slices.DeleteFunc(s.group, func(g groupItem) bool {
		other, _ := b.windowIn(g.expr)
		return other != nil && strings.EqualFold(fullText(other), text)
	})
	s.from, s.having, s.bounds = &from, replace(s.having), &at
	s.group = append(s.group, groupItem{pos: at, windows: []*windowDef{w}})
	return true
}

// usesTimestamp reports whether a query reads System.Timestamp(), which TIMESTAMP BY would change.
func usesTimestamp(s *selectStmt) (uses bool) {
	visitQuery(s, func(x expr) bool {
		uses = uses || isRowTime(x)
		return !uses
	})
	return uses
}

// windowIn returns the bucket call in a group key and the window with the same edges, or nil. The key may wrap
// the call in functions that give different values for different buckets.
func (b *binder) windowIn(key expr) (*call, *windowDef) {
	local := false
	for {
		f, _ := key.(*call)
		switch {
		case f == nil:
			return nil, nil
		case isBucketCall(f):
			if k, err := constantCompiler().bucketOf(f); err == nil && (!local || k.Width.Ticks == 0) {
				return f, b.windowOf(f.Pos, k)
			}
			return nil, nil
		case equalNames(f.name, "TO_TIMESTAMP") && len(f.args) == 1:
			key = f.args[0]
		case f.name == atTimeZone && literalOf(f.args[1]) != nil: // an hour can occur twice, but a day cannot
			key, local = f.args[0], true
		case isEpochCall(f):
			key = f.args[1]
		default:
			return nil, nil
		}
	}
}

func isEpochCall(f *call) bool {
	return equalNames(f.name, "DATE_PART") && len(f.args) == 2 && literalOf(f.args[0]) != nil && equalNames(literalOf(f.args[0]).value.Str(), "epoch")
}

// windowOf returns the tumbling window with the edges of a bucket, or nil if there is none.
func (b *binder) windowOf(at Pos, k bucket) *windowDef {
	w := &windowDef{pos: at, kind: tumbling}
	width := k.Width.Length()
	switch {
	case k.Zone == nil:
	case width%windows.Day == 0:
		w.zone = textAt(at, k.zoneName)
	case windows.Hour%width != 0 || !b.hasWholeHours(k.Zone):
		return nil
	}
	if n := k.Width.Months; n != 0 {
		month, offset := k.OriginMonth()
		if offset != 0 || n > 12*maxYears {
			return nil
		}
		w.size, w.offset = span{at, unitMonth, n}, &span{at, unitMonth, (month - 12) % n} // windows count from the year 1
		return w
	}
	offset := (k.Origin - windows.Origin) % width
	if width > maxSpan || width%windows.Microsecond != 0 || offset%windows.Microsecond != 0 || w.zone != nil && offset%windows.Day != 0 {
		return nil
	}
	w.size, w.offset = span{at, unitMicrosecond, int64(width / windows.Microsecond)}, &span{at, unitMicrosecond, int64(offset / windows.Microsecond)}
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
func (b *binder) asBucket(x *binaryExpr) expr {
	floor, _ := x.x.(*call)
	if floor == nil || !equalNames(floor.name, "FLOOR") || len(floor.args) != 1 {
		return nil
	}
	quotient, _ := floor.args[0].(*binaryExpr)
	if quotient == nil || quotient.op != "/" {
		return nil
	}
	epoch, _ := quotient.x.(*call)
	n, _ := quotient.y.(*literal)
	factor, _ := x.y.(*literal)
	if epoch == nil || n == nil || factor == nil || !isEpochCall(epoch) || !b.types[epoch.args[1]].isTime() || !isNumber(&n.value) || !Equal(&n.value, &factor.value) {
		return nil
	}
	if width, ok := civil.FromSeconds(asFloat(&n.value)); !ok || !width.IsWidth() || civil.Seconds(width.Ticks) != asFloat(&n.value) {
		return nil
	}
	bin := callOf(x.Pos, "DATE_BIN", callOf(x.Pos, intervalFunction, n), epoch.args[1], &literal{x.Pos, windows.DatetimeOf(0)})
	return b.typed(callOf(x.Pos, "DATE_PART", epoch.args[0], b.typed(bin, TypeTimestamp)), TypeNumeric)
}
