package past

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/windows"
)

// livePast is a history that grows. Like the real history, it has a file for each finished day and each
// finished hour, and the rest in a log that is open at its end.
type livePast struct {
	now      int64
	rows     []history.Row
	measured []int64 // by row
	noFiles  bool
	warnings []warning.Coded
	broken   windows.Span // a file with a message of this period cannot be read
	random   *rand.Rand
}

// newLivePast returns a history of some days, with a message about every 20 minutes.
func newLivePast(seed uint64, days int64) *livePast {
	p := &livePast{now: t0, random: rand.New(rand.NewPCG(seed, 68))}
	p.pass(days*dayUnit+7*hourUnit+1234, 20*minuteUnit)
	return p
}

// pass moves the clock, and adds the messages of that time. Some are unreadable, were measured long ago, or
// come from a clock that is ahead.
func (p *livePast) pass(ms, every int64) {
	end := p.now + ms
	for at := p.now + p.random.Int64N(every); at < end; at += 1 + p.random.Int64N(2*every) {
		switch p.random.IntN(40) {
		case 0:
			p.add(at, at, "text")
		case 1:
			p.add(at, at-p.random.Int64N(12*dayUnit), "")
		case 2:
			p.add(at, at+p.random.Int64N(5*minuteUnit), "")
		case 3:
			round := max(roundDown(at, minuteUnit), p.now)
			p.add(round, round, "")
		default:
			p.add(at, at, "")
		}
	}
	p.now = end
}

func (p *livePast) add(arrival, measured int64, body string) {
	row := history.Row{Key: fmt.Appendf(nil, "d%d", p.random.IntN(12)), Time: arrival, Offset: int64(len(p.rows)), Body: []byte(body)}
	if body == "" {
		row.Body = []byte("bytes")
		row.Readings = device.Readings(nil).Append(measured, fmt.Appendf(nil, `{"v":%d}`, p.random.IntN(1000)))
	}
	p.rows, p.measured = append(p.rows, row), append(p.measured, measured)
}

func (p *livePast) Open(_ context.Context, _ string, f history.Filter) (*history.Snapshot, error) {
	byStart, wanted := map[int64]*historytest.Part{}, map[int64]bool{}
	for i, row := range p.rows {
		start, isFile := roundDown(row.Time, dayUnit), true
		if start == roundDown(p.now, dayUnit) {
			start = roundDown(row.Time, hourUnit)
		}
		if p.noFiles || start == roundDown(p.now, hourUnit) {
			start, isFile = -1, false
		}
		part := byStart[start]
		if part == nil {
			part = &historytest.Part{Columns: f.Columns, PartInfo: history.PartInfo{MinTime: row.Time}}
			byStart[start] = part
		}
		part.PartInfo = history.PartInfo{MinTime: min(part.MinTime, row.Time), MaxTime: max(part.MaxTime, row.Time), Rows: part.Rows + 1}
		if !isFile {
			part.MaxTime = f.To - 1
		}
		if p.broken.HasMillis(row.Time) {
			part.Err = &history.FileError{Name: "file", Err: errors.New("broken")}
		}
		if row.Time >= f.From && row.Time < f.To {
			part.Matches = append(part.Matches, row)
		}
		wanted[start] = wanted[start] || !isFile || f.Measured.IsZero() || f.Measured.HasMillis(p.measured[i])
	}
	s := &history.Snapshot{Warnings: p.warnings, Close: func() {}}
	for start, part := range byStart {
		if part.MinTime, part.MaxTime = max(part.MinTime, f.From), min(part.MaxTime, f.To-1); wanted[start] && part.MinTime <= part.MaxTime {
			s.Parts = append(s.Parts, part)
		}
	}
	slices.SortFunc(s.Parts, func(a, b history.Part) int { return cmp.Compare(a.Info().MinTime, b.Info().MinTime) })
	return s, nil
}

// refresher runs a query with a memo, and compares each result with that of a run without a memo.
type refresher struct {
	t     *testing.T
	past  *livePast
	text  string
	query *Query
	o     Options
	memo  Memo

	read, all int64 // the records that all runs have read with the memo and without it
}

func newRefresher(t *testing.T, past *livePast, text string) *refresher {
	t.Helper()
	q, err := Compile(text, CompileOptions{})
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return &refresher{t: t, past: past, text: text, query: q, o: Options{Reader: past, Limit: 1000, ScratchDir: t.TempDir()}, memo: Memo{MaxBytes: 4 << 20}}
}

