package table

import (
	"errors"
	"fmt"
	"io/fs"
	"testing"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// window returns the rows of some keys for the window that ends at a millisecond.
func window(end int64, version uint64, keys int) (rows []history.Row) {
	label := rowid.Label{End: windows.TickOfMillis(end), Version: version}
	properties := fmt.Appendf(nil, `{%q:%q}`, rowid.Header, label.AppendWindow(nil))
	for key := range keys {
		rows = append(rows, history.Row{Key: fmt.Appendf(nil, "%06d", key), Time: end, Properties: properties})
	}
	return rows
}

func TestOnlyPartsThatCanHaveVersionsAreCompared(t *testing.T) {
	for name, c := range map[string]struct {
		parts       [][]history.Row
		scans, rows int64
	}{
		"no labels": {[][]history.Row{{{Time: 1}, {Time: 1}}}, 0, 2},
		"large":     {[][]history.Row{window(1, 1, 3), window(2, 1, newest.ManyRecords), window(1, 2, 1)}, 2, newest.ManyRecords + 3},
	} {
		r := &historytest.Reader{Sources: map[string][][]history.Row{"t": c.parts}}
		table, err := Open(t.Context(), r, "t", history.Filter{To: 9}, Options{Windows: windows.SpanOfMillis(0, 9)})
		if err != nil {
			t.Fatal(err)
		}
		scans, rows := r.Scans.Load(), int64(0)
		err = table.Each(t.Context(), func(*history.Row, *rowid.Label) error { rows++; return nil })
		if err != nil || scans != c.scans || rows != c.rows {
			t.Errorf("%s: Open scanned %d parts, and the table has %d rows, %v", name, scans, rows, err)
		}
	}
}

func TestADamagedPartFailsOnlyItsOwnScan(t *testing.T) {
	damage := &history.FileError{Name: "f", Err: fs.ErrNotExist}
	r := &historytest.Reader{Sources: map[string][][]history.Row{"t": {window(1, 1, 1), window(2, 1, 1)}}, Damaged: map[int]error{1: damage}}
	table, err := Open(t.Context(), r, "t", history.Filter{To: 9}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	rows := 0
	err = table.Each(t.Context(), func(*history.Row, *rowid.Label) error { rows++; return nil })
	table.Close()
	if rows != 1 || !errors.Is(err, damage) || r.Snapshots.Load() != 0 {
		t.Errorf("%d rows, %v, and %d open snapshots", rows, err, r.Snapshots.Load())
	}
}
