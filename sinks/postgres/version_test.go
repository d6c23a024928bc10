package postgres

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// dailySink returns a keyed sink whose topic is written by a query with daily windows.
func (r *rig) dailySink(key ...string) *Sink {
	r.def.Key = key
	queries, err := sql.Compile("SELECT k, System.Timestamp() AS e, SUM(v) AS v FROM s GROUP BY k, TumblingWindow(day, 1)", sql.Options{})
	if err != nil {
		r.Fatal(err)
	}
	s := r.sink()
	s.o.Queries = func() []*sql.Query { return queries }
	return s
}

// tryVersions writes rows of one group. The row "0-24 200+1 7 incomplete" has the window from hour 0 to
// hour 24, the stamp 200, the revision 1 and the value 7.
func (w testWriter) tryVersions(group string, texts ...string) error {
	b := sinks.Batch{From: max(w.offset, 0)}
	b.Next = b.From + int64(len(texts))
	for i, text := range texts {
		var start, end int64
		var value string
		has := func(word string) bool { return strings.Contains(text, word) }
		l := rowid.Label{Group: windows.AppendStringTuple(nil, group), Incomplete: has("incomplete"), Withdrawn: has("null"), Repaired: has("repaired") || has("null")}
		if _, err := fmt.Sscanf(text, "%d-%d %d+%d %s", &start, &end, &l.Version, &l.Revision, &value); err != nil {
			return err
		}
		l.Start, l.End, l.Version = windows.Tick(start)*windows.Hour, windows.Tick(end)*windows.Hour, l.Version+uint64(l.Revision)
		if end-start == 24 {
			l.Shape = w.sink.queries()[0].WindowShape()
		}
		l.Rewritten = has("rewritten")
		if has("other") {
			l.Writer = 1
		}
		record := &sinks.Record{Offset: b.From + int64(i), Key: []byte(group), Value: fmt.Appendf(nil, `{"k":%q,"e":%d,"v":%s}`, group, end, value)}
		record.Headers = []eventlog.Header{{Key: "rev", Value: fmt.Append(nil, l.Revision)}}
		if !has("unlabelled") {
			record.Headers = append(record.Headers, eventlog.Header{Key: rowid.Header, Value: l.Append(nil, record.Key)})
		}
		b.Records = append(b.Records, record)
	}
	return w.Write(w.r.Context(), b)
}

func (w testWriter) writeVersions(group string, texts ...string) {
	w.r.Helper()
	if err := w.tryVersions(group, texts...); err != nil {
		w.r.Fatal(err)
	}
}

func TestAKeyedTableEndsWithTheNewestVersion(t *testing.T) {
	cases := []struct {
		name, rows, want string
		needsLabels      bool
	}{
		{"later run", "0-24 100+0 1, 0-24 100+2 65537, 0-24 200+0 2", "2", false},
		{"after an upgrade", "0-24 0+2 65537 unlabelled, 0-24 200+0 2", "2", false},
		{"during an upgrade", "0-24 100+0 1, 0-24 0+1 2 unlabelled", "2", false},
		{"incomplete", "0-24 100+0 24, 0-24 200+0 6 incomplete", "24", false},
		{"completed", "0-24 200+0 6 incomplete, 0-24 100+0 24", "24", false},
		{"withdrawn", "0-24 100+0 1, 0-24 200+0 null", "", false},
		{"only withdrawn", "0-24 200+0 null", "", false},
		{"added again", "0-24 100+0 1, 0-24 200+0 null, 0-24 300+0 3 repaired", "3", false},
		{"new window", "0-1 100+0 1, 23-24 100+0 1, 0-24 200+0 2, 0-1 300+0 null, 23-24 300+0 null", "2", false},
		{"new window last", "23-24 100+0 1, 23-24 300+0 null, 0-24 200+0 2", "2", false},
		{"another pipeline", "0-24 200+0 1, 0-24 100+0 2 other", "2", false},
		{"delivered again", "0-24 200+0 2, 0-24 100+5 1, 0-24 150+0 null, 23-24 50+0 9", "2", true},
		{"incomplete revised", "0-24 100+0 1 incomplete, 0-24 100+1 2 incomplete", "2", true},
	}
	for _, extra := range []string{"created", "", "_rev bigint,", "_gemello_row text, note text CHECK (note <> ''),"} {
		r := newRig(t)
		if extra != "created" {
			r = newRig(t, "CREATE TABLE t (k text, e int, v int NOT NULL, "+extra+" PRIMARY KEY (k, e))")
		}
		w := r.open(r.dailySink("k", "e"), 0)
		for _, c := range cases {
			if c.needsLabels && extra != "created" && !strings.Contains(extra, labelColumn) {
				continue
			}
			for _, size := range []int{1, 10} {
				group := fmt.Sprintf("%s in batches of %d, table %.7s", c.name, size, extra)
				for batch := range slices.Chunk(strings.Split(c.rows, ", "), size) {
					w.writeVersions(group, batch...)
				}
				r.expect("SELECT v FROM t WHERE k = "+literal(group), c.want)
			}
		}
		if extra == "" {
			r.expectWarning(w.sink, "ADD _gemello_row text")
		}
	}
}

