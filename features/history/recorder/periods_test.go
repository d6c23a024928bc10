package recorder

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/reader"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

const results = "results"

// midnight is the start of the day before that of start.
var midnight = windows.TickOf(start.Truncate(day).Add(-day))

// resultsRig returns a hub whose only source is a result topic.
func resultsRig(t *testing.T, source Source) (*rig, *node) {
	r := newRig(t, 2)
	source.Name, source.Mine = results, true
	r.sources = []Source{source}
	must(t, r.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: results, Partitions: 2, Retention: -1, LogAppendTime: true}))

	n := r.node()
	n.reader = reader.New(reader.Options{
		Log: r.log, Hub: "hub", Store: n.o.Store, HasMirror: func(string) bool { return r.sources[0].Mirror },
		HasHistory: func(context.Context, string) (bool, error) { return !r.sources[0].Mirror, nil },
	})
	return r, n
}

// hourRow returns a version of a meter's row for an hour, counted from midnight.
func hourRow(meter string, hour, used int, l rowid.Label) eventlog.Record {
	l.Start = midnight + windows.Tick(hour)*windows.Hour
	l.End, l.Group = l.Start+windows.Hour, windows.AppendStringTuple(nil, meter)

	return eventlog.Record{
		Topic: results, Partition: eventlog.Partition([]byte(meter), 2), Key: []byte(meter),
		Value:   fmt.Appendf(nil, `{"meter":%q,"hour":"%s","till":"%s","used":%d}`, meter, l.Start, l.End, used),
		Headers: []eventlog.Header{{Key: rowid.Header, Value: l.Append(nil, []byte(meter))}},
	}
}

// ask returns the rows and the warnings of a query over all time, and how many records it has read.
func ask(t *testing.T, from history.Reader, text string, o past.Options) (string, int64) {
	t.Helper()
	q, err := past.Compile(text, past.CompileOptions{Measured: o.Measured})
	must(t, err)

	var lines []string
	o.Reader, o.From, o.To = from, max(o.From, 1), start.AddDate(1, 0, 0).UnixMilli()
	o.Row = func(row []byte) error { lines = append(lines, string(row)); return nil }
	o.Warn = func(w warning.Coded) {
		// Only files tell that a column is an edge of the window, and so that a row cannot pass.
		isOfOtherRows := strings.Contains(text, "WHERE hour") || strings.Contains(text, "WHERE till")
		if w.Code != history.BeginsLater && !isOfOtherRows {
			lines = append(lines, w.Message)
		}
	}

	stats, err := q.Run(t.Context(), o)
	must(t, err)
	return strings.Join(lines, "\n"), stats.Records
}

// agreesWithLog checks that the files change no answer.
func (n *node) agreesWithLog(t *testing.T) {
	t.Helper()
	hour := func(i int) windows.Tick { return midnight + windows.Tick(i)*windows.Hour }

	for _, text := range []string{
		"SELECT meter, SUM(used) AS used, COUNT(*) AS n, MIN($start) AS a, MAX($end) AS b FROM results GROUP BY meter",
		"SELECT date_trunc('day', $start) AS d, SUM(used) AS used FROM results GROUP BY 1",
		"SELECT $start AS a, hour, used, $state AS s FROM results WHERE meter = 'm1' ORDER BY $end, used",
		"SELECT TOP 5 meter, used, $start AS a FROM results ORDER BY till DESC, meter, used",
		"SELECT TOP 5 meter, used FROM results ORDER BY $start, meter, used",
		"SELECT $state AS s, COUNT(*) AS n, MAX(till) AS till FROM results GROUP BY $state",
		fmt.Sprintf("SELECT SUM(used) AS used FROM results WHERE hour >= '%s' AND $end <= '%s'", hour(-25), hour(3)),
		fmt.Sprintf("SELECT SUM(used) AS used FROM results WHERE till < '%s' OR till = '%s'", hour(-48), hour(0)),
	} {
		for _, o := range []past.Options{{}, {Measured: true, From: hour(-30).Millis()}, {AllVersions: true}, {ByArrival: true}} {
			want, _ := ask(t, reader.New(reader.Options{Log: n.r.log, Hub: "hub"}), text, o)
			if got, _ := ask(t, n.reader, text, o); got != want {
				t.Fatalf("%s with %+v:\n got %s\nwant %s", text, o, got, want)
			}
		}
	}
}

