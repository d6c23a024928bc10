package recorder

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

func (r *rig) sendJSON(device string, bodies ...string) {
	for _, body := range bodies {
		r.append(eventlog.Record{Topic: deviceLog, Partition: eventlog.Partition([]byte(device), r.parts), Key: []byte(device), Value: []byte(body)})
	}
}

func (n *node) wantFields(want string) {
	t := n.r.t
	t.Helper()
	var fields []history.Field
	m, _, err := manifest.NewStore(n.r.files, "id").Load(t.Context(), history.Devices)
	if m != nil {
		fields = m.Fields.Fields()
	}
	if got := fmt.Sprint(fields); err != nil || got != want {
		t.Fatalf("the fields are %s, want %s (%v)", got, want, err)
	}
}

// finishedCounts reads the column fields.count of the finished days, as an outside tool does.
func (r *rig) finishedCounts() (all []int64) {
	r.t.Helper()
	type fields struct {
		Count int64 `parquet:"count,optional"`
	}
	for _, name := range r.glob("devices/date=*/*.parquet") {
		rows, err := parquet.ReadFile[struct {
			Fields fields `parquet:"fields"`
		}](name)
		must(r.t, err)
		for _, row := range rows {
			all = append(all, row.Fields.Count)
		}
	}
	slices.Sort(all)
	return all
}

func TestCopiesMergesImportsAndPurgesWriteColumns(t *testing.T) {
	r := newEditRig(t)
	n := r.node(r.withDeletions, func(o *Options) {
		o.Declared = func(string) []history.Field { return []history.Field{{Path: []string{"count"}, Type: history.Integer}} }
	})
	n.wantFields("[]")
	r.sendJSON("d1", `{"count":1,"t":20}`, `{"count":2,"t":21}`)
	n.mustWork()
	n.wantFields("[{[count] integer} {[t] number}]")
	r.sendJSON("d2", `{"COUNT":3,"t":"off"}`)
	n.mustWork()

	var rows rowfile.Buffer
	rows.Add(&history.Row{Key: []byte("d2"), Time: start.Add(-9 * day).UnixMilli(), Partition: -1, Body: []byte(`{"count":4,"old":true}`)})
	staged, release, err := n.Stage(t.Context(), &rows)
	must(t, err)
	_, err = n.Adopt(t.Context(), manifest.RandomID(), staged, Origin{})
	release()
	must(t, err)
	for _, want := range [][]int64{{1, 2, 3, 4}, {3, 4}} {
		r.pass(day + time.Hour)
		n.mustWork()
		if got := r.finishedCounts(); !slices.Equal(got, want) {
			t.Fatalf("the column has %v, want %v", got, want)
		}
		r.delete("d1")
	}
	n.wantFields("[{[count] integer} {[old] boolean} {[t] number}]")
	r.idle(n, 40*day)
	n.mustWork()
	n.wantFields("[]")
}

func TestTypesSurviveAManifestOfAnEarlierRelease(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	first := r.node()
	r.sendJSON("d1", `{"State":"on"}`)
	first.mustWork()
	first.Close()

	store := manifest.NewStore(r.files, "id")
	m, _, err := store.Load(t.Context(), history.Devices)
	must(t, err)
	m = m.Clone()
	m.Number, m.Fields = m.Number+1, nil
	must(t, store.Publish(t.Context(), m))

	second := r.node()
	second.wantFields("[]")
	r.sendJSON("d1", strings.Fields(`{"state":1} {"state":2}`)...)
	second.mustWork()
	second.wantFields("[{[State] text}]")
}

func TestABacklogOfOldDatesIsMergedByDay(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	must(t, r.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "old", Partitions: 1, Retention: -1}))
	r.sources = []Source{{Name: "old", Mine: true}}
	n := r.node(func(o *Options) { o.BufferBytes = 16 << 10 })
	n.mustWork()
	records := make([]eventlog.Record, 600)
	for i := range records {
		records[i] = eventlog.Record{Topic: "old", Value: []byte(`{"t":1}`), Timestamp: start.Add(-5*day + time.Duration(i)*time.Second)}
	}
	r.pass(time.Hour)
	r.append(records...)
	rounds := 0
	for more := true; more; rounds++ {
		_, more = n.copyAll(t.Context())
		for n.tidyAll(t.Context()) {
			continue
		}
	}
	if files := r.glob("topics/old/date=*/*.parquet"); rounds < 3 || len(files) != 1 {
		t.Errorf("%d copies have left the files %v", rounds, files)
	}
}

func TestADeclaredTypeReplacesTheTypeInAllFiles(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	var declared []history.Field
	n := r.node(func(o *Options) { o.Declared = func(string) []history.Field { return declared } })

	sendDay := func(body string) {
		for range 20 {
			r.append(eventlog.Record{Topic: deviceLog, Key: []byte("a"), Value: []byte(body)})
		}
		r.pass(day)
		n.mustWork()
	}
	typesInFolders := func() (types []string) {
		names, err := filepath.Glob(filepath.Join(r.dir, history.Devices, "date=*", "*.parquet"))
		must(t, err)
		for _, name := range names {
			data, err := os.ReadFile(name)
			must(t, err)
			file, err := parquet.OpenFile(bytes.NewReader(data), int64(len(data)))
			must(t, err)
			types = append(types, file.Root().Column("fields").Column("t").Type().Kind().String())
		}
		return types
	}

	sendDay(`{"t":"10.5"}`)
	declared = []history.Field{{Path: []string{"T"}, Type: history.Number}}
	sendDay(`{"t":"11.5"}`)
	if got := typesInFolders(); !slices.Equal(got, []string{"BYTE_ARRAY", "BYTE_ARRAY"}) {
		t.Errorf("before the first number, the types are %v", got)
	}

	sendDay(`{"t":12.5}`)
	if got := typesInFolders(); !slices.Equal(got, []string{"DOUBLE", "DOUBLE", "DOUBLE"}) {
		t.Errorf("after the first number, the types are %v", got)
	}
}
