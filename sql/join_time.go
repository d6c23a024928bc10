package sql

import (
	"math"
	"slices"

	"github.com/gemello/gemello/windows"
)

// DATEDIFF(unit, a, b) with the names of two sources is the time that has elapsed from the row of
// a to the row of b. Unlike DATEDIFF of two datetimes, it does not count the boundaries of the unit.

const (
	// maxJoinBound is how far apart the rows of a join may be.
	maxJoinBound = 7 * windows.Day
	// unbounded stands for the missing end of a range. Sums of a few such ends do not overflow.
	unbounded windows.Tick = 1 << 56
)

// timeOf is the time of a source's row. Users cannot write it.
func timeOf(at Pos, source string) expr {
	return &call{Pos: at, name: "System.Timestamp", args: []expr{&columnRef{Pos: at, path: []string{source}}}}
}

// elapsed is a DATEDIFF of two sources.
type elapsed struct {
	pos      Pos
	unit     windows.Tick
	from, to *joinSource
	absolute bool // within ABS
}

// elapsed recognizes a DATEDIFF of two sources, with or without ABS around it.
func (s *joinScope) elapsed(x expr) (elapsed, bool) {
	f, ok := x.(*call)
	if ok && equalNames(f.name, "ABS") && len(f.args) == 1 {
		e, ok := s.elapsed(f.args[0])
		e.absolute = true
		return e, ok
	}
	if !ok || !equalNames(f.name, "DATEDIFF") || len(f.args) != 3 {
		return elapsed{}, false
	}
	e := elapsed{pos: f.Pos, from: s.stream(f.args[1]), to: s.stream(f.args[2])}
	if e.from == nil || e.to == nil {
		return elapsed{}, false
	}
	part, err := datePart(f)
	if e.unit = part.fixed(); err == nil && e.unit == 0 {
		err = errorAt(f.args[0].position(), "day, hour, minute, second, millisecond or microsecond",
			"the time between two joined rows cannot be measured in the unit %s", part)
	}
	if err != nil {
		s.faults.add(err)
		e.unit = windows.Second
	}
	return e, true
}

// value returns the elapsed time in its unit. That is a whole number, rounded towards zero, unless
// exact is set. Comparisons use the exact number, so that they mean the same in ON and in WHERE.
func (e elapsed) value(exact bool) expr {
	divided := func(x expr, by windows.Value) expr { return &binaryExpr{e.pos, "/", x, &literal{e.pos, by}} }
	var x expr = &call{Pos: e.pos, name: "DATEDIFF", args: []expr{
		&columnRef{Pos: e.pos, path: []string{unitNanosecond.String()}}, timeOf(e.pos, e.from.name), timeOf(e.pos, e.to.name),
	}}
	if exact {
		x = divided(x, windows.FloatOf(float64(e.unit*100)))
	} else {
		x = divided(x, windows.BigintOf(int64(e.unit*100)))
	}
	if e.absolute {
		x = &call{Pos: e.pos, name: "ABS", args: []expr{x}}
	}
	return x
}

// timeBound limits the time of a joined source minus the time of an earlier source, inclusively.
type timeBound struct {
	pos     Pos
	earlier *joinSource
	lo, hi  windows.Tick
	// time is the time of the earlier source. It is lifted with the rest of the query.
	time expr
}

// mirrored has the operator that compares the same with its operands exchanged.
var mirrored = map[string]string{"=": "=", "<": ">", "<=": ">=", ">": "<", ">=": "<="}

// comparedTime recognizes a condition that compares a DATEDIFF of two sources with constants, and
// returns the range of the DATEDIFF.
func (s *joinScope) comparedTime(x expr) (e elapsed, lo, hi windows.Tick, ok bool) {
	lo, hi = -unbounded, unbounded
	limit := func(op string, x expr) bool {
		n, ok := s.number(x)
		t := max(min(n*float64(e.unit), float64(unbounded)), -float64(unbounded))
		if whole := math.Round(t); math.Abs(t-whole) < 1e-3 { // 0.1 seconds is not exact as a float
			t = whole
		}
		switch below, above := windows.Tick(math.Floor(t)), windows.Tick(math.Ceil(t)); op {
		case "=":
			lo, hi = above, below
		case "<":
			hi = above - 1
		case "<=":
			hi = below
		case ">":
			lo = below + 1
		case ">=":
			lo = above
		default:
			return false
		}
		return ok
	}
	switch x := x.(type) {
	case *between:
		e, ok = s.elapsed(x.x)
		ok = ok && !x.not && limit(">=", x.lo) && limit("<=", x.hi)
	case *binaryExpr:
		if e, ok = s.elapsed(x.x); ok {
			ok = limit(x.op, x.y)
		} else if e, ok = s.elapsed(x.y); ok {
			ok = limit(mirrored[x.op], x.x)
		}
	}
	return e, lo, hi, ok
}

