package pastquery

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
)

// files is a history.Reader that has the same files for every source, and counts how they are read.
type files struct {
	list   []*rowfile.File
	hidden func(key []byte, time int64) bool // may be nil

	ignoresColumns bool

	rows, single, parsed, vectors atomic.Int64 // in pages
}

// add writes a buffer as a file. If registry is nil, the file has no columns for fields.
func (f *files) add(t testing.TB, rows *rowfile.Buffer, registry *shred.Registry, topic bool) {
	t.Helper()
	plan := shred.Plan{Topic: topic}
	if registry != nil {
		plan.Columns, *registry = registry.Choose(rows.Sample(), []history.Field{{Path: []string{"n"}, Type: history.Integer}}, shred.Use{})
	}
	var data bytes.Buffer
	summary, err := rows.WriteWith(&data, plan)
	if err != nil {
		t.Fatal(err)
	}
	file, err := rowfile.Open(fmt.Sprint("file", len(f.list)), bytes.NewReader(data.Bytes()), summary)
	if err != nil {
		t.Fatal(err)
	}
	f.list = append(f.list, file.With(bytes.NewReader(data.Bytes()), new(rowfile.Buffers)))
}

func (f *files) Open(_ context.Context, _ string, filter history.Filter) (*history.Snapshot, error) {
	if f.hidden != nil {
		filter.Columns |= history.Key | history.Time
	}
	filter.Paged = filter.Paged && !f.ignoresColumns
	s := &history.Snapshot{Close: func() {}}
	for _, file := range f.list {
		for _, p := range file.Parts(filter) {
			s.Parts = append(s.Parts, countedPart{p, f})
		}
	}
	slices.SortStableFunc(s.Parts, func(a, b history.Part) int { return cmp.Compare(a.Info().MinTime, b.Info().MinTime) })
	return s, nil
}

type countedPart struct {
	history.Part
	files *files
}

func (p countedPart) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	count := func(b *history.Batch) error {
		if b.Page != nil {
			p.files.rows.Add(int64(b.Len))
			b.Page = countedPage{b.Page, p.files, map[int]bool{}}
		}
		return visit(b)
	}
	if p.files.hidden != nil {
		return history.ScanWithout(ctx, p.Part, p.files.hidden, count)
	}
	return p.Part.Scan(ctx, count)
}

type countedPage struct {
	history.Page
	files *files
	read  map[int]bool // a page decodes each column only once
}

func (p countedPage) Vector(column int) (*history.Vector, error) {
	if !p.read[column] {
		p.read[column] = true
		p.files.vectors.Add(1)
	}
	return p.Page.Vector(column)
}

func (p countedPage) Row(i int, columns history.Columns, r *history.Row) error {
	if p.files.single.Add(1); columns&history.Body != 0 {
		p.files.parsed.Add(1)
	}
	return p.Page.Row(i, columns, r)
}

// answer returns everything that a user learns from a query, line by line.
func answer(t testing.TB, q *past.Query, o past.Options) (lines []string) {
	o.Twin = twinOf
	o.Row = func(row []byte) error { lines = append(lines, string(row)); return nil }
	o.Warn = func(w warning.Coded) { lines = append(lines, "warning: "+w.Message) }
	stats, err := q.Run(t.Context(), o)
	if q.Outputs[0].Top < 100 { // such a query stops while its workers are anywhere
		stats.Records = 0
	}
	return append(lines, fmt.Sprintf("%d records, %d bad, error %v", stats.Records, stats.BadRecords, err))
}

func firstDifference(t *testing.T, q *past.Query, o past.Options, with, without *files) string {
	o.Reader = with
	got := answer(t, q, o)
	o.Reader = without
	want := answer(t, q, o)
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			return fmt.Sprintf("line %d is\n%s\nbut without columns it is\n%s", i+1, got[i], want[i])
		}
	}
	return ""
}

func TestColumnsChangeNoAnswer(t *testing.T) {
	t.Parallel()
	compareWithAndWithoutColumns(t, 6, 1000)
}

func TestColumnsOfSeveralPagesChangeNoAnswer(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	seeds, large := 12, 12
	if soak.On() {
		seeds, large = 300, 25
	}
	compareWithAndWithoutColumns(t, seeds, large)
}

// isMistyped reports whether a random query was refused because it has a time or an interval where none fits.
func isMistyped(err error) bool {
	return strings.Contains(err.Error(), "cannot be applied to the types") || strings.Contains(err.Error(), "is not a valid value of the type timestamptz")
}

