package reader

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/logtest"
)

// The tests of package recorder check the reader against files that change.

const deviceLog = "hub.device-log"

var start = time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// rig is a log with one partition for the devices, and one for the topic t.
type rig struct {
	t        *testing.T
	minutes  atomic.Int64
	log      *eventlog.Log
	appender *eventlog.Appender
}

// onBothLogs runs a test on a log in this process, and on a log that is reached by Kafka's protocol.
func onBothLogs(t *testing.T, test func(*testing.T, *rig)) {
	for _, name := range []string{"embedded", "remote"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := &rig{t: t}
			clock := nodetime.New(nodetime.Options{Now: func() time.Time { return time.UnixMilli(minute(r.minutes.Load())) }})
			r.log, _ = logtest.Start(t, logtest.Options{Remote: name == "remote", Clock: clock})
			var err error
			r.appender, err = r.log.NewAppender(eventlog.AppenderOptions{})
			must(t, err)
			t.Cleanup(r.appender.Close)
			must(t, r.log.EnsureTopics(t.Context(),
				eventlog.TopicSpec{Name: deviceLog, Partitions: 1, Retention: -1, LogAppendTime: true}, eventlog.TopicSpec{Name: "t", Partitions: 1, Retention: -1}))
			test(t, r)
		})
	}
}

func minute(n int64) int64 { return start.Add(time.Duration(n) * time.Minute).UnixMilli() }

func (r *rig) append(records ...eventlog.Record) {
	done := make(chan error, 1)
	r.appender.AppendAll(r.t.Context(), records, func(err error) { done <- err })
	must(r.t, <-done)
}

func message(key, body string, headers ...string) eventlog.Record {
	r := eventlog.Record{Topic: deviceLog, Key: []byte(key), Value: []byte(body)}
	for h := range slices.Chunk(headers, 2) {
		r.Headers = append(r.Headers, eventlog.Header{Key: h[0], Value: []byte(h[1])})
	}
	return r
}

// read returns the rows as text, and checks them against the times of their parts.
func read(t *testing.T, rd *Reader, source string, f history.Filter) (rows []string, s *history.Snapshot) {
	t.Helper()
	f.Columns = history.AllColumns
	s, err := rd.Open(t.Context(), source, f)
	must(t, err)
	defer s.Close()
	for _, p := range s.Parts {
		must(t, p.Scan(t.Context(), func(b *history.Batch) error {
			return eachRow(b, func(row *history.Row) error {
				if info := p.Info(); row.Time < info.MinTime || row.Time > info.MaxTime {
					return fmt.Errorf("a row at %d is in the part %+v", row.Time, info)
				}
				rows = append(rows, fmt.Sprintf("%s|%s|%d|%d|%s|%s", row.Key, row.Module, (row.Time-minute(0))/60_000, row.Offset, row.Properties, row.Body))
				return nil
			})
		}))
	}
	return rows, s
}