func TestARepairLeavesTheLatestWindowOfAKeyWithoutATime(t *testing.T) {
	for _, create := range []string{"", "CREATE TABLE t (k text PRIMARY KEY, e int, v int)"} {
		r := newRig(t, create)
		w := r.open(r.dailySink("k"), 0)
		w.writeVersions("a", "24-48 100+0 2")
		w.writeVersions("a", "0-24 200+0 1 repaired", "0-24 300+0 null")
		r.expect("SELECT e, v FROM t", "48|2")
		w.writeVersions("a", "24-48 400+0 5 repaired")
		w.writeVersions("a", "48-72 100+0 3 incomplete")
		r.expect("SELECT e, v FROM t", "72|3")
	}
}

func TestASinkWithoutAKeyWarnsOfARestartInThePast(t *testing.T) {
	r := newRig(t)
	w := r.open(r.dailySink(), 0)
	w.writeVersions("a", "0-24 100+0 1", "0-24 200+0 2 rewritten")
	r.expect("SELECT * FROM t ORDER BY v", "a|24|1; a|24|2")
	r.expectWarning(w.sink, "set --key")
}

func TestLabelsNeedNoNewPrivilegeExceptToDelete(t *testing.T) {
	r := newRig(t)
	r.sql("CREATE TABLE t (k text, e int, v int, PRIMARY KEY (k, e)); COMMENT ON TABLE t IS '" + marker + "'; GRANT SELECT, INSERT, UPDATE ON t TO " + r.user)
	w := r.open(r.dailySink("k", "e"), 0)
	w.writeVersions("a", "0-24 100+0 1")
	r.expectError(w.tryVersions("a", "0-24 200+0 null"), true, "may not delete")
	r.expect("SELECT * FROM t", "a|24|1")
}

func TestTheStoredFormOfAVersion(t *testing.T) {
	const text = "1.10000002a.7.0.c92a69c000/1.00000000000000ff"
	v := version{revision: 3, labelled: true, identity: identity{1<<32 | 42, 7, 0, windows.Day}, number: 255}
	if got := string(v.text()); got != text || storedVersion("3", text) != v {
		t.Errorf("the text is %s, and %s gives %+v", got, text, storedVersion("3", text))
	}
	for _, bad := range []string{"", "note", "2" + text[1:], text[:20]} {
		if storedVersion("", bad).labelled {
			t.Errorf("%q is taken for a label", bad)
		}
	}
}

func TestAWithdrawalSparesARowThatAnotherPartitionHasJustStored(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (k text, e int, v int, _gemello_row text, PRIMARY KEY (k, e))")
	w := r.open(r.dailySink("k", "e"), 0)
	w.writeVersions("a", "23-24 100+0 1")
	// Each reading of the view stores the successor, which only the next statement sees.
	successor := version{identity: identity{end: windows.Day}, number: 200}
	r.sql(fmt.Sprintf(`SET ROLE %s; ALTER TABLE t RENAME TO stored;
		CREATE FUNCTION overtake() RETURNS boolean LANGUAGE sql AS $$ UPDATE stored SET v = 2, _gemello_row = '%s' WHERE v = 1; SELECT true $$;
		CREATE VIEW t AS SELECT * FROM stored WHERE overtake()`, r.user, successor.text()))
	w.writeVersions("a", "23-24 200+0 null")
	r.expect("SELECT v FROM stored", "2")
}

func TestTheAdviceForAChangedKeyReplacesThePrimaryKey(t *testing.T) {
	r := newRig(t)
	r.open(r.dailySink("k"), 0).writeVersions("a", "0-24 100+0 1")
	r.expectError(r.dailySink("k", "e").Check(t.Context()), false, "drop the table's primary key")
}