// compareWithAndWithoutColumns tries the seeds from 1 on. Multiples of large get a file of several pages.
func compareWithAndWithoutColumns(t *testing.T, seeds, large int) {
	var rows, single, parsed int64
	scratch := t.TempDir()
	for seed := 1; seed <= seeds && !t.Failed(); seed++ {
		m := &messy{Rand: rand.New(rand.NewPCG(uint64(seed), 2)), span: 3_600_000, topic: seed%3 == 0}
		m.oddness, m.devices = oneOf(m, 4, 30, 300, 1<<30), 1+m.IntN(7)
		n, buffers := 1+m.IntN(500), make([]rowfile.Buffer, 1+m.IntN(3))
		if seed%large == 0 {
			n, buffers, m.oddness = 20_000, buffers[:1], oneOf(m, 300, 20_000) // several pages
		}
		for i := range n {
			row := m.row(start+int64(i)*m.span/int64(n), int64(i))
			buffers[i*len(buffers)/n].Add(&row)
		}
		with, without, registry := &files{}, &files{}, shred.Registry{}
		for i := range buffers {
			with.add(t, &buffers[i], &registry, m.topic)
			without.add(t, &buffers[i], nil, m.topic)
		}
		if seed%4 == 0 {
			with.hidden = func(key []byte, time int64) bool { return key[1]%2 == 0 && time < start+m.span/2 }
			without.hidden = with.hidden
		}
		for range 40 {
			text := m.query(map[bool]string{false: "devices", true: "readings"}[m.topic])
			measured := m.IntN(2) == 0
			q, err := past.Compile(text, past.CompileOptions{Measured: measured})
			if err != nil && m.topic && strings.Contains(text, "$twin") {
				continue
			} else if err != nil && isMistyped(err) {
				continue
			} else if err != nil {
				t.Fatalf("%s: %v", text, err)
			}
			o := past.Options{
				From: start + oneOf(m, -m.span, m.Int64N(m.span/2)), To: start + oneOf(m, 2*m.span, m.span-m.Int64N(m.span/2)), Measured: measured,
				Workers: 1, MaxMemory: oneOf[int64](m, 0, 0, 1<<20), ScratchDir: scratch,
			}
			if d := firstDifference(t, q, o, with, without); d != "" {
				t.Errorf("seed %d, measured %v: %s\n%s", seed, o.Measured, text, d)
			}
		}
		rows, single, parsed = rows+with.rows.Load(), single+with.single.Load(), parsed+with.parsed.Load()
	}
	if parsed < rows/50 || single-parsed < rows/10 || rows-single < rows/10 {
		t.Errorf("of %d rows, %d were evaluated singly and %d were parsed, so one of the three ways is hardly tested", rows, single, parsed)
	}
}

// fleet returns a file with a day of tidy readings. A third of the devices send a creation time, and
// a third have a type. Whole numbers are written without a fraction, as JavaScript writes them.
func fleet(t testing.TB, devices, each int, topic bool) *files {
	r := rand.New(rand.NewPCG(1, 3))
	var rows rowfile.Buffer
	for i := range devices * each {
		d := i % devices
		row := history.Row{Key: fmt.Appendf(nil, "d%03d", d), Time: start + int64(i)*86_400_000/int64(devices*each), Offset: int64(i)}
		row.Body = fmt.Appendf(nil, `{"sensor":%q,"temperature":%g,"humidity":%.1f,"battery":%.2f,"state":%q,"ok":true,"floor":%d}`,
			row.Key, float64(1000+r.IntN(5000))/100, 30+40*r.Float64(), 3+r.Float64(), []string{"running", "idle", "fault"}[r.IntN(3)], d)
		if d%3 == 1 {
			row.Properties = fmt.Appendf(nil, `{"iothub-creation-time-utc":"%sZ"}`, isoTime(row.Time-r.Int64N(900)))
		} else if d%3 == 2 && !topic {
			row.Readings = fmt.Appendf(nil, "[%d,%s]\n", row.Time-1000, row.Body)
		}
		rows.Add(&row)
	}
	f := &files{}
	f.add(t, &rows, &shred.Registry{}, topic)
	return f
}