// outsideRow is what another program reads of a row.
type outsideRow struct {
	Start   time.Time `parquet:"period_start,timestamp(millisecond),optional"`
	Current bool      `parquet:"current"`
	Fields  struct {
		Used float64 `parquet:"used,optional"`
	} `parquet:"fields"`
}

// outsideTable returns the current rows in the folders of the days as the query tableQuery gives them, and the
// number of all versions.
func outsideTable(t *testing.T, r *rig) (table string, versions int) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(r.dir, "topics", results, "date=*", "*.parquet"))
	must(t, err)

	var count, used float64
	for _, name := range names {
		rows, err := parquet.ReadFile[outsideRow](name)
		must(t, err)

		for _, row := range rows {
			if !strings.Contains(name, row.Start.UTC().Format(time.DateOnly)) {
				t.Errorf("%s has a row of %v", name, row.Start)
			}
			if row.Current {
				count, used = count+1, used+row.Fields.Used
			}
		}
		versions += len(rows)
	}
	return fmt.Sprintf(`{"n":%g,"used":%g}`, count, used), versions
}

const tableQuery = "SELECT COUNT(*) AS n, COALESCE(SUM(used), 0) AS used FROM results"

func (n *node) wantOutsideTable(t *testing.T) {
	t.Helper()
	must(t, n.Compact(t.Context()))

	want, _ := ask(t, n.reader, tableQuery, past.Options{})
	_, versions := ask(t, n.reader, tableQuery, past.Options{AllVersions: true})
	if got, stored := outsideTable(t, n.r); !strings.HasSuffix(want, got) || int64(stored) != versions {
		t.Fatalf("the files have %s in %d versions, and the hub has %s in %d", got, stored, want, versions)
	}
}

func TestTheFilesOfResultsAreTheTable(t *testing.T) {
	t.Parallel()
	seeds := uint64(2)
	if soak.On() {
		seeds = 200
	}

	for seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 1))
		r, n := resultsRig(t, Source{Mirror: seed%2 == 0})

		for step := range 10 {
			var records []eventlog.Record
			first := random.IntN(100) - 72
			for i := range 1 + random.IntN(90) {
				label := rowid.Label{Version: uint64(1 + step - random.IntN(2) + 1), Withdrawn: random.IntN(9) == 0, Incomplete: random.IntN(40) == 0}
				records = append(records, hourRow(fmt.Sprint("m", i%3), first+i/3, random.IntN(100), label))
			}
			r.append(records...)
			r.pass(time.Duration(1+random.IntN(40)) * time.Minute)

			switch random.IntN(5) {
			case 0:
				n.wantOutsideTable(t)
			case 1, 2:
				n.mustWork()
			case 3:
				if r.sources[0].Mirror {
					ends, err := r.log.Stable(t.Context(), results)
					must(t, err)
					must(t, r.log.DeleteRecords(t.Context(), results, int32(step%2), ends[int32(step%2)]/2))
				}
			}
			n.agreesWithLog(t)
		}
		n.wantOutsideTable(t)
	}
}

// writeDays writes the rows of some days before midnight.
func (r *rig) writeDays(days int, l rowid.Label) {
	var records []eventlog.Record
	for hour := -24 * days; hour < 0; hour++ {
		records = append(records, hourRow("m0", hour, 1, l), hourRow("m1", hour, 2, l))
	}
	r.append(records...)
}

func TestAnEdgeOfTheWindowSelectsTheFiles(t *testing.T) {
	t.Parallel()
	r, n := resultsRig(t, Source{Mirror: true})
	r.writeDays(10, rowid.Label{Version: 1})
	n.mustWork()

	yesterday := midnight - windows.Day
	for _, condition := range []string{"$start >= '%s'", "hour >= '%s'", "$end > '%s'", "till > '%s'", "$time > '%s'", "CAST(TILL AS datetime) > '%s'"} {
		got, read := ask(t, n.reader, fmt.Sprintf(tableQuery+" WHERE "+condition, yesterday), past.Options{})
		if got != `{"n":48,"used":72}` || read != 48 {
			t.Errorf("%s gives %s from %d records", condition, got, read)
		}
	}
}