func TestRowsAreTheSameInTheLogAndInFiles(t *testing.T) {
	onBothLogs(t, func(t *testing.T, r *rig) {
		r.append(message("a", "\xff\x00", device.HeaderKind, device.KindTelemetry, device.HeaderModule, "m", device.HeaderBag, "k=a%20b", "auth", "device;sas"))
		r.minutes.Add(10)
		r.append(message("a", "key", device.HeaderKind, device.KindIdentity), message("b", ""))
		for i, at := range []int64{7, 2, 9} { // producers choose any order
			record := message("k", fmt.Sprint(i), device.HeaderKind, "other")
			record.Topic, record.Timestamp = "t", time.UnixMilli(minute(at))
			term, err := r.log.NewTerm(t.Context(), "producer", eventlog.TermOptions{})
			must(t, err)
			must(t, term.Commit(t.Context(), []eventlog.Record{record}))
			term.Close()
		}
		r.minutes.Add(10)
		store := manifest.NewStore(destination.NewFolder(destination.FolderOptions{Root: t.TempDir()}), "id")
		rec := recorder.New(recorder.Options{Log: r.log, Hub: "hub", Store: store, Sources: func() []recorder.Source {
			return []recorder.Source{{Name: history.Devices, Mine: true}, {Name: "t", Mine: true}}
		}})
		defer rec.Close()
		must(t, rec.Flush(t.Context()))

		a, b := "a|m|0|0|{\"k\":\"a b\"}|\xff\x00", "b||10|2||"
		for _, c := range []struct {
			source string
			filter history.Filter
			want   []string
		}{
			{history.Devices, history.Filter{From: math.MinInt64, To: math.MaxInt64}, []string{a, b}},
			{history.Devices, history.Filter{To: minute(10)}, []string{a}},
			{history.Devices, history.Filter{From: minute(10), To: minute(10) + 1}, []string{b}},
			{history.Devices, history.Filter{To: minute(99), Keys: []string{"b", "c"}}, []string{b}},
			{history.Devices, history.Filter{To: minute(99), Keys: []string{}}, nil},
			{"t", history.Filter{To: minute(7)}, []string{`k||2|2|{"kind":"other"}|1`}},
			{"t", history.Filter{From: minute(3), To: minute(99)}, []string{`k||7|0|{"kind":"other"}|0`, `k||9|4|{"kind":"other"}|2`}},
		} {
			for name, o := range map[string]Options{"log": {Log: r.log, Hub: "hub"}, "files": {Store: store, CacheBytes: 1}, "both": {Log: r.log, Hub: "hub", Store: store}} {
				if got, _ := read(t, New(o), c.source, c.filter); !slices.Equal(got, c.want) {
					t.Errorf("%s, %s, %+v: %q, want %q", name, c.source, c.filter, got, c.want)
				}
			}
		}
	})
}

func TestSnapshotsOfOneMomentHaveTheSameRows(t *testing.T) {
	onBothLogs(t, func(t *testing.T, r *rig) {
		store := manifest.NewStore(destination.NewFolder(destination.FolderOptions{Root: t.TempDir()}), "id")
		rec := recorder.New(recorder.Options{Log: r.log, Hub: "hub", Store: store, Sources: func() []recorder.Source {
			return []recorder.Source{{Name: history.Devices, Mine: true}}
		}})
		defer rec.Close()
		rd, f := New(Options{Log: r.log, Hub: "hub", Store: store}), history.Filter{To: math.MaxInt64, Moment: new(history.Moment)}
		for round, want := range []int{2, 2, 6} {
			r.append(message("a", "in a file"))
			must(t, rec.Flush(t.Context()))
			r.append(message("a", "in the log"))
			if got, _ := read(t, rd, history.Devices, f); len(got) != want {
				t.Errorf("round %d: got %q, want %d rows", round, got, want)
			}
			if round > 0 {
				f.Moment.Close()
			}
		}
	})
}

func TestTheLogAloneSaysWhereItBegins(t *testing.T) {
	onBothLogs(t, func(t *testing.T, r *rig) {
		for range 3 {
			r.minutes.Add(10)
			r.append(message("a", "x"))
		}
		rd := New(Options{Log: r.log, Hub: "hub"})
		want := func(from int64, rows int, warning string) {
			t.Helper()
			got, s := read(t, rd, history.Devices, history.Filter{From: minute(from), To: math.MaxInt64})
			if len(got) != rows || len(s.Warnings) != min(len(warning), 1) || !strings.Contains(fmt.Sprint(s.Warnings), warning) {
				t.Errorf("from minute %d: %q with %v", from, got, s.Warnings)
			}
		}
		want(0, 3, "there are no records before 2030-01-02T00:10:00Z")
		want(10, 3, "")
		want(11, 2, "")
		opened, err := rd.Open(t.Context(), history.Devices, history.Filter{To: math.MaxInt64, Columns: history.AllColumns})
		must(t, err)
		defer opened.Close()
		must(t, r.log.DeleteRecords(t.Context(), deviceLog, 0, 1))
		want(11, 2, "records before 2030-01-02T00:20:00Z may be missing")
		want(20, 2, "")
		var offsets []int64
		must(t, Ordered(t.Context(), opened, OrderedOptions{}, func(row *history.Row) error {
			offsets = append(offsets, row.Offset)
			return nil
		}))
		if !slices.Equal(offsets, []int64{1, 2}) {
			t.Errorf("a snapshot whose first record has expired has the offsets %v", offsets)
		}
	})
}

