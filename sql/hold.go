package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Hold is the operator of a tumbling or hopping window with HOLD.
type Hold struct {
	// Valid is how long a reading stays valid.
	Valid windows.Tick
	// Lookback is how long before a reading, or before a window, the readings that affect it can be.
	Lookback windows.Tick
	// Labels has a bit for each of the query's Keys that does not tell meters apart: see [labelTracer].
	Labels uint64

	longest windows.Tick // of the windows
}

// Name implements Operator.
func (Hold) Name() string { return "window with HOLD" }

// Reach implements Operator.
func (h Hold) Reach() windows.Tick { return h.longest + h.Lookback }

// Delay implements Operator.
func (h Hold) Delay() windows.Tick { return h.longest + h.Valid }

func (Hold) waiting() Waiting {
	return Waiting{
		Kind: WaitsForEnd, NothingPending: "No record is in an open window or still held",
		NoRow: "the window had no matching record, and no earlier record was still held",
	}
}

func (h Hold) describe(line planLines) {
	line("hold 1 for ", int64(h.Valid))
	if h.Labels != 0 {
		line("labels ", h.Labels)
	}
}

// FixedWindow returns the window on whose edges all rows of the query lie. It returns nil if the
// query has no window, or a sliding or session window.
func (q *Query) FixedWindow() *windows.Window {
	if _, holds := q.Operator.(Hold); q.Operator != nil && !holds {
		return nil
	}
	return q.Window
}

// maxHeldHops bounds the rows that HOLD can make of one record.
const maxHeldHops = 10_000

// heldAggregates are the aggregates that hold their argument in a query with HOLD.
var heldAggregates = map[string]windows.AggregateKind{
	"TIME_AVG": windows.TimeAvg, "TIME_WHEN": windows.TimeWhen, "INCREASE": windows.Increase, "LASTVALUE": windows.LastValue,
	"INTEGRAL": windows.Integral,
}

// needsHold reports whether an aggregate treats the rows of a group as the readings of one device.
func needsHold(kind windows.AggregateKind) bool { return kind.Held() && kind != windows.LastValue }

// hold compiles HOLD, after the query's window.
func (c *compiler) hold(s *syntax.Select, w *syntax.WindowDef) error {
	q, at := c.q, s.Hold.Pos
	valid, err := spanTicks(s.Hold.Span, 1)
	hops := (valid + q.Window.Hop - 1) / q.Window.Hop
	switch {
	case err != nil:
		return err
	case w.Kind != syntax.Tumbling && w.Kind != syntax.Hopping:
		return syntax.ErrorAt(at, "", "HOLD cannot be used with %v; use TumblingWindow or HoppingWindow", w.Kind)
	case s.Grace != nil:
		return syntax.ErrorAt(s.Grace.Pos, "", "GRACE cannot be used with HOLD; remove GRACE, and use the setting repair to correct rows, or delay to wait for late records")
	case hops > maxHeldHops:
		return syntax.ErrorAt(at, "", "HOLD lasts for %d hops of the window, and the limit is 10,000; shorten HOLD, or use a longer window or hop", hops)
	}
	q.Operator = Hold{Valid: valid, Lookback: valid, Labels: q.labelKeys(), longest: q.Window.Longest()}
	q.limits.windows = min(q.limits.windows+int(hops), MaxOverlap)
	q.limits.key = min(q.limits.key, maxKeyRows/q.limits.windows)
	return nil
}

// heldAggregate compiles one of heldAggregates.
func (c *compiler) heldAggregate(x *syntax.Call, kind windows.AggregateKind) (code, error) {
	if !c.holds {
		return code{}, syntax.ErrorAt(x.Pos, "", "%v needs HOLD, which says how long a reading stays valid; add a clause such as HOLD Duration(hour, 1) after GROUP BY with a tumbling or hopping window", kind)
	}

	a := windows.Aggregate{Kind: kind}
	var err error
	switch kind {
	case windows.Increase:
		err = c.counterArguments(x, &a)
	case windows.Integral:
		a.Unit, err = integralUnit(x)
	}
	if err != nil {
		return code{}, err
	}
	return c.single(x, x.Args[0], a)
}

// checkHeld checks the aggregates of a query with HOLD.
func (c *compiler) checkHeld(s *syntax.Select) error {
	q := c.q
	if c.checking || len(c.faults.list)+len(c.compilation.faults.list) > 0 || c.tooComplex != nil {
		return nil // the inputs may be incomplete
	}
	count := len(q.Aggregates)
	for _, a := range q.Aggregates {
		if a.Kind == windows.TimeAvg {
			count++
		}
	}
	if count >= windows.MaxAggregates { // the stage adds the number of records
		return syntax.ErrorAt(s.Hold.Pos, "", "a query with HOLD can have %d aggregates, and TIME_AVG counts as two; split it into several queries", windows.MaxAggregates-1)
	}
	first := slices.IndexFunc(q.Aggregates, func(a windows.Aggregate) bool { return needsHold(a.Kind) })
	if first < 0 {
		return nil
	}
	name := q.Aggregates[first].Kind.String()
	if q.mixesDevices(q.Keys) {
		return syntax.ErrorAt(s.Hold.Pos, "", "%s would mix the readings of several devices into one series; add deviceId to GROUP BY, or compute each device first and combine the results in a second step: %s",
			name, twoSteps(s.Hold.Written))
	}
	if slices.ContainsFunc(q.Input.Inputs, func(in Input) bool { return in.Query.unpacksSeries(q.Input.KeyColumns) }) {
		c.warn(s.Hold.Pos, "all elements of an array get the time of their record, so "+name+" treats them as readings of one instant; "+
			"if they have times of their own, write them to a topic with another pipeline, and read that topic with TIMESTAMP BY")
	}
	return nil
}

// PlainAggregateText is AggregateText without the brackets that an operator puts around its columns.
func (q *Query) PlainAggregateText(i int) string { return detailsOf(q).plain(q.AggregateText(i)) }