func TestARepairedDayIsMergedAfterARest(t *testing.T) {
	t.Parallel()
	r, n := resultsRig(t, Source{Mirror: true})
	r.writeDays(2, rowid.Label{Version: 1})
	n.mustWork()

	r.append(hourRow("m0", -30, 101, rowid.Label{Version: 2}), hourRow("m1", -1, 0, rowid.Label{Version: 2, Withdrawn: true}))
	n.mustWork()
	if got, _ := outsideTable(t, r); got != `{"n":96,"used":144}` {
		t.Errorf("just after the repair, the files have %s", got)
	}

	r.pass(2 * time.Minute)
	n.mustWork()
	if got, versions := outsideTable(t, r); got != `{"n":95,"used":242}` || versions != 98 {
		t.Errorf("after the rest, the files have %s in %d versions", got, versions)
	}
}

func TestTheOnlyValueOfAResultIsInTheFiles(t *testing.T) {
	t.Parallel()
	r, n := resultsRig(t, Source{Mirror: true})

	var rows []eventlog.Record
	for i := range 12_000 {
		row := hourRow(fmt.Sprint("m", i/24), i%24, 5, rowid.Label{Version: 1})
		if i != 9001 {
			row.Value = []byte(`{"n":1,"used":null}`)
		}
		rows = append(rows, row)
	}
	r.append(rows...)

	n.wantOutsideTable(t)
}

func TestAMirrorBeginsAgainWithItsTopic(t *testing.T) {
	t.Parallel()
	r, n := resultsRig(t, Source{Mirror: true})
	r.writeDays(2, rowid.Label{Version: 1})
	n.mustWork()

	must(t, r.log.DeleteTopics(t.Context(), results))
	must(t, r.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: results, Partitions: 2, Retention: -1, LogAppendTime: true}))
	if got, _ := ask(t, n.reader, tableQuery, past.Options{}); got != `{"n":0,"used":0}` {
		t.Errorf("the new topic has %s", got)
	}
	n.wantOutsideTable(t)
}

func TestAMirrorNeverReplacesAHistory(t *testing.T) {
	t.Parallel()
	r, n := resultsRig(t, Source{Mirror: true})
	r.writeDays(1, rowid.Label{Version: 1})
	n.mustWork()

	r.sources[0].Mirror = false
	n.agreesWithLog(t)
	n.wantOutsideTable(t)
	r.trim(results)
	n.wantOutsideTable(t)

	r.sources[0].Mirror = true
	if err := n.work(); err == nil || !strings.Contains(err.Error(), "has the history of an earlier topic") {
		t.Errorf("the mirror began with %v", err)
	}
	must(t, n.DeleteMirror(t.Context(), results))
	if got, _ := outsideTable(t, r); got != `{"n":48,"used":72}` {
		t.Errorf("the history has %s", got)
	}
}

func TestRowsThatAreFiledByArrivalAreConverted(t *testing.T) {
	t.Parallel()
	r, n := resultsRig(t, Source{})
	r.writeDays(11, rowid.Label{Version: 1})
	r.writeDays(3, rowid.Label{Version: 2})
	must(t, n.Flush(t.Context()))

	// An earlier release has written one file for the day of arrival.
	s := n.sessionOf(results)
	before, _ := s.manifests()
	var rows rowfile.Buffer
	for _, f := range before.Files {
		must(t, s.eachRow(t.Context(), f, rowsOf(nil, history.AllColumns), func(row *history.Row) error { rows.Add(row); return nil }))
	}

	old := manifest.File{Day: floor(start.UnixMilli(), day), Level: manifest.Final}
	must(t, s.writeRows(t.Context(), &old, &rows))
	must(t, s.commit(t.Context(), func(m *manifest.Manifest) { m.Files = []manifest.File{old} }))
	s.release(old)

	n.agreesWithLog(t)
	n.mustWork()
	n.agreesWithLog(t)
	if got, versions := outsideTable(t, r); got != `{"n":528,"used":792}` || versions != 14*48 {
		t.Errorf("the files have %s in %d versions", got, versions)
	}
}