func TestTheLogSamplesThePropertiesOfEachDevice(t *testing.T) {
	onBothLogs(t, func(t *testing.T, r *rig) {
		r.append(slices.Repeat([]eventlog.Record{message("busy", "{}", device.HeaderBag, "topic=a")}, 2000)...)
		r.append(message("quiet", "{}", device.HeaderBag, "topic=b"))

		f := history.Filter{To: math.MaxInt64, Columns: history.Key | history.Properties, SampledProperties: true}
		s, err := New(Options{Log: r.log, Hub: "hub"}).Open(t.Context(), history.Devices, f)
		must(t, err)
		defer s.Close()

		withTopic := map[string]int{}
		for _, p := range s.Parts {
			must(t, p.Scan(t.Context(), func(b *history.Batch) error {
				return eachRow(b, func(row *history.Row) error {
					if history.HasTopic(row.Properties) {
						withTopic[string(row.Key)]++
					}
					return nil
				})
			}))
		}
		if busy := withTopic["busy"]; busy == 0 || busy > 1000 || withTopic["quiet"] != 1 {
			t.Errorf("the rows with a topic are %v", withTopic)
		}
	})
}

func TestALongLogIsSplitIntoPartsThatAdvanceInTime(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	onBothLogs(t, func(t *testing.T, r *rig) {
		const steps, step = 70, 1000
		for range steps {
			r.minutes.Add(1)
			for _, topic := range []string{deviceLog, "t"} {
				r.append(slices.Repeat([]eventlog.Record{{Topic: topic, Key: []byte("a"), Value: []byte("x")}}, step)...)
			}
		}
		for _, source := range []string{history.Devices, "t"} {
			rows, s := read(t, New(Options{Log: r.log, Hub: "hub"}), source, history.Filter{To: math.MaxInt64})
			if distinct := len(slices.Compact(slices.Sorted(slices.Values(rows)))); len(rows) != steps*step || distinct != len(rows) || len(s.Parts) != 2 {
				t.Fatalf("%s: %d rows, %d of them distinct, in %d parts", source, len(rows), distinct, len(s.Parts))
			}
			if first, second := s.Parts[0].Info(), s.Parts[1].Info(); first.MaxTime > minute(67) || second.MinTime < minute(65) {
				t.Errorf("%s: the parts are %+v and %+v", source, first, second)
			}
		}
	})
}

// listedPart has a row at each of its times. It counts the parts that are being scanned.
type listedPart struct {
	times      []int64
	open, most *int
	mu         *sync.Mutex
}

func (p listedPart) Info() history.PartInfo {
	return history.PartInfo{MinTime: p.times[0], MaxTime: p.times[len(p.times)-1]}
}

func (p listedPart) Scan(_ context.Context, visit func(*history.Batch) error) error {
	count := func(change int) {
		p.mu.Lock()
		defer p.mu.Unlock()
		*p.open += change
		*p.most = max(*p.most, *p.open)
	}
	count(1)
	defer count(-1)
	for times := range slices.Chunk(p.times, 2) {
		if err := visit(&history.Batch{Len: len(times), Time: times}); err != nil {
			return err
		}
	}
	return nil
}

func TestOrderedScansOnlyThePartsThatOverlapAndAFewMore(t *testing.T) {
	var open, most int
	var mu sync.Mutex
	var s history.Snapshot
	for i := range int64(200) {
		s.Parts = append(s.Parts, listedPart{[]int64{10 * i, 10*i + 5, 10*i + 17}, &open, &most, &mu})
	}
	var times []int64
	must(t, Ordered(t.Context(), &s, OrderedOptions{}, func(row *history.Row) error {
		times = append(times, row.Time)
		return nil
	}))
	if len(times) != 600 || !slices.IsSorted(times) || most < 2 || most > 2+readAhead {
		t.Errorf("%d parts were open at once, and the times are %v", most, times)
	}
	if err := Ordered(t.Context(), &s, OrderedOptions{}, func(*history.Row) error { return errStopped }); err == nil || open != 0 {
		t.Errorf("%v, and %d parts are still open", err, open)
	}
}