func (r *refresher) refresh(from, to int64) (got outcome) {
	o := r.o
	o.From, o.To, r.memo.Settled = from, to, r.past.now-30_000
	o.Row = func(row []byte) error {
		got.rows = append(got.rows, string(row))
		return nil
	}
	o.Warn = func(w warning.Coded) { got.warnings = append(got.warnings, w) }
	got.stats, got.err = r.query.Refresh(r.t.Context(), o, &r.memo)
	return got
}

// check returns how many records the refresh has read.
func (r *refresher) check(from, to int64) int64 {
	r.t.Helper()
	got, o := r.refresh(from, to), r.o
	o.From, o.To = from, to
	want := runCompiled(r.t.Context(), r.query, o)
	// A query that ends early counts the bad records of the parts that it has reached.
	sameWarnings := want.stats.Truncated || r.text == newestRows || got.stats.BadRecords == want.stats.BadRecords && len(got.warnings) == len(want.warnings)
	if got.err != nil || want.err != nil || !slices.Equal(got.rows, want.rows) || got.stats.Truncated != want.stats.Truncated || !sameWarnings {
		r.t.Fatalf("%s, measured %t, from %v to %v:\n got %.900s %+v %v %v\nwant %.900s %+v %v %v", r.text, o.Measured, tickOf(from), tickOf(to),
			got.text(), got.stats, got.warnings, got.err, want.text(), want.stats, want.warnings, want.err)
	}
	if r.memo.Size() > r.memo.MaxBytes {
		r.t.Fatalf("%s: the memo has %d bytes", r.text, r.memo.Size())
	}
	r.read, r.all = r.read+got.stats.Records, r.all+want.stats.Records
	return got.stats.Records
}

const totalOfV = "SELECT COUNT(*) AS n, SUM(v) AS v FROM devices"

// newestRows ends early without a memo.
const newestRows = "SELECT TOP 20 EventEnqueuedUtcTime AS time, deviceId, v FROM devices ORDER BY EventEnqueuedUtcTime DESC"

func panelQueries() []string {
	return []string{
		totalOfV,
		"SELECT TOP 10 deviceId, MAX(v) AS high, LASTVALUE(v) AS newest, COUNT(DISTINCT v) AS kinds FROM devices GROUP BY deviceId ORDER BY high DESC, deviceId",
		newestRows,
		"SELECT System.Timestamp() AS time, SUM(v) AS v FROM devices GROUP BY TumblingWindow(hour, 3)",
		"SELECT System.Timestamp() AS time, SUM(v) AS v FROM devices TIMESTAMP BY $time GROUP BY HoppingWindow(hour, 12, 5)",
		"SELECT deviceId, v - LAG(v) OVER (PARTITION BY deviceId LIMIT DURATION(hour, 9)) AS step FROM devices",
		"SELECT v FROM devices WHERE v > 900 OR misspelled = 1",
	}
}

func TestARefreshGivesTheRowsOfAFreshRun(t *testing.T) {
	seeds := uint64(2)
	if soak.On() {
		seeds = 30
	}
	for seed := range seeds {
		for i, text := range panelQueries() {
			past := newLivePast(seed*100+uint64(i), 9)
			random, r := past.random, newRefresher(t, past, text)
			r.o.Measured, past.noFiles = seed%2 == 1, random.IntN(4) == 0
			if random.IntN(4) == 0 { // some periods do not fit, and runs go to the disk
				r.memo.MaxBytes, r.o.MaxMemory = 8<<10, 128<<10
			}
			length := []int64{8 * dayUnit, 8 * dayUnit, dayUnit, 5 * hourUnit, 20 * dayUnit}[random.IntN(5)]
			fixedFrom, fixedTo := random.IntN(4) == 0, random.IntN(6) == 0
			to := past.now - random.Int64N(2)*hourUnit
			from := to - length
			for range 20 {
				r.check(from, to)
				step := []int64{5000, 5000, 70_000, 11 * minuteUnit, 5 * hourUnit}[random.IntN(5)]
				if past.pass(step, max(step/20, 2000)); !fixedTo {
					to += step
				}
				if !fixedFrom && !fixedTo {
					from += step
				}
			}
		}
	}
}

func TestARefreshOfThirtyDaysReadsOnlyWhatIsNew(t *testing.T) {
	for _, text := range panelQueries()[:4] {
		past := newLivePast(1, 31)
		r := newRefresher(t, past, text)
		if first := r.check(past.now-30*dayUnit, past.now); (first > r.all) != (text == newestRows) || first < r.all || first < 2000 || !r.memo.Complete() {
			t.Fatalf("%s: the first run has read %d of %d records", text, first, r.all)
		}
		for range 10 {
			past.pass(5000, 5000)
			from, fresh := past.now-30*dayUnit, int64(0)
			for _, row := range past.rows { // those of the range's first minute, and of the last two minutes
				if row.Time >= from && row.Time < from+minuteUnit || row.Time >= past.now-2*minuteUnit {
					fresh++
				}
			}
			// When the range enters a new minute, the rest of its first ten minutes is read again.
			if read := r.check(from, past.now); read > fresh+2 {
				t.Errorf("%s: a refresh has read %d records, of which %d are new", text, read, fresh)
			}
		}
	}
}

