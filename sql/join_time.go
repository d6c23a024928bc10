package sql

import (
	"math"
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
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
func timeOf(at syntax.Pos, source string) syntax.Expr {
	return &syntax.Call{Pos: at, Name: "System.Timestamp", Args: []syntax.Expr{&syntax.ColumnRef{Pos: at, Path: []string{source}}}}
}

// elapsed is a DATEDIFF of two sources.
type elapsed struct {
	pos      syntax.Pos
	unit     windows.Tick
	from, to *joinSource
	absolute bool // within ABS
}

// elapsed recognizes a DATEDIFF of two sources, with or without ABS around it.
func (s *joinScope) elapsed(x syntax.Expr) (elapsed, bool) {
	f, ok := x.(*syntax.Call)
	if ok && syntax.EqualNames(f.Name, "ABS") && len(f.Args) == 1 {
		e, ok := s.elapsed(f.Args[0])
		e.absolute = true
		return e, ok
	}
	if !ok || !syntax.EqualNames(f.Name, "DATEDIFF") || len(f.Args) != 3 {
		return elapsed{}, false
	}
	e := elapsed{pos: f.Pos, from: s.stream(f.Args[1]), to: s.stream(f.Args[2])}
	if e.from == nil || e.to == nil {
		return elapsed{}, false
	}
	part, err := datePart(f)
	if e.unit = part.Fixed(); err == nil && e.unit == 0 {
		err = syntax.ErrorAt(f.Args[0].Position(), "day, hour, minute, second, millisecond or microsecond",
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
func (e elapsed) value(exact bool) syntax.Expr {
	divided := func(x syntax.Expr, by windows.Value) syntax.Expr {
		return &syntax.BinaryExpr{Pos: e.pos, Op: "/", X: x, Y: &syntax.Literal{Pos: e.pos, Value: by}}
	}
	var x syntax.Expr = &syntax.Call{Pos: e.pos, Name: "DATEDIFF", Args: []syntax.Expr{
		&syntax.ColumnRef{Pos: e.pos, Path: []string{syntax.UnitNanosecond.String()}}, timeOf(e.pos, e.from.name), timeOf(e.pos, e.to.name),
	}}
	if exact {
		x = divided(x, windows.FloatOf(float64(e.unit*100)))
	} else {
		x = divided(x, windows.BigintOf(int64(e.unit*100)))
	}
	if e.absolute {
		x = &syntax.Call{Pos: e.pos, Name: "ABS", Args: []syntax.Expr{x}}
	}
	return x
}

// timeBound limits the time of a joined source minus the time of an earlier source, inclusively.
type timeBound struct {
	pos     syntax.Pos
	earlier *joinSource
	lo, hi  windows.Tick
	// time is the time of the earlier source. It is lifted with the rest of the query.
	time syntax.Expr
}

// mirrored has the operator that compares the same with its operands exchanged.
var mirrored = map[string]string{"=": "=", "<": ">", "<=": ">=", ">": "<", ">=": "<="}

// comparedTime recognizes a condition that compares a DATEDIFF of two sources with constants, and
// returns the range of the DATEDIFF.
func (s *joinScope) comparedTime(x syntax.Expr) (e elapsed, lo, hi windows.Tick, ok bool) {
	lo, hi = -unbounded, unbounded
	limit := func(op string, x syntax.Expr) bool {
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
	case *syntax.Between:
		e, ok = s.elapsed(x.X)
		ok = ok && !x.Not && limit(">=", x.Lo) && limit("<=", x.Hi)
	case *syntax.BinaryExpr:
		if e, ok = s.elapsed(x.X); ok {
			ok = limit(x.Op, x.Y)
		} else if e, ok = s.elapsed(x.Y); ok {
			ok = limit(mirrored[x.Op], x.X)
		}
	}
	return e, lo, hi, ok
}

// number evaluates a constant expression that is a number.
func (s *joinScope) number(x syntax.Expr) (float64, bool) {
	code, err := s.newCompiler(&syntax.Select{From: &syntax.SourceItem{}}, true).expr(x)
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
func (s *joinScope) takeBounds(source *joinSource, on syntax.Expr) (rest syntax.Expr) {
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
func (s *joinScope) settleRange(source *joinSource, j *syntax.Join) {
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

func (s *joinScope) checkRange(source *joinSource, j *syntax.Join, lo, hi windows.Tick) error {
	earlier := s.sources[0]
	if len(source.bounds) > 0 {
		earlier = source.bounds[0].earlier
	}
	example := "DATEDIFF(second, " + earlier.spelled() + ", " + source.spelled() + ") BETWEEN 0 AND 60"
	declare := ""
	if source.step == nil {
		declare = ", or declare " + syntax.Clip(j.Item.Name) + " under references"
	}
	switch {
	case j.Kind == "CROSS":
		return syntax.ErrorOf(errkind.NotSupported, j.Pos, "", "CROSS JOIN of two streams is not supported; write JOIN … ON %s%s", example, declare)
	case len(source.bounds) == 0 && hasDateDiff(j.On):
		return syntax.ErrorAt(j.Pos, "", "the JOIN has no time bound, because DATEDIFF bounds a join only if it has the names of the two sources, is compared with constants, and is connected to the rest of ON by AND; write AND %s", example)
	case len(source.bounds) == 0:
		return syntax.ErrorAt(j.Pos, "", "the JOIN has no time bound; add AND %s to its ON%s", example, declare)
	}
	at := source.bounds[0].pos
	if lo < -unbounded/2 || hi > unbounded/2 {
		return syntax.ErrorAt(at, "", "the time bound of the JOIN is open at one end; give both ends, as in %s", example)
	}
	for _, b := range source.bounds {
		if b.lo > b.hi || lo > hi {
			return syntax.ErrorAt(b.pos, "", "no rows can satisfy the time bound of the JOIN; write the smaller number first, as in %s", example)
		}
		for _, end := range [...]windows.Tick{max(b.lo, -b.lo), max(b.hi, -b.hi)} {
			if end > maxJoinBound && end < unbounded/2 {
				return syntax.ErrorAt(b.pos, "at most 7 days in either direction", "the time bound of the JOIN is too long")
			}
		}
	}
	return nil
}

func hasDateDiff(x syntax.Expr) (found bool) {
	_, _ = syntax.RewriteWhole(x, func(x syntax.Expr) (syntax.Expr, bool) {
		f, ok := x.(*syntax.Call)
		found = found || ok && syntax.EqualNames(f.Name, "DATEDIFF")
		return x, found
	}, syntax.KeepColumn)
	return found
}

// conditions returns the conditions that AND connects in a clause, which may be nil.
func conditions(x syntax.Expr) []syntax.Expr {
	if x == nil {
		return nil
	}
	return conjuncts(nil, x, map[syntax.Expr]bool{})
}
