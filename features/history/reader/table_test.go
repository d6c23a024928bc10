package reader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/table"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// result returns the row of a window that ends at a minute. A label without a version stands for no label.
func result(key string, end int64, n int, l rowid.Label) eventlog.Record {
	l.End, l.Group = windows.TickOfMillis(minute(end)), windows.AppendStringTuple(nil, key)
	l.Start = cmp.Or(l.Start, l.End-windows.Minute)
	body := fmt.Sprintf(`{"k":%q,"e":%q,"n":%d}`, key, text(minute(end)), n)
	if l.Version == 0 {
		return message(key, body)
	}
	return message(key, body, rowid.Header, string(l.Append(nil, []byte(key))))
}

// commitAt writes records to the topic t at a minute.
func (r *rig) commitAt(at int64, records ...eventlog.Record) {
	r.minutes.Store(at)
	for i := range records {
		records[i].Topic, records[i].Timestamp = "t", time.UnixMilli(minute(at))
	}
	term, err := r.log.NewTerm(r.t.Context(), "pipeline", eventlog.TermOptions{})
	must(r.t, err)
	defer term.Close()
	must(r.t, term.Commit(r.t.Context(), records))
}

func TestQueriesReadTheSameTableInTheLogAndInFiles(t *testing.T) {
	onBothLogs(t, func(t *testing.T, r *rig) {
		store := manifest.NewStore(destination.NewFolder(destination.FolderOptions{Root: t.TempDir()}), "id")
		rec := recorder.New(recorder.Options{Log: r.log, Hub: "hub", Store: store, Sources: func() []recorder.Source {
			return []recorder.Source{{Name: "t", Mine: true}}
		}})
		defer rec.Close()
		live, repaired := rowid.Label{Version: 10}, rowid.Label{Version: 20}
		file := func(at int64, records ...eventlog.Record) {
			for i := range 200 { // a file gets columns only for frequent members
				records = append(records, result(fmt.Sprint("other", i), at, 0, live))
			}
			r.commitAt(at, records...)
			must(t, rec.Flush(t.Context()))
		}
		file(2, result("a", 1, 7, rowid.Label{}), result("b", 1, 1000, rowid.Label{}))
		file(9, result("a", 10, 1, live), result("b", 10, 2, live), result("c", 10, 4, live)) // a minute early
		file(21, result("a", 20, 8, live), result("a", 1, 2000, rowid.Label{Version: 11, Revision: 1}))
		file(40, result("a", 10, 100, repaired), result("a", -500, 16, repaired))
		r.commitAt(50, result("b", 10, 0, rowid.Label{Version: 30, Withdrawn: true}), result("c", 10, 3, rowid.Label{Version: 30, Incomplete: true}))

		const sum = "SELECT SUM(n) AS n FROM t"
		for _, c := range []struct {
			query    string
			from, to int64
			options  past.Options
			want     string
		}{
			{sum, 9, 10, past.Options{}, `{"n":104}`},
			{sum, 9, 10, past.Options{Measured: true}, `{"n":104}`},
			{sum, 10, 11, past.Options{}, `{"n":null}`},
			{sum, 10, 11, past.Options{Measured: true}, `{"n":null}`},
			{sum, 10, 11, past.Options{FromCondition: true}, `{"n":104}`},
			{sum + " WHERE System.Timestamp() = '2030-01-02T00:10:00Z'", 9, 10, past.Options{}, `{"n":104}`},
			{sum + " WHERE $end = '2030-01-02T00:10:00Z' AND $start < $end", 5, 60, past.Options{}, `{"n":104}`},
			{sum + " WHERE $start >= '2030-01-02T00:10:00Z'", 5, 60, past.Options{}, `{"n":8}`},
			{sum, 30, 60, past.Options{}, `{"n":0}`},
			{sum, 45, 60, past.Options{}, `{"n":null}`},
			{sum, -600, -400, past.Options{}, `{"n":16}`},
			{sum, 0, 5, past.Options{}, `{"n":3000}`},
			{sum + " WHERE n < 10", 0, 60, past.Options{}, `{"n":12}`},
			{sum, 5, 15, past.Options{ByArrival: true}, `{"n":4}`},
			{sum, 30, 60, past.Options{ByArrival: true}, `{"n":116}`},
			{sum + " WHERE EventEnqueuedUtcTime > '2030-01-02T00:30:00Z'", 30, 60, past.Options{}, `{"n":116}`},
			{sum, 5, 15, past.Options{AllVersions: true}, `{"n":7}`},
			{sum, 30, 60, past.Options{AllVersions: true, Measured: true}, `{"n":119}`},
			{sum + " WHERE n > 0 GROUP BY TumblingWindow(minute, 5)", 0, 60, past.Options{}, `{"n":3000}{"n":104}{"n":8}`},
			{"SELECT TOP 3 n FROM t WHERE k = 'a'", -600, 60, past.Options{}, `{"n":16}{"n":2000}{"n":100}`},
			{"SELECT DATEPART(minute, $time) AS t, DATEPART(minute, EventEnqueuedUtcTime) AS a FROM t WHERE n = 100", 0, 60, past.Options{}, `{"t":10,"a":40}`},
		} {
			q, err := past.Compile(c.query, past.CompileOptions{Measured: c.options.Measured})
			must(t, err)
			for _, files := range []*manifest.Store{nil, store} {
				var got strings.Builder
				o := c.options
				o.Reader, o.From, o.To = New(Options{Log: r.log, Hub: "hub", Store: files}), minute(c.from), minute(c.to)
				o.Row = func(row []byte) error { _, err := got.Write(row); return err }
				var warnings, wantWarnings string
				if c.from <= 2 && c.to > 2 { // the range has the replaced row without a label
					wantWarnings = newest.PresumedRevisions
				}
				o.Warn = func(w warning.Coded) { warnings += w.Code }
				stats, err := q.Run(t.Context(), o)
				if warnings != wantWarnings {
					t.Errorf("%s from %d to %d has the warnings %q, want %q", c.query, c.from, c.to, warnings, wantWarnings)
				}
				if c.query == sum && stats.ByWindow == (o.ByArrival || o.AllVersions) {
					t.Errorf("from %d to %d, ByWindow is %t", c.from, c.to, stats.ByWindow)
				}
				if err != nil || got.String() != c.want {
					t.Errorf("%s from %d to %d, with files %t: %s, %v; want %s", c.query, c.from, c.to, files != nil, &got, err, c.want)
				}
			}
		}

		// Without the summary of this release, the reader finds the labels itself, and does not trust the pages.
		m, _, err := store.Load(t.Context(), "t")
		must(t, err)
		q := &query{Reader: New(Options{Store: store}), source: "t"}
		filter := history.Filter{Paged: true, Table: history.TableFilter{Windows: windows.SpanOfMillis(minute(-500), minute(-499)), Arrival: history.Always()}}
		last := m.Files[slices.IndexFunc(m.Files, func(f manifest.File) bool { return f.Labels.FirstEnd == minute(-500) })]
		last.ByPeriod = false
		want := last.Labels
		for _, last.Labels = range []newest.Summary{want, {}} {
			parts := q.tablePartsOf(t.Context(), &last, filter)
			if !mayHave(&last, filter) || len(parts) != 1 || parts[0].Info().Labels != want {
				t.Fatalf("with the summary %+v, the parts are %+v", last.Labels, parts)
			}
			must(t, parts[0].Scan(t.Context(), func(b *history.Batch) error {
				if paged := b.Page != nil; paged != (last.Labels == want) {
					t.Errorf("with the summary %+v, paged is %t", last.Labels, paged)
				}
				return nil
			}))
		}
	})
}