func TestARefreshByMeasurementFindsLateUploads(t *testing.T) {
	past := &livePast{random: rand.New(rand.NewPCG(1, 1))}
	for past.now = t0; past.now < t0+31*dayUnit+hourUnit; past.now += 30 * minuteUnit {
		past.add(past.now, past.now, "")
	}
	const perDay = 48
	r := newRefresher(t, past, totalOfV)
	r.o.Measured = true
	from := past.now - 30*dayUnit
	r.check(from, past.now)
	for i, measured := range []int64{from + hourUnit, from + 9*dayUnit, from - hourUnit} {
		past.add(past.now, measured, "")
		past.now += 5000
		if read := r.check(from, past.now); read > int64(2*(i+1)) { // the log is read for both sides of the cut
			t.Errorf("a range with a fixed start has read %d records", read)
		}
	}
	if read := r.check(from+2*hourUnit, past.now); read > perDay+6 {
		t.Errorf("a range with a moving start has read %d records, which is more than its first day", read)
	}
}

func TestAMemoNoticesChangesOfThePast(t *testing.T) {
	past := newLivePast(2, 9)
	r := newRefresher(t, past, totalOfV)
	from := past.now - 8*dayUnit
	check := func(what string, most int64) {
		t.Helper()
		if read := r.check(from, past.now); read > most {
			t.Errorf("%s: %d records were read, want at most %d", what, read, most)
		}
	}
	const twoDays = 2 * 72
	check("the first run", 1000)
	past.add(from+4*dayUnit, from+4*dayUnit, "")
	check("a day has got a row", twoDays)

	past.add(from+minuteUnit/2, from, "") // in a period that cuts a file
	r.memo.Doubt()
	check("a recheck", twoDays)

	expired := roundDown(from+2*dayUnit, dayUnit)
	old := slices.IndexFunc(past.rows, func(row history.Row) bool { return row.Time >= expired })
	past.rows, past.measured = past.rows[old:len(past.rows)-1], past.measured[old:len(past.rows)-1]
	check("files have expired", twoDays)

	past.noFiles = true
	r.memo.Doubt()
	check("only the log", 1000)
	past.rows, past.measured, past.warnings = past.rows[50:], past.measured[50:], []warning.Coded{{Code: history.BeginsLater}}
	check("the log has deleted records", 1000)
}

func TestAFailedRunLeavesItsFinishedPeriods(t *testing.T) {
	for _, skip := range []bool{false, true} {
		past := newLivePast(3, 9)
		r := newRefresher(t, past, totalOfV)
		from := past.now - 8*dayUnit
		past.broken, r.o.SkipDamaged = windows.SpanOfMillis(from+6*dayUnit, from+6*dayUnit+2*hourUnit), skip
		if got := r.refresh(from, past.now); (got.err == nil) != skip || !strings.Contains(fmt.Sprint(got.err, got.warnings), "broken") {
			t.Fatalf("the broken file gives %v and %v", got.err, got.warnings)
		}
		past.broken = windows.Span{}
		if read := r.check(from, past.now); read == 0 || read > r.all/2 {
			t.Errorf("after the repair, %d of %d records were read", read, r.all)
		}
	}
}

func TestSomeQueriesAlwaysReadTheirWholeRange(t *testing.T) {
	for text, length := range map[string]int64{
		totalOfV: shortRange.Milliseconds(),
		totalOfV + " WHERE $twin.tags.site IS NULL": dayUnit,
		"SELECT COUNT(*) AS n FROM readings":        dayUnit,
		"SELECT deviceId, AVG(v) AS v FROM devices GROUP BY deviceId, TumblingWindow(hour, 1) HOLD Duration(hour, 2)": dayUnit,
	} {
		past := newLivePast(4, 2)
		past.pass(10*minuteUnit, 10_000)
		r := newRefresher(t, past, text)
		for range 2 {
			r.check(past.now-length, past.now)
		}
		if r.read != r.all || r.memo.Complete() || r.memo.Size() > 0 {
			t.Errorf("%s has read %d of %d records", text, r.read, r.all)
		}
	}
}
