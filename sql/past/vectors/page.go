package vectors

import (
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Page shows the columns of the current page of one source as the terms of a query.
type Page struct {
	history.Page
	// All has all rows of the page.
	All history.RowSet
	// Measured says that the time of a row is its time of measurement, and not its arrival.
	Measured bool

	// Labeled says that the rows are those of windows, which Periods may describe.
	Labeled bool
	Periods history.Periods

	// State is the $state of all rows, or "" if they may differ.
	State string

	// TwinOf returns a twin column of a device, as [sql.Envelope.Twin] has it, or false if the value can differ
	// between the device's rows in the current part. The text is valid only during the call.
	TwinOf func(device string, path []string) (windows.Value, bool, error)

	paths                    [][]string
	arrival, measured, start derivedVector // of ticks
	times                    []int64       // of measurement; nil until MeasuredAt needs them
	nothing                  history.Vector
	classTable               classTable
}

// derivedVector is computed from the vectors of the current page, when it is first needed.
type derivedVector struct {
	history.Vector
	loaded bool
}

// NewPage returns a Page for the pages of a filter with these Fields.
func NewPage(fields [][]string) *Page { return &Page{paths: fields} }

// Reset moves to another page.
func (p *Page) Reset(page history.Page) {
	p.Page, p.All, p.arrival.loaded, p.measured.loaded = page, history.FirstRows(page.Rows()), false, false
	p.start.loaded, p.times = false, nil
}

// Column returns the column of a path, which must be among the filter's fields.
func (p *Page) Column(path []string) int {
	return slices.IndexFunc(p.paths, func(other []string) bool { return slices.Equal(path, other) })
}

// term is a [sql.Term] with the column of its path, which is -1 if it has no path.
type term struct {
	origin sql.Origin
	column int
}

func (p *Page) termOf(t sql.Term) term {
	if t.Path == nil {
		return term{t.Origin, -1}
	}
	return term{t.Origin, p.Column(t.Path)}
}

// HasPeriods reports whether the columns tell the windows of the rows.
func (p *Page) HasPeriods() bool { return p.Labeled && !p.Bounds(history.SpanColumn).Empty }

// PeriodAt returns the window of a row of a page that [Page.HasPeriods].
func (p *Page) PeriodAt(row int) (windows.Span, error) {
	starts, err := p.startTimes()
	if err != nil {
		return windows.Span{}, err
	}

	end, err := p.MeasuredAt(row)
	return windows.Span{After: windows.Tick(starts.Ints[row]), Until: end}, err
}

// isStored reports whether a term has a column with statistics.
func (t term) isStored() bool { return t.origin == 0 || t.isTime() }

// isMeasured reports whether a term is the time of measurement in the current page.
func (p *Page) isMeasured(t term) bool {
	return t.origin == sql.FromMeasured || t.isPeriod() || (t.origin == sql.FromClock && p.Measured)
}

// hasEvenLag reports whether the bounds of all times are as tight as those of the arrival time.
func (p *Page) hasEvenLag() bool {
	lag, span := p.Bounds(history.LagColumn), p.Bounds(history.SpanColumn)
	return lag.MinInt == lag.MaxInt && span.MinInt == span.MaxInt
}

func (t term) isTime() bool { return t.origin >= sql.FromArrival }

func (t term) isPeriod() bool { return t.origin >= sql.FromStart }

// kindOf returns the kind of the term's vector, for a column of a type.
func (t term) kindOf(column history.FieldType) windows.Kind {
	if t.isTime() {
		return windows.Datetime
	}
	return [...]windows.Kind{history.Number: windows.Float, history.Integer: windows.Bigint, history.Text: coded, history.Boolean: windows.Bit}[column]
}

// limit returns the lower or the upper bound of a term's numbers or times, and NULL for other values.
func (t term) limit(b *history.Bounds, upper bool) windows.Value {
	x, n := b.MinFloat, b.MinInt
	if upper {
		x, n = b.MaxFloat, b.MaxInt
	}
	switch t.kindOf(b.Type) {
	case windows.Float:
		return windows.FloatOf(x)
	case windows.Bigint:
		return windows.BigintOf(n)
	case windows.Datetime:
		return windows.DatetimeOf(windows.Tick(n))
	}
	return windows.Value{}
}

// bounds returns the statistics of a term. Those of a time are ticks.
func (p *Page) bounds(t term) history.Bounds {
	switch {
	case t.origin == sql.FromSender:
		return history.Bounds{Type: history.Text}
	case t.isTime():
		b := p.Bounds(history.TimeColumn)
		b.MinInt, b.MaxInt = ticks(b.MinInt), ticks(b.MaxInt)
		if p.isMeasured(t) {
			lag := p.Bounds(history.LagColumn)
			b.MinInt, b.MaxInt = b.MinInt+lag.MinInt, b.MaxInt+lag.MaxInt
		}
		if t.origin == sql.FromStart {
			span := p.Bounds(history.SpanColumn)
			b.MinInt, b.MaxInt = b.MinInt-span.MaxInt, b.MaxInt-span.MinInt
		}
		return b
	case t.column < 0:
		return history.Bounds{Empty: true}
	}
	return p.Bounds(t.column)
}

// ticks converts Unix milliseconds. A row with a time beyond the range of datetimes is never stored in
// columns, so the result only has to keep its order.
func ticks(ms int64) int64 {
	const first, last = int64(windows.MinTick / windows.Millisecond), int64(windows.MaxTick/windows.Millisecond) + 1
	return min(max(ms, first), last) * int64(windows.Millisecond)
}

// vector returns the values of a term. Every value that a loop reads comes from here.
func (p *Page) vector(t term) (*history.Vector, error) {
	switch {
	case t.origin == sql.FromSender:
		return p.Vector(history.KeyColumn)
	case t.origin == sql.FromStart:
		return p.startTimes()
	case p.isMeasured(t):
		return p.measuredTimes()
	case t.isTime():
		return p.arrivalTimes()
	case t.column < 0 || p.Bounds(t.column).Empty:
		return &p.nothing, nil
	}
	return p.Vector(t.column)
}

func (p *Page) arrivalTimes() (*history.Vector, error) {
	if !p.arrival.loaded {
		v, err := p.Vector(history.TimeColumn)
		if err != nil {
			return nil, err
		}
		times := p.arrival.resetTimes(p)
		for i, ms := range v.Ints[:len(times)] {
			times[i] = ms * int64(windows.Millisecond)
		}
	}
	return &p.arrival.Vector, nil
}

func (p *Page) measuredTimes() (*history.Vector, error) {
	arrival, err := p.arrivalTimes()
	if b := p.Bounds(history.LagColumn); err != nil || b.MinInt == 0 && b.MaxInt == 0 {
		return arrival, err
	}
	if !p.measured.loaded {
		lag, err := p.Vector(history.LagColumn)
		if err != nil {
			return nil, err
		}
		times := p.measured.resetTimes(p)
		for i := range times {
			times[i] = arrival.Ints[i] + lag.Ints[i]
		}
	}
	return &p.measured.Vector, nil
}

func (p *Page) startTimes() (*history.Vector, error) {
	if p.start.loaded {
		return &p.start.Vector, nil
	}

	ends, err := p.measuredTimes()
	b := p.Bounds(history.SpanColumn)
	if err != nil || b.Empty { // without that column, all rows are unknown
		return ends, err
	}

	starts := p.start.resetTimes(p)
	if b.MinInt == b.MaxInt {
		for i, end := range ends.Ints[:len(starts)] {
			starts[i] = end - b.MinInt
		}
		return &p.start.Vector, nil
	}

	spans, err := p.Vector(history.SpanColumn)
	if err != nil {
		return nil, err
	}
	for i := range starts {
		starts[i] = ends.Ints[i] - spans.Ints[i]
	}
	return &p.start.Vector, nil
}

// resetTimes marks the vector as loaded, and returns the room for its times.
func (v *derivedVector) resetTimes(p *Page) []int64 {
	v.loaded, v.Type, v.Present, v.Ints = true, history.Integer, p.All, resized(v.Ints, p.Rows())
	return v.Ints
}

// Present returns the rows in which the vector of a column has a value. It reads the column only if the
// statistics do not tell.
func (p *Page) Present(column int) (*history.RowSet, error) {
	t := term{column: column}
	if p.bounds(t).Full {
		return &p.All, nil
	}
	v, err := p.vector(t)
	if err != nil {
		return nil, err
	}
	return &v.Present, nil
}

// addUnknown adds the rows for which the vector of a term is not the term's value.
func (p *Page) addUnknown(rows *history.RowSet, t term) error {
	lacksState := t.origin == sql.FromState && p.State == ""
	if lacksState || (t.isPeriod() && !p.HasPeriods()) {
		*rows = p.All
		return nil
	}
	if t.column < 0 {
		return nil
	}
	if t.origin != 0 { // a member hides the envelope's value
		hidden, err := p.Present(t.column)
		if err != nil {
			return err
		}
		rows.Or(hidden)
	}
	return p.AddUnstored(rows, t.column)
}

// KeepMeasured removes the rows that were not measured in a period. If member is not nil, that member of the
// payload may be the time of a row, and the rows that have it are added to single instead.
func (p *Page) KeepMeasured(rows *history.RowSet, period windows.Span, member []string, single *history.RowSet) error {
	t := p.termOf(sql.Term{Path: member, Origin: sql.FromMeasured})
	if err := p.addUnknown(single, t); err != nil {
		return err
	}

	b := p.bounds(t)
	wanted := interval{lowInt: int64(period.First()), highInt: int64(period.Last())}
	all, none := cover([]interval{wanted}, &b)
	if all {
		return nil
	}
	var within history.RowSet
	if !none {
		times, err := p.vector(t)
		if err != nil {
			return err
		}
		history.AddBetween(&within, times.Ints, wanted.lowInt, wanted.highInt)
	}
	rows.And(&within)
	return nil
}

// MeasuredAt returns the time of measurement of a row, apart from any member of the payload.
func (p *Page) MeasuredAt(row int) (windows.Tick, error) {
	if p.times == nil {
		v, err := p.measuredTimes()
		if err != nil {
			return 0, err
		}
		p.times = v.Ints
	}
	return windows.Tick(p.times[row]), nil
}

// Value returns the value of a row in the vector of a field, as a scanner would have parsed it.
func Value(v *history.Vector, row int) windows.Value {
	switch {
	case !v.Present.Has(row):
		return windows.Value{}
	case v.Type == history.Integer:
		return windows.BigintOf(v.Ints[row])
	case v.Type == history.Boolean:
		return windows.BitOf(v.Codes[row] == 1)
	case v.Type == history.Text:
		return textOf(v.Texts[v.Codes[row]])
	case v.Integers != nil && v.Integers.Has(row):
		return windows.BigintOf(int64(v.Floats[row]))
	}
	return windows.FloatOf(v.Floats[row])
}
