package recorder

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/persistence/history"
)

// as sets the origin of the next imports. All devices were created at the same time.
func (r *editRig) as(id string, raw bool, created time.Time) *editRig {
	r.origin = Origin{Import: history.Import{ID: id, Raw: raw}, Created: func(context.Context, string) (int64, error) { return created.UnixMilli(), nil }}
	return r
}

func (r *editRig) mustUndo(n *node, id string, bodies ...string) {
	r.t.Helper()
	if removed, err := n.Undo(r.t.Context(), manifest.RandomID(), id); err != nil || removed != int64(len(bodies)) {
		r.t.Fatalf("undoing %s has removed %d rows, want %q: %v", id, removed, bodies, err)
	}
	r.imported = slices.DeleteFunc(r.imported, func(body string) bool { return slices.Contains(bodies, body) })
	r.check(n)
}

// wantImports checks the ID, the rows and the mark Shared of each import.
func (r *editRig) wantImports(n *node, want ...string) {
	r.t.Helper()
	var got []string
	for _, im := range n.manifestOf(r.t.Context(), history.Devices).KeptImports() {
		got = append(got, fmt.Sprint(im.ID, " ", im.Added, im.Shared))
	}
	if !slices.Equal(got, want) {
		r.t.Fatalf("the imports are %q, want %q", got, want)
	}
}

func TestUndoRemovesOnlyTheRowsThatAnImportHasAdded(t *testing.T) {
	r, x := newEditRig(t), []string{"x"}
	n := r.node()
	r.send(3)
	n.mustWork()
	r.mustAdopt(n, 1, "a", x, 1) // as an earlier release imports
	r.as("first", false, start).mustAdopt(n, 1, "a", x, 1, 2)
	r.mustAdopt(n, 1, "b", x, 1)
	r.as("grown", false, start).mustAdopt(n, 1, "a", x, 1, 2, 3)
	r.as("again", false, start).mustAdopt(n, 0, "a", x, 1, 2)
	r.as("other", false, start).mustAdopt(n, 2, "c", x, 1, 3)
	must(t, n.Compact(t.Context()))
	r.wantImports(n, "first 2 true", "grown 1 false", "other 2 false")

	n.Close()
	n = r.node()
	r.mustUndo(n, "grown", "x/a-3")
	r.mustUndo(n, "first", "x/a-2", "x/b-1")
	r.mustUndo(n, "first")
	r.as("back", false, start).mustAdopt(n, 1, "a", x, 1, 2)
	must(t, n.Compact(t.Context()))
	must(t, sameRows(r.finishedRows(), r.kept()))
	r.wantImports(n, "other 2 false", "back 1 false")
	r.idle(n, 35*day)
	n.mustWork()
	r.wantImports(n)
}

func TestARawImportAndAnImportForANewerDeviceReplaceRows(t *testing.T) {
	r, x := newEditRig(t), []string{"x"}
	n := r.node()
	n.mustWork()
	r.as("plain", false, start).mustAdopt(n, 4, "a", []string{"x", "y"}, 1, 2)
	must(t, n.Compact(t.Context()))
	r.as("raw", true, start).mustAdopt(n, 2, "a", x, 1, 2)
	r.mustAdopt(n, 0, "a", x, 1, 2)
	r.as("late", false, start).mustAdopt(n, 0, "a", x, 1)
	r.check(n)
	r.wantImports(n, "plain 2 false", "raw 2 true")

	r.idle(n, 2*day) // so that the files are not absorbed
	r.as("newer", true, r.now()).mustAdopt(n, 2, "a", x, 1, 2)
	must(t, n.Compact(t.Context()))
	must(t, sameRows(r.finishedRows(), r.kept()))
	r.wantImports(n, "plain 2 false", "newer 2 false")
	r.mustUndo(n, "plain", "y/a-1", "y/a-2")
}

