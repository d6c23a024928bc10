package past

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// The units of periods in milliseconds. Each divides the next. The history's files hold hours and days.
const (
	minuteUnit = 60_000
	hourUnit   = 60 * minuteUnit
	dayUnit    = 24 * hourUnit
)

func periodUnits() []int64 { return []int64{1, minuteUnit, 10 * minuteUnit, hourUnit, dayUnit} }

func roundDown(ms, unit int64) int64 { return ms - (ms%unit+unit)%unit }
func roundUp(ms, unit int64) int64   { return roundDown(ms+unit-1, unit) }

// section is a stretch of a range in which all periods begin and end at multiples of a unit.
type section struct {
	windows.Span
	unit int64
}

// sectionsOf divides a range into sections whose unit grows from each end to the middle.
//
// When the range moves, its start thus invalidates only a short period, and seldom a longer one. At its
// end, short periods are added, and are read once more when together they fill the next unit. That keeps
// the number of periods small.
func sectionsOf(from, to int64, units []int64) []section {
	if from >= to {
		return nil
	}
	if len(units) > 1 {
		if lo, hi := roundUp(from, units[1]), roundDown(to, units[1]); lo <= hi {
			return slices.Concat(sectionsOf(from, lo, units[:1]), sectionsOf(lo, hi, units[1:]), sectionsOf(hi, to, units[:1]))
		}
	}
	return []section{{Span: windows.SpanOfMillis(from, to), unit: units[0]}}
}

func (s section) holds(p *period) bool {
	from, to := p.Millis()
	isAligned := from%s.unit == 0 && to%s.unit == 0
	return isAligned && s.Covers(p.Span)
}

// plan returns the parts that a run processes in place of those of its snapshots.
func (f *refresh) plan(r *run, all []*part) ([]*part, error) {
	f.run = r
	for _, p := range all {
		if p.source == history.Devices {
			f.whole = append(f.whole, p)
		} else {
			f.parts = append(f.parts, p)
		}
	}
	if len(f.whole) == 0 {
		f.memo.periods = nil
		return all, nil
	}

	filter := f.filter
	settled := roundDown(f.memo.Settled, minuteUnit)
	var early history.Filter
	var key windows.Span
	if r.o.Measured {
		early, filter = splitByMeasurement(filter)
		// A message that arrives before this time has no reading beyond the range, wherever the range ends.
		settled = min(settled, roundDown(filter.Measured.ToMillis()-arrivalLead.Millis(), minuteUnit))
		key = windows.Since(filter.Measured.First())
	}

	end := max(min(settled, filter.To), filter.From)
	sections := sectionsOf(filter.From, end, periodUnits())
	f.dropInvalid(func(p *period) bool {
		fitsSection := p.measured == key && slices.ContainsFunc(sections, func(s section) bool { return s.holds(p) })
		hasEarlyReadings := r.o.Measured && p.measured == early.Measured && p.ToMillis() <= f.memo.Settled
		return fitsSection || hasEarlyReadings
	})

	kept := slices.Clone(f.memo.periods) // reading adds to the memo
	if !early.Measured.IsEmpty() {
		if err := f.coverEarly(early, kept); err != nil {
			return nil, err
		}
	}
	for _, s := range sections {
		if err := f.cover(s, filter, key, kept); err != nil {
			return nil, err
		}
	}
	if filter.From = end; filter.From < filter.To {
		if err := f.read(filter, nil); err != nil {
			return nil, err
		}
	}

	r.total = 0
	for _, p := range f.parts {
		r.total += p.info.Rows
	}
	slices.SortStableFunc(f.parts, func(a, b *part) int { return cmp.Compare(a.info.MinTime, b.info.MinTime) })
	return f.parts, nil
}

// splitByMeasurement divides a range by measurement at a round time near its start.
//
// A message of any period can have a reading that the moving start of the range passes. So the periods
// have only the readings from that round time on, and stay valid until the start reaches it. The
// reader finds the earlier readings by the statistics of the files.
func splitByMeasurement(whole history.Filter) (early, rest history.Filter) {
	cut := whole.Measured.FromMillis()
	for _, unit := range periodUnits() {
		if 4*unit <= whole.Measured.ToMillis()-whole.Measured.FromMillis() {
			cut = roundUp(whole.Measured.FromMillis(), unit)
		}
	}

	early, rest = whole, whole
	rest.Measured = whole.Measured.Common(windows.SpanOfMillis(cut, math.MaxInt64))
	early.Measured.Until = rest.Measured.After
	rest.From = MeasuredFilter(cut, whole.Measured.ToMillis()).From
	return early, rest
}

// dropInvalid drops the periods that the range has no use for, or whose messages may have changed.
func (f *refresh) dropInvalid(useful func(*period) bool) {
	m := f.memo
	doubted := m.doubted || !slices.Equal(m.warnings, f.warnings)
	m.periods = slices.DeleteFunc(m.periods, func(p *period) bool {
		if !useful(p) {
			return true
		}

		rows := wholeRows(f.overlapping(p.Span), p.Span)
		bothCounted := rows != cutsParts && p.rows != cutsParts
		if rows == 0 || bothCounted {
			return rows != p.rows
		}
		return doubted
	})
	slices.SortFunc(m.periods, func(a, b *period) int { return cmp.Compare(a.After, b.After) })
	if m.warnings, m.doubted, f.bytes = f.warnings, false, m.Size(); len(m.periods) > 0 {
		f.run.seen.at = maps.Clone(m.seen)
	}
}