// dashboard has the usual queries of panels.
var dashboard = map[string]string{
	"hottest": "SELECT TOP 10 sensor, MAX(temperature) AS v FROM devices GROUP BY sensor ORDER BY v DESC, sensor",
	"hourly":  "SELECT COUNT(*) AS n, AVG(humidity) AS v FROM devices GROUP BY TumblingWindow(hour, 1)",
	"filter":  "SELECT state, COUNT(*) AS n FROM devices WHERE battery < 3.1 GROUP BY state ORDER BY state",
	"series": `SELECT deviceId, state, AVG(temperature) AS v, MIN(CASE WHEN battery > 3.5 THEN humidity END) AS w, MAX($time) AS seen FROM devices
		WHERE $time >= CAST('2026-01-01T01:00:00Z' AS datetime) AND NOT (EventEnqueuedUtcTime > '2026-01-01T23:00:00Z') AND ok = true AND error IS NULL
		AND (state IN ('idle', 'fault') OR humidity BETWEEN 40 AND 50) GROUP BY deviceId, state, TumblingWindow(hour, 6) WINDOW BOUNDS START`,
}

func mustCompile(t testing.TB, text string) *past.Query {
	q, err := past.Compile(text, past.CompileOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return q
}

func TestDashboardsTakeTheVectorLoops(t *testing.T) {
	t.Parallel()
	for _, source := range []string{"devices", "readings"} {
		f := fleet(t, 6, 100, source != "devices")
		for name, text := range dashboard {
			for _, measured := range []bool{false, true} {
				f.rows.Store(0)
				f.single.Store(0)
				q := mustCompile(t, strings.Replace(text, "devices", source, 1))
				lines := answer(t, q, past.Options{Reader: f, From: start, To: start + 86_400_000, Measured: measured})
				want := int64(600)
				if name == "series" && source == "devices" { // its conditions on the time narrow the range
					want = 577
				}
				if name == "hourly" && !measured { // the first record belongs to the hour before the range
					want = 599
				}
				// The first row shows that the fields exist.
				if rows, single := f.rows.Load(), f.single.Load(); len(lines) < 3 || rows != want || single > 1 {
					t.Errorf("%s from %s, measured %v: %d of %d rows were evaluated singly: %v", name, source, measured, single, rows, lines)
				}
			}
		}
	}
}

func TestAQueryReadsOnlyWhatItNeeds(t *testing.T) {
	t.Parallel()
	const rows = 3 * 8192
	f := fleet(t, 3, rows/3, false) // each device has a page
	for _, c := range []struct {
		query           string
		parsed, vectors int64 // at most
		want            string
	}{
		{"SELECT COUNT(*) AS n FROM devices", 0, 0, `{"n":24576}`},
		{"SELECT COUNT(humidity) AS n FROM devices WHERE floor >= 1", 0, 2, `{"n":16384}`},
		{"SELECT MAX(floor) AS n FROM devices WHERE battery > 9 OR sensor = 'd002'", 0, 5, `{"n":2}`},
		{"SELECT TOP 1 floor FROM devices ORDER BY floor DESC", 0, 3, `{"floor":2}`},
		{"SELECT * FROM devices WHERE temperature = 21.37 AND floor = 1 ORDER BY humidity", 10, 4, `{"sensor":"d001","temperature":21.37,`},
	} {
		f.parsed.Store(0)
		f.vectors.Store(0)
		lines := answer(t, mustCompile(t, c.query), past.Options{Reader: f, From: start, To: start + 86_400_000})
		if parsed, vectors := f.parsed.Load(), f.vectors.Load(); !strings.HasPrefix(lines[0], c.want) || parsed > c.parsed || vectors > c.vectors {
			t.Errorf("%s parsed %d rows, read %d vectors, and gave %v", c.query, parsed, vectors, lines)
		}
	}
}

// BenchmarkColumns reads one row group of a day's file.
func BenchmarkColumns(b *testing.B) {
	const devices, each = 128, 2048
	f := fleet(b, devices, each, false)
	queries := map[string]string{
		"minutes":    "SELECT AVG(humidity) AS v FROM devices GROUP BY TumblingWindow(minute, 1)",
		"expression": "SELECT deviceId, AVG(humidity * 2) AS v FROM devices GROUP BY deviceId",
	}
	for name, text := range dashboard {
		queries[name] = text
	}
	for name, text := range queries {
		b.Run(name, func(b *testing.B) {
			q := mustCompile(b, text)
			for b.Loop() {
				answer(b, q, past.Options{Reader: sources{"devices": {opened: f.list}}, From: start, To: start + 86_400_000, Measured: name == "series"})
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*devices*each), "ns/row")
		})
	}
}
