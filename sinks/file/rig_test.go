package file

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/encode/encodetest"
	"github.com/gemello/gemello/sinks/sinktest"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func options(t *testing.T, env sinktest.Env) Options {
	return Options{Log: env.Log, Hub: env.Hub, ArchiveDir: t.TempDir(), SpoolDir: t.TempDir()}
}

func newSink(t *testing.T, def definition.Sink, o Options) *Sink {
	t.Helper()
	s, err := New(def, o)
	must(t, err)
	t.Cleanup(s.Close)
	return s
}

// filesIn returns the complete files below a directory, by their relative names.
func filesIn(t *testing.T, dir string) map[string][]byte {
	names, err := fs.Glob(os.DirFS(dir), "date=*/*")
	must(t, err)
	files := map[string][]byte{}
	for _, name := range names {
		files[name], err = os.ReadFile(filepath.Join(dir, name))
		must(t, err)
	}
	return files
}

// rowsOf returns the rows of a Parquet or JSON lines file.
func rowsOf(t *testing.T, name string, content []byte) (rows []map[string]any) {
	if path.Ext(name) == ".parquet" {
		table, err := encodetest.ReadParquet(content)
		must(t, err)
		return table.Rows
	}
	for line := range bytes.Lines(content) {
		var row map[string]any
		must(t, json.Unmarshal(line, &row))
		rows = append(rows, row)
	}
	return rows
}

// numbersIn returns the column n of all files, in the order of their offsets.
func numbersIn(t *testing.T, files map[string][]byte) (numbers []int) {
	byBase := func(a, b string) int { return strings.Compare(path.Base(a), path.Base(b)) }
	for _, name := range slices.SortedFunc(maps.Keys(files), byBase) {
		for _, row := range rowsOf(t, name, files[name]) {
			numbers = append(numbers, int(row["n"].(float64)))
		}
	}
	return numbers
}

var noon = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)

// rig calls the writers of one partition as the worker does, with a clock that stands still.
type rig struct {
	*testing.T
	env       sinktest.Env
	o         Options
	partition sinks.Partition
	now       time.Time
}

func newRig(t *testing.T, env sinktest.Env) *rig {
	r := &rig{T: t, env: env, o: options(t, env), now: noon, partition: sinks.Partition{HubID: t.Name(), Sink: "s", SinkID: "1", Topic: "t"}}
	must(t, env.Log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "t", Partitions: 2}))
	r.o.Now = func() time.Time { return r.now }
	return r
}

func (r *rig) folder() string { return filepath.Join(r.o.ArchiveDir, "history") }

// open returns a writer of a new sink.
func (r *rig) open(def definition.Sink) *writer {
	r.Helper()
	def.Files = "history"
	w, err := newSink(r.T, def, r.o).Open(r.Context(), r.partition)
	must(r, err)
	r.Cleanup(w.Close)
	return w.(*writer)
}

// batch returns consecutive records with the current time.
func (r *rig) batch(from int64, values ...string) sinks.Batch {
	b := sinks.Batch{From: from, Next: from + int64(len(values))}
	for i, v := range values {
		b.Records = append(b.Records, &sinks.Record{Offset: from + int64(i), Timestamp: r.now, Value: []byte(v)})
	}
	return b
}

// numbered returns the records [from, to), in which n is the offset.
func (r *rig) numbered(from, to int64) sinks.Batch {
	var values []string
	for n := from; n < to; n++ {
		values = append(values, fmt.Sprintf(`{"n":%d}`, n))
	}
	return r.batch(from, values...)
}

// deliver writes a batch and lets the time pass until its file is due.
func (r *rig) deliver(w *writer, b sinks.Batch) error {
	if err := w.Write(r.Context(), b); err != nil {
		return err
	}
	delivered, again, err := w.Flush(r.Context(), r.now)
	if err == nil && !again.IsZero() {
		delivered, _, err = w.Flush(r.Context(), again)
	}
	if err == nil && delivered != b.Next {
		r.Errorf("delivered up to %d, want %d", delivered, b.Next)
	}
	return err
}

// wantFiles compares each file's date, offsets and number of rows.
func (r *rig) wantFiles(want ...string) {
	r.Helper()
	var got []string
	for name, content := range filesIn(r.T, r.folder()) {
		var from, last int
		_, offsets, _ := strings.Cut(name, "-p0-")
		_, err := fmt.Sscanf(offsets, "%d-%d", &from, &last)
		must(r, err)
		got = append(got, fmt.Sprintf("%s %d-%d%s %d", path.Dir(name)[len("date=2030-"):], from, last, path.Ext(name), len(rowsOf(r.T, name, content))))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		r.Errorf("files %q, want %q", got, want)
	}
}

func (r *rig) wantResume(w *writer, want int64) {
	r.Helper()
	if offset, found := w.Resume(); offset != want || !found {
		r.Fatalf("resumes at %d (found: %v), want %d", offset, found, want)
	}
}