// overlapping returns the parts of the whole range that can have messages of a period.
func (f *refresh) overlapping(p windows.Span) (parts []*part) {
	for _, candidate := range f.whole {
		if candidate.info.Arrived().Overlaps(p) {
			parts = append(parts, candidate)
		}
	}
	return parts
}

// cutsParts stands for the rows of a period that has only some of a part's messages.
const cutsParts = -1

// wholeRows returns the rows of parts that all lie within a period, or else cutsParts.
func wholeRows(parts []*part, p windows.Span) (rows int64) {
	for _, part := range parts {
		if !p.Covers(part.info.Arrived()) {
			return cutsParts
		}
		rows += part.info.Rows
	}
	return rows
}

// cover adds the parts for a section: the periods that are kept, and new periods in the gaps between them.
func (f *refresh) cover(s section, filter history.Filter, key windows.Span, kept []*period) error {
	filter.From = s.FromMillis()
	for _, p := range kept {
		if p.measured != key || !s.holds(p) {
			continue
		}
		filter.To = p.FromMillis()
		if err := f.fill(filter, s.unit, key); err != nil {
			return err
		}
		f.recall(p)
		filter.From = p.ToMillis()
	}
	filter.To = s.ToMillis()
	return f.fill(filter, s.unit, key)
}

// fill reads a gap as new periods. It begins a period at each multiple of the unit that cuts no part, so
// that no file is scanned more often than without a memo.
func (f *refresh) fill(gap history.Filter, unit int64, key windows.Span) error {
	if gap.From >= gap.To {
		return nil
	}
	newest := int64(math.MinInt64)
	for _, p := range f.overlapping(gap.Arrived()) {
		if cut := roundDown(p.info.MinTime, unit); cut > newest && cut > gap.From {
			before := gap
			before.To, gap.From = cut, cut
			if err := f.read(before, &period{measured: key}); err != nil {
				return err
			}
		}
		newest = max(newest, p.info.MaxTime)
	}
	return f.read(gap, &period{measured: key})
}

// coverEarly adds the parts for the readings before the cut of [splitByMeasurement]. Their period is of use
// while the start of the range stands still, as that of a chart does within a window.
func (f *refresh) coverEarly(early history.Filter, kept []*period) error {
	before := early
	if i := slices.IndexFunc(kept, func(p *period) bool { return p.measured == early.Measured }); i >= 0 {
		f.recall(kept[i])
		early.From = kept[i].ToMillis()
	} else if early.From < f.memo.Settled {
		before.To, early.From = f.memo.Settled, f.memo.Settled
		if err := f.open(before, &period{measured: early.Measured, rows: cutsParts}); err != nil {
			return err
		}
	}
	return f.open(early, nil)
}

// read adds the parts that have the messages of a filter. If into is not nil, their results become that period.
func (f *refresh) read(filter history.Filter, into *period) error {
	times := filter.Arrived()
	found := f.overlapping(times)
	rows := wholeRows(found, times)
	if into != nil {
		into.rows = rows
	}
	if rows == cutsParts {
		return f.open(filter, into)
	}
	var parts []history.Part
	for _, p := range found {
		parts = append(parts, p.Part)
	}
	if len(parts) > 0 {
		f.add(parts, filter, into)
	}
	return nil
}

// open is like read, but opens a separate snapshot. The snapshot of the whole range has already reported the warnings.
func (f *refresh) open(filter history.Filter, into *period) error {
	s, err := f.run.o.Reader.Open(f.run.ctx, history.Devices, filter)
	if err == nil {
		f.snapshots = append(f.snapshots, s)
		f.add(s.Parts, filter, into)
	}
	return err
}

func (f *refresh) add(parts []history.Part, filter history.Filter, into *period) {
	for _, p := range parts {
		f.addPart(p, into).measured = filter.Measured
	}
	if into != nil {
		into.Span = filter.Arrived()
		into.unread = len(parts)
		f.account(into)
	}
}

func (f *refresh) addPart(source history.Part, of *period) *part {
	p := *f.whole[0] // no worker has touched it, because the run processes only such copies
	p.Part, p.info, p.done = source, source.Info(), make(chan struct{})
	f.parts, f.periodOf[&p] = append(f.parts, &p), of
	return &p
}

// recall adds a part that stands for a kept period.
func (f *refresh) recall(p *period) { f.addPart(emptyPart{p.Span}, p) }

// emptyPart gives a kept period its place in the order of the parts.
type emptyPart struct{ windows.Span }

func (p emptyPart) Info() history.PartInfo {
	return history.PartInfo{MinTime: p.FromMillis(), MaxTime: p.LastMillis()}
}

func (emptyPart) Scan(context.Context, func(*history.Batch) error) error { return nil }
