package recorder

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/reader"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

func TestFilesAreMergedByHourAndThenByDay(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	n := r.node()
	wantFiles := func(recent, finished int) {
		t.Helper()
		n.mustWork()
		n.wantAll()
		if a, b := r.glob("devices/_recent/*"), r.glob("devices/date=2030-01-02/*.parquet"); len(a) != recent || len(b) != finished {
			t.Fatalf("the files are %v and %v, want %d and %d", a, b, recent, finished)
		}
	}
	for i := range 3 {
		r.send(10)
		n.wantAll()
		wantFiles(i+1, 0)
		r.pass(5 * time.Minute)
	}
	r.pass(time.Hour)
	wantFiles(1, 0)
	r.send(10)
	wantFiles(2, 0)
	firstDay := r.model()
	r.pass(day)
	r.send(10)
	wantFiles(1, 1)
	must(t, sameRows(r.finishedRows(), firstDay))
	r.trim(deviceLog)
	n.wantAll()
	must(t, n.Compact(t.Context()))
	must(t, sameRows(r.finishedRows(), r.model()))
	if st := n.status(history.Devices); st.Rows != 50 || st.Files != 2 || st.Unmerged != 0 || st.Lag != 0 || !st.Begin.Equal(start) || st.Bytes != r.diskBytes() {
		t.Errorf("the status is %+v", st)
	}
	if manifests := r.glob("devices/_manifests/*"); len(manifests) != 2 {
		t.Errorf("the manifests are %v", manifests)
	}
}

func TestABacklogIsCopiedInOrderOfTime(t *testing.T) {
	t.Parallel()
	r := newRig(t, 4)
	for i := range 30 {
		r.send(20 + i%3*20)
		r.pass(2 * time.Hour)
	}
	r.send(400) // more than a buffer, all at the same time
	n := r.node(func(o *Options) { o.BufferBytes = 32 << 10 })
	must(t, n.Flush(t.Context()))
	m, _, err := n.o.Store.Load(t.Context(), history.Devices)
	must(t, err)
	for i, f := range m.Files {
		if i > 0 && f.MinTime < m.Files[i-1].MaxTime || floor(f.MinTime, day) != f.Day || floor(f.MaxTime, day) != f.Day || f.Rows > 400 {
			t.Errorf("file %d is %+v", i, f)
		}
	}
	r.trim(deviceLog)
	n.wantAll()
}

func TestACopyIsDueByTimeSizeOrRetention(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	n := r.node(func(o *Options) { o.BufferBytes = 64 << 10 })
	wantCopy := func(want bool) {
		t.Helper()
		if copied, _ := n.copyAll(t.Context()); copied != want {
			t.Fatalf("copied is %v", copied)
		}
	}
	wantCopy(true)
	r.send(10)
	r.pass(4 * time.Minute)
	wantCopy(false)
	if st := n.status(history.Devices); st.Lag != 11 || st.Behind != 4*time.Minute {
		t.Errorf("the status is %+v", st)
	}
	r.pass(time.Minute)
	wantCopy(true)
	r.send(1000)
	wantCopy(true)
	must(t, r.log.AlterConfig(t.Context(), deviceLog, eventlog.ConfigRetentionBytes, "20000"))
	n.mustWork()
	r.send(1)
	wantCopy(false)
	r.send(100)
	wantCopy(true)
	must(t, r.log.AlterConfig(t.Context(), deviceLog, eventlog.ConfigRetention, "240000"))
	n.mustWork()
	r.pass(time.Minute)
	wantCopy(true)
}

func TestPlantedFaultsAreSeen(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.send(5)
	for fault, rows := range map[Fault]int64{LoseRecord: 4, RepeatRecords: 6} {
		must(t, os.RemoveAll(r.dir))
		n := r.node(func(o *Options) { o.Fault = fault })
		n.mustWork()
		if got := n.status(history.Devices).Rows; got != rows {
			t.Errorf("%s: %d rows", fault, got)
		}
	}
}

