package past

import (
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// boundsOf returns the times outside of which a query needs no record of a source.
func (q *Query) boundsOf(source string, o *Options) sql.Bounds {
	// HOLD and DEDUPLICATE BY need the records before the range, and Sparkplug needs the births.
	if q.readsBefore(source) > 0 || q.payload.Format == pipeline.Sparkplug || source == syntax.TwinsSource {
		return sql.Bounds{Arrival: windows.AllTime(), Measured: windows.AllTime()}
	}
	return sql.BoundsOf(q.leavesOf(source), o.Measured)
}

// narrowFilter is Query.filter without the times that WHERE rejects anyway, so that a condition on the time
// selects the files.
func (q *Query) narrowFilter(source string, o *Options) history.Filter {
	if o.replay != nil {
		return o.replay.filter(q, source)
	}

	b, times := q.boundsOf(source, o), q.recordTimes(o)
	if o.Measured && !b.Measured.Covers(windows.AllTime()) {
		from, to := within(times.FromMillis(), times.ToMillis(), b.Measured)
		times = times.Common(windows.SpanOfMillis(from, to))
	}

	f := q.filter(source, times, o.Measured)
	f.From, f.To = within(f.From, f.To, b.Arrival)
	if !o.Measured && !b.Measured.Covers(windows.AllTime()) {
		from, to := within(0, all, b.Measured)
		wanted := MeasuredFilter(from, to)
		f.From, f.Measured = min(max(f.From, wanted.From), f.To), wanted.Measured
	}

	if times.IsEmpty() {
		f.To = f.From
	}
	return f
}

// within returns the part of the milliseconds [from, to) that can have times of a period.
func within(from, to int64, p windows.Span) (int64, int64) {
	if p.Covers(windows.AllTime()) {
		return from, to
	}

	// A period that is empty within one millisecond keeps that millisecond, which ToMillis would drop. At the
	// start of 1970, the result would otherwise be two zeros, which mean that no range is given.
	end := p.Last().Millis() + 1

	from = min(max(from, p.FromMillis()), to)
	return from, max(min(to, end), from)
}

// warnOfRange warns if a condition such as $time > now() - interval '7 days' asks for records before the range,
// as it can in a panel. The minute allows for a range that was rounded.
func (q *Query) warnOfRange(o *Options) {
	e := sql.EarliestOf(q.Plans)
	if start := max(e.Arrival, e.Measured); q.ReadsClock && o.Warn != nil && start > 0 && (start+windows.Minute).Millis() < o.From {
		o.Warn(warning.Coded{Code: QueryWarning, Message: "WHERE asks for records from before the time range, and the query does not read them; choose a longer range"})
	}
}