func TestAnUndoIsAnnouncedAfterACrash(t *testing.T) {
	r := newEditRig(t)
	var failure error
	var last []DeviceSpan
	announcing := func(o *Options) {
		o.Announce = func(_ context.Context, _ string, _ int64, spans []DeviceSpan) error {
			last = spans
			return failure
		}
	}
	n := r.node(announcing)
	n.mustWork()
	r.as("i", false, start).mustAdopt(n, 1, "a", []string{"x"}, 3)
	want := []DeviceSpan{{Device: "x", Span: last[0].Span}}
	failure = errKilled
	_, err := n.Undo(t.Context(), manifest.RandomID(), "i")
	wantError(t, err, "keeps trying")
	n.Close()
	failure, last, r.imported = nil, nil, nil
	n = r.node(announcing)
	n.mustWork()
	r.check(n)
	if !slices.Equal(last, want) {
		t.Errorf("the announcement is %v, want %v", last, want)
	}
}

func TestTheNextWriterGivesARepeatedRequestTheSameCount(t *testing.T) {
	r := newEditRig(t).as("i", false, start)
	n := r.node()
	n.mustWork()
	var rows rowfile.Buffer
	rows.Add(&history.Row{Key: []byte("x"), Time: start.Add(-day).UnixMilli(), Partition: -1, Body: []byte("x/a-1")})
	staged, release, err := n.Stage(t.Context(), &rows)
	must(t, err)
	defer release()
	var counts []int64
	for _, request := range []string{"add", "add", "add again", "undo", "undo", "add"} {
		n.Close()
		n = r.node()
		var count int64
		if request == "undo" {
			count, err = n.Undo(t.Context(), request, "i")
		} else {
			count, err = n.Adopt(t.Context(), request, staged, r.origin)
		}
		must(t, err)
		counts = append(counts, count)
	}
	if want := []int64{1, 1, 0, 1, 1, 1}; !slices.Equal(counts, want) {
		t.Errorf("the counts are %v, want %v", counts, want)
	}
	r.wantImports(n) // the last repetition has not brought the row back
	const stored = `[{"request":"add","rows":1},{"request":"add again","rows":0},{"request":"undo","rows":1}]`
	if got, _ := json.Marshal(n.manifestOf(t.Context(), history.Devices).Receipts); string(got) != stored {
		t.Errorf("the receipts are %s", got)
	}
}

func TestTheStoredFormOfImports(t *testing.T) {
	t.Parallel()
	const stored = `[{"id":"k","number":2,"time":9,"name":"a.csv","raw":true,"added":3,"period":{"from":4,"to":6},"shared":true}]`
	var m manifest.Manifest
	must(t, json.Unmarshal([]byte(`{"lastImport":2,"imports":`+stored+`,"files":[{"firstImport":1,"lastImport":2,"minTime":5,"maxTime":5}]}`), &m))
	if got, _ := json.Marshal(m.KeptImports()); string(got) != stored || m.LastImport != 2 || m.Files[0].FirstImport != 1 {
		t.Errorf("the imports are %s in %+v", got, m)
	}
	for partition, want := range map[int32]string{5: "0 false 4", -1: "0 true 4", -3: "1 true 4", -4: "2 false 9", -5: "2 true 9"} {
		row := &history.Row{Partition: partition, Time: 4}
		if got := fmt.Sprint(row.ImportNumber(), row.ImportedAsReading(), m.Imports.Recorded(row)); got != want {
			t.Errorf("the partition %d gives %s, want %s", partition, got, want)
		}
	}
}

func TestAFullListKeepsItsOldestImport(t *testing.T) {
	r, x := newEditRig(t), []string{"x"}
	n := r.node()
	n.mustWork()
	r.as("oldest", false, start).mustAdopt(n, 2, "a", x, 1, 2)
	r.as("second", false, start).mustAdopt(n, 1, "b", x, 3)
	must(t, n.sessionOf(history.Devices).commit(t.Context(), func(m *manifest.Manifest) {
		for im := m.Imports[1]; len(m.Imports) < maxImports; {
			im.Number++
			m.Imports = append(m.Imports, im)
		}
		second := slices.IndexFunc(m.Files, func(f manifest.File) bool { return f.LastImport == 2 })
		m.LastImport, m.Files[second].LastImport = maxImports, maxImports
	}))
	r.as("unlisted", false, start).mustAdopt(n, 1, "c", x, 1)
	_, err := r.as("raw", true, start).adopt(n, "d", x, 1)
	wantError(t, err, "already lists 10000 imports")
	r.mustUndo(n, "oldest", "x/a-1", "x/a-2")
}