func TestSnapshotsAreWholeWhileTheRecorderRuns(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.send(1)
	n := r.node(func(o *Options) { o.Interval, o.Hour, o.Day = 2*time.Millisecond, time.Minute, 4*time.Minute })
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { n.Run(ctx) })
	held := map[*history.Snapshot][]string{}
	for i := range 30 {
		r.send(5)
		r.pass(20 * time.Second)
		held[n.open(history.Devices, everything)] = r.model()
		n.wantAll()
		if i%10 == 9 {
			must(t, n.Flush(ctx))
			r.trim(deviceLog)
		}
	}
	eventually(t, func() bool { r.pass(time.Minute); return n.status(history.Devices).Unmerged == 0 })
	for s, want := range held { // their files were merged, and the log has lost their records
		got, err := bodies(ctx, s)
		must(t, errors.Join(err, sameRows(got, want)))
		s.Close()
	}
	eventually(t, func() bool { r.pass(time.Second); return len(r.glob("devices/_recent/*")) == 0 })
	must(t, sameRows(r.finishedRows(), r.model()))
}

func eventually(t *testing.T, ok func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	for !ok() {
		if !pause.For(ctx, 5*time.Millisecond) {
			t.Fatal("the condition was never met")
		}
	}
}

func TestReplacedFilesWaitForReadersOnOtherNodes(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	n, other := r.node(func(o *Options) { o.Shared = true }), r.node()
	for range 2 {
		r.send(10)
		n.mustWork()
	}
	s := other.open(history.Devices, everything)
	defer s.Close()
	must(t, n.Compact(t.Context()))
	r.pass(14 * time.Minute)
	n.mustWork()
	got, err := bodies(t.Context(), s)
	must(t, errors.Join(err, sameRows(got, r.model())))
	r.pass(time.Minute)
	n.mustWork()
	_, err = bodies(t.Context(), s)
	wantError(t, err, "run the query again")
}

func TestOneDeviceIsReadOldestFirst(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	n := r.node()
	for i := range 8 {
		r.send(20)
		if r.pass(7 * time.Hour); i < 6 {
			n.mustWork()
		}
	}
	for from := range 8 {
		f := history.Filter{
			From: start.Add(time.Duration(from) * 7 * time.Hour).UnixMilli(), To: start.Add(time.Duration(from+3) * 7 * time.Hour).UnixMilli(),
			Keys: []string{"d3"}, Columns: history.AllColumns,
		}
		want := slices.DeleteFunc(r.model()[from*20:min(from+3, 8)*20], func(body string) bool { return body[:2] != "d3" })
		s := n.open(history.Devices, f)
		var got []string
		must(t, reader.Ordered(t.Context(), s, reader.OrderedOptions{}, func(row *history.Row) error {
			got = append(got, string(row.Body))
			return nil
		}))
		if s.Close(); !slices.Equal(got, want) || len(s.Warnings) > 0 {
			t.Errorf("from %d: %v with %v, want %v", from, got, s.Warnings, want)
		}
	}
}

// addTopic creates a topic with a history, whose producers choose the timestamps.
func (r *rig) addTopic(name string, partitions int32) {
	must(r.t, r.log.EnsureTopics(r.t.Context(), eventlog.TopicSpec{Name: name, Partitions: partitions, Retention: -1}))
	if !slices.ContainsFunc(r.sources, func(s Source) bool { return s.Name == name }) {
		r.sources = append(r.sources, Source{Name: name, Keep: 365 * day, Mine: true})
	}
}

// produce commits a record in a transaction, and returns its value.
func (r *rig) produce(topic string, partition int32, value string, at time.Time) string {
	term, err := r.log.NewTerm(r.t.Context(), "producer", eventlog.TermOptions{})
	must(r.t, err)
	defer term.Close()
	must(r.t, term.Commit(r.t.Context(), []eventlog.Record{{Topic: topic, Partition: partition, Key: []byte("k"), Value: []byte(value), Timestamp: at}}))
	return value
}