var errOffline = errors.New("the location is offline")

type offlineStore struct{ destination.Store }

func (offlineStore) List(context.Context, string) ([]destination.Info, error) { return nil, errOffline }

func TestATableDoesNotSilentlyLackAnUnreadableHistory(t *testing.T) {
	onBothLogs(t, func(t *testing.T, r *rig) {
		r.commitAt(10, result("a", 10, 1, rowid.Label{Version: 1}))
		store := manifest.NewStore(offlineStore{destination.NewFolder(destination.FolderOptions{Root: t.TempDir()})}, "id")
		q, err := past.Compile("SELECT SUM(n) AS n FROM t", past.CompileOptions{})
		must(t, err)
		o := past.Options{Reader: New(Options{Log: r.log, Hub: "hub", Store: store}), From: minute(-600), To: minute(60)}
		o.Row = func([]byte) error { return nil }
		if _, err := q.Run(t.Context(), o); !errors.Is(err, errOffline) {
			t.Errorf("the query has the error %v", err)
		}
	})
}

func TestOldWindowsOfOneKeyNeedFewRecordsOfTheLog(t *testing.T) {
	onBothLogs(t, func(t *testing.T, r *rig) {
		for end := range int64(4) {
			var records []eventlog.Record
			for key := range blockOffsets - 1 { // the transaction's marker fills the block
				records = append(records, result(fmt.Sprint(key), end, 1, rowid.Label{Version: 1}))
			}
			r.commitAt(end, records...)
		}
		r.commitAt(9, result("7", 0, 2, rowid.Label{Version: 2}))
		rd := New(Options{Log: r.log, Hub: "hub"})
		f := history.Filter{From: minute(0), To: math.MaxInt64, Keys: []string{"7"}}
		f.Table = history.TableFilter{Windows: windows.SpanOfMillis(minute(0), minute(1)), Arrival: history.Always()}
		for range 2 {
			rows, err := table.Open(t.Context(), rd, "t", f, table.Options{Windows: f.Table.Windows})
			must(t, err)
			var got string
			must(t, rows.Each(t.Context(), func(row *history.Row, l *rowid.Label) error {
				got += fmt.Sprint(string(row.Key), "@", l.Version)
				return nil
			}))
			rows.Close()
			if got != "7@2" {
				t.Errorf("the table has %q", got)
			}
		}
		rows, s := read(t, rd, "t", f)
		id := partitionID{topic: s.Parts[0].(*logPart).query.view.TopicID()}
		if unneeded, _ := rd.labels.unneeded(id, &f); len(rows) != 2 || fmt.Sprint(unneeded) != "map[0:false 1:true 2:true 3:true]" {
			t.Errorf("the parts have %d rows, and these blocks are not needed: %v", len(rows), unneeded)
		}

		// A block is skipped on the cache's word alone, unless the log has other records than it had.
		known := rd.labels.partitions[id]
		known.blocks[0] = known.blocks[1]
		trusted, _ := read(t, rd, "t", f)
		known.last.Time++
		if checked, _ := read(t, rd, "t", f); len(trusted) != 1 || len(checked) != 2 {
			t.Errorf("read %d rows with the wrong cache, and %d after the log was set back", len(trusted), len(checked))
		}
	})
}