// number evaluates a constant expression that is a number.
func (s *joinScope) number(x expr) (float64, bool) {
	code, err := s.newCompiler(&selectStmt{from: &sourceItem{}}, true).expr(x)
	if err != nil || !code.constant() {
		return 0, false
	}
	v := code.value()
	if v.Kind() == windows.Bigint {
		return float64(v.Bigint()), true
	}
	return v.Float(), v.Kind() == windows.Float
}

// takeBounds moves the time bounds of a join from its condition to its source, and returns the rest
// of the condition.
func (s *joinScope) takeBounds(source *joinSource, on expr) (rest expr) {
	for _, x := range conditions(on) {
		e, lo, hi, ok := s.comparedTime(x)
		if !ok || (e.from == source) == (e.to == source) {
			rest = and(rest, x)
			continue
		}
		if e.absolute {
			if lo > 0 { // a gap in the middle of the range
				rest = and(rest, x)
			}
			lo = -hi
		}
		earlier := e.from
		if earlier == source {
			earlier, lo, hi = e.to, -hi, -lo
		}
		if i := slices.IndexFunc(source.bounds, func(b timeBound) bool { return b.earlier == earlier }); i >= 0 {
			b := &source.bounds[i]
			b.lo, b.hi = max(b.lo, lo), min(b.hi, hi)
		} else {
			source.bounds = append(source.bounds, timeBound{e.pos, earlier, lo, hi, timeOf(e.pos, earlier.name)})
		}
	}
	return rest
}

// settleRange sets the range of a source's time relative to the rows that it is joined with, and
// reports a range that is missing, empty or too long. It then updates how far the time of each
// source can lag behind the time of a joined row, which is that of its latest part.
func (s *joinScope) settleRange(source *joinSource, j *join) {
	lo, hi := -unbounded, unbounded
	for _, b := range source.bounds {
		lo, hi = max(lo, b.lo-b.earlier.lag), min(hi, b.hi)
	}
	if err := s.checkRange(source, j, lo, hi); err != nil {
		s.faults.add(err)
		lo, hi = 0, 0
	}
	for _, earlier := range s.sources {
		earlier.lag += max(hi, 0)
	}
	source.lo, source.hi, source.lag = lo, hi, max(-lo, 0)
}

func (s *joinScope) checkRange(source *joinSource, j *join, lo, hi windows.Tick) error {
	earlier := s.sources[0]
	if len(source.bounds) > 0 {
		earlier = source.bounds[0].earlier
	}
	example := "DATEDIFF(second, " + earlier.spelled() + ", " + source.spelled() + ") BETWEEN 0 AND 60"
	declare := ""
	if source.step == nil {
		declare = ", or declare " + clip(j.item.name) + " under references"
	}
	switch {
	case j.kind == "CROSS":
		return errorAt(j.pos, "", "CROSS JOIN of two streams is not supported; write JOIN … ON %s%s", example, declare)
	case len(source.bounds) == 0 && hasDateDiff(j.on):
		return errorAt(j.pos, "", "the JOIN has no time bound, because DATEDIFF bounds a join only if it has the names of the two sources, is compared with constants, and is connected to the rest of ON by AND; write AND %s", example)
	case len(source.bounds) == 0:
		return errorAt(j.pos, "", "the JOIN has no time bound; add AND %s to its ON%s", example, declare)
	}
	at := source.bounds[0].pos
	if lo < -unbounded/2 || hi > unbounded/2 {
		return errorAt(at, "", "the time bound of the JOIN is open at one end; give both ends, as in %s", example)
	}
	for _, b := range source.bounds {
		if b.lo > b.hi || lo > hi {
			return errorAt(b.pos, "", "no rows can satisfy the time bound of the JOIN; write the smaller number first, as in %s", example)
		}
		for _, end := range [...]windows.Tick{max(b.lo, -b.lo), max(b.hi, -b.hi)} {
			if end > maxJoinBound && end < unbounded/2 {
				return errorAt(b.pos, "at most 7 days in either direction", "the time bound of the JOIN is too long")
			}
		}
	}
	return nil
}

func hasDateDiff(x expr) (found bool) {
	_, _ = rewriteWhole(x, func(x expr) (expr, bool) {
		f, ok := x.(*call)
		found = found || ok && equalNames(f.name, "DATEDIFF")
		return x, found
	}, keepColumn)
	return found
}

// conditions returns the conditions that AND connects in a clause, which may be nil.
func conditions(x expr) []expr {
	if x == nil {
		return nil
	}
	return conjuncts(nil, x, map[expr]bool{})
}