func TestLateRowsDoNotChangeAFinishedDay(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.addTopic("t", 2)
	n := r.node()
	rows := []string{r.produce("t", 0, "first", r.now())}
	r.pass(3 * day)
	n.mustWork()
	content := func() map[string]string {
		all := map[string]string{}
		for _, name := range r.glob("topics/t/date=*/*") {
			data, err := os.ReadFile(name)
			must(t, err)
			all[name] = string(data)
		}
		return all
	}
	before := content()
	for i := range 3 {
		rows = append(rows, r.produce("t", 1, fmt.Sprint("now", i), r.now()), r.produce("t", 1, fmt.Sprint("late", i), start.Add(time.Hour)))
		n.want("t", rows)
		n.mustWork()
	}
	if len(before) != 1 || !maps.Equal(content(), before) {
		t.Fatal("each late row has got a file")
	}
	r.pass(2 * day)
	n.mustWork()
	n.want("t", rows)
	after := content()
	for name := range before {
		if after[name] != before[name] || len(r.glob("topics/t/date=2030-01-02/*")) != 2 {
			t.Errorf("the files are %v", slices.Collect(maps.Keys(after)))
		}
	}
}

func TestImplausibleTimestampsGetNoDaysOfTheirOwn(t *testing.T) {
	t.Parallel()
	o := Options{}.withDefaults()
	d := dayBuffers{o: &o, now: start.UnixMilli()}
	for _, at := range []int64{-1, 0, start.AddDate(1, 0, 0).UnixMilli(), start.AddDate(900, 0, 0).UnixMilli()} {
		d.add(&history.Row{Time: at})
	}
	if today := d.days[filing{day: floor(d.now, day)}]; len(d.days) != 1 || today.Len() != 4 {
		t.Errorf("the days are %v", d.days)
	}
	for i := range 2 * maxDays {
		d.add(&history.Row{Time: start.AddDate(0, 0, -i).UnixMilli()})
	}
	if len(d.days) != maxDays {
		t.Errorf("%d days", len(d.days))
	}
}

func TestATopicGrowsIsReplacedAndIsDeleted(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.addTopic("t", 1)
	n := r.node()
	rows := []string{r.produce("t", 0, "a", r.now())}
	n.mustWork()
	must(t, r.log.GrowTopic(t.Context(), "t", 3))
	eventually(t, func() bool { info, _ := r.log.Topic(t.Context(), "t"); return info.Partitions == 3 })
	rows = append(rows, r.produce("t", 2, "b", r.now()))
	n.want("t", rows)
	n.mustWork()
	n.want("t", rows)

	gone := func() bool { _, err := r.log.Topic(t.Context(), "t"); return errors.Is(err, eventlog.ErrNoTopic) }
	must(t, r.log.DeleteTopics(t.Context(), "t"))
	eventually(t, gone)
	n.mustWork()
	n.want("t", rows)
	r.pass(time.Hour)
	r.addTopic("t", 2)
	eventually(t, func() bool { return !gone() })
	rows = append(rows, r.produce("t", 0, "c", r.now()))
	n.want("t", rows, history.Gap)
	must(t, n.Compact(t.Context()))
	n.want("t", rows, history.Gap)

	r.sources = r.sources[:1]
	must(t, r.node().Delete(t.Context(), "t"))
	if left := r.glob("topics/t/*/*.parquet"); len(left) > 0 || n.status("t").Started {
		t.Errorf("the files %v remain", left)
	}
	n.mustWork()
	r.addTopic("t", 2)
	n.mustWork()
	n.want("t", rows[2:], history.BeginsLater)
	if _, err := n.reader.Open(t.Context(), "unknown", everything); !errors.Is(err, eventlog.ErrNoTopic) {
		t.Errorf("an unknown topic gives %v", err)
	}
}

func TestImportedRowsAreContinuedByARecorder(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	err := Import(t.Context(), Options{Store: manifest.NewStore(r.files, "id"), BufferBytes: 8 << 10, Now: func() time.Time { return start.Add(3 * day) }}, history.Devices,
		func(yield func(*history.Row) bool) {
			for i := range 200 {
				r.sent = append(r.sent, fmt.Sprint("old", i))
				if !yield(&history.Row{Key: []byte("d1"), Time: r.now().UnixMilli(), Body: []byte(r.sent[i])}) {
					return
				}
				r.pass(10 * time.Minute)
			}
		})
	must(t, errors.Join(err, sameRows(r.finishedRows(), r.model())))
	if files := r.glob("devices/*/*.parquet"); len(files) != 2 {
		t.Errorf("the files are %v", files)
	}
	n := r.node()
	r.send(10)
	n.wantAll()
	n.mustWork()
	n.wantAll()
}
