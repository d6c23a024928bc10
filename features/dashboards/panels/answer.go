package panels

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

// answer is what the SQL of a panel gives for one range: a series or a table.
type answer interface {
	noted() *notes
	hasValues() bool
	// period returns a period that is as long as those of the rows. It is empty if the rows have none.
	period() windows.Span
	// join adds the values of the same query's answer for an earlier range.
	join(earlier answer, by comparison)
	encode() []byte
}

// panelRun is one run of a panel's SQL.
type panelRun struct {
	job   *Job
	place pastsql.Place
	query *compiled
}

// run returns the encoded result.
func (p panelRun) run(ctx context.Context, s *state, r pastsql.Range, now time.Time) ([]byte, error) {
	a, err := p.read(ctx, s, r)
	if err != nil {
		return nil, err
	}
	if n := a.noted(); p.showsTotals() && n.SoFar == (doubts.SoFar{}) {
		n.SoFar = p.openPeriod(r, now)
	}

	if p.job.Compare != "" {
		if s.compared != nil {
			s.compared.recheck = s.recheck
		}
		s.compared = p.job.resume(s.compared, p.query.hash, now)
		if err := p.compare(ctx, a, s.compared, r, now); err != nil {
			return nil, err
		}
	}
	return a.encode(), nil
}

func (p panelRun) read(ctx context.Context, s *state, r pastsql.Range) (a answer, err error) {
	p.query, err = p.withoutGlitches(ctx, r)
	if err != nil {
		return nil, err
	}

	if p.job.Kind.OverTime() {
		a, err = seriesRun{p.job, p.place, p.query, s, p.job.Kind == definition.States}.run(ctx, r)
	} else {
		a, err = p.readTable(ctx, pastsql.Request{Range: r, Memo: &s.memo})
	}
	if err != nil {
		return nil, err
	}

	if p.showsTotals() && a.hasValues() {
		a.noted().Begins, err = p.lateBeginning(ctx, r)
	}
	return a, err
}

func (p panelRun) readTable(ctx context.Context, r pastsql.Request) (*table, error) {
	t := newTable(p.query.Columns)
	t.query = p.query
	r.Limit, r.Row, r.Warn = int64(t.limit()), t.add, t.notes.warn
	stats, err := p.place.Run(ctx, p.query.Query, r)
	if err != nil {
		return nil, err
	}

	t.notes.take(stats)
	t.label(p.query.tableLabeler(t.columns))
	t.noteLimits(stats.Truncated)
	return t, nil
}

// showsTotals reports whether a value would mislead if it covered only a part of its period: it is compared with another
// value, or it is the increase of a counter.
func (p panelRun) showsTotals() bool {
	countsUp := func(q *sql.Query) bool {
		return slices.ContainsFunc(q.Aggregates, func(a windows.Aggregate) bool { return a.Kind == windows.Increase })
	}
	hasCounter := slices.ContainsFunc(p.query.Plans, func(plan *sql.Query) bool { return slices.ContainsFunc(plan.Nodes(), countsUp) })
	return p.job.Compare != "" || hasCounter
}

// openPeriod returns the period that has not ended yet, if the range has one.
func (p panelRun) openPeriod(r pastsql.Range, now time.Time) doubts.SoFar {
	at := now.UnixMilli()
	if at < r.FromMillis() || at > r.ToMillis() {
		return doubts.SoFar{}
	}

	for _, column := range p.query.Columns {
		if w := windowOf(p.query.written, column); w != nil {
			end := w.FirstEnd(windows.TickOfMillis(at))
			return doubts.SoFarIn(windows.Span{After: w.Start(end), Until: end})
		}
	}

	// The total of the last seven days is complete, but that of this month is not.
	if isTotal := p.query.Outputs[0].Total; isTotal && (p.job.calendarRange() != "" || p.job.To != "") {
		return doubts.SoFar{From: r.FromMillis(), To: r.ToMillis()}
	}
	return doubts.SoFar{}
}

// lateBeginning returns the time of the source's oldest record if the range begins well before it, and otherwise 0.
func (p panelRun) lateBeginning(ctx context.Context, r pastsql.Range) (int64, error) {
	if len(p.query.Sources) != 1 || p.query.Sources[0] == pastsql.Twins {
		return 0, nil
	}
	text := "SELECT TOP 1 COALESCE($start, $time) AS oldest FROM " + syntax.QuoteName(p.query.Sources[0])
	q, err := past.Compile(text, past.CompileOptions{Measured: r.Measured})
	if err != nil {
		return 0, err
	}

	var first struct{ Oldest time.Time }
	request := pastsql.Request{Range: r, Row: func(row []byte) error { return json.Unmarshal(row, &first) }}
	request.Span = r.WithFromMillis(0)
	if _, err := p.place.Run(ctx, q, request); err != nil {
		return 0, err
	}

	// A year is whole even if its first reading was taken at noon.
	slack := (r.ToMillis() - r.FromMillis()) / 100
	if begins := first.Oldest.UnixMilli(); begins > r.FromMillis()+slack {
		return begins, nil
	}
	return 0, nil
}
