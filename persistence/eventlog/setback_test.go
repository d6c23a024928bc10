package eventlog_test

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestRetraceFindsTheFirstUnseenRecord(t *testing.T) {
	t.Parallel()
	// The log keeps offsets 0 to 3, of which only 0 has a mark. Continuing at 1 repeats a record.
	for name, c := range map[string]struct {
		after, records, want int64
	}{
		"shorter": {3, 1, 4}, "overtaken": {3, 9, 4}, "equal times": {2, 9, 4},
		"old times": {-1_000_000, 9, 4}, "misleading times": {1, 9, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, now, reports := t.Context(), time.Now().UnixMilli(), 0
			log := logtest.StartLossy(t, func(eventlog.Setback) { reports++ })
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			check(log.EnsureTopics(ctx, eventlog.TopicSpec{Name: "t", Partitions: 1}))
			topic, err := log.Topic(ctx, "t")
			check(err)
			logtest.Commit(t, log.Log, "t", now, "marked")
			logtest.Commit(t, log.Log, "t", now+1, "kept")
			setBack := log.Copy()
			logtest.Commit(t, log.Log, "t", now+2, "lost", "lost", "lost")
			var trail eventlog.Trail
			for _, to := range []int64{2, 8} {
				trail, err = log.ExtendTrail(ctx, "t", 0, trail, to)
				check(err)
			}
			if _, found, err := log.Retrace(ctx, topic, 0, trail); found || err != nil {
				t.Fatalf("an intact log: %v, %v", found, err)
			}
			setBack(func(log *eventlog.Log) {
				logtest.Commit(t, log, "t", now+c.after, slices.Repeat([]string{"new"}, int(c.records))...)
			})
			left, found, err := log.Retrace(ctx, topic, 0, trail)
			if !found || err != nil || left.Next != c.want || left.Setbacks != 1 {
				t.Fatalf("got %#v, %v, %v; want offset %d", left, found, err, c.want)
			}
			if _, found, err := log.Retrace(ctx, topic, 0, left); found || err != nil || reports != 1 {
				t.Errorf("the new trail: %v, %v, %d reports", found, err, reports)
			}
		})
	}
}

func TestATrailIsShortAndHasAFixedFormat(t *testing.T) {
	trail := eventlog.Trail{Setbacks: 1}.With(eventlog.Mark{Offset: 2, Time: 4, Sum: 5})
	if got := trail.String(); got != "AQIGBAgK" {
		t.Errorf("the stored form is %s", got)
	}
	for offset := range int64(10_000) {
		trail = trail.With(eventlog.Mark{Offset: offset})
	}
	if m := trail.Marks; len(m) != 24 || m[0].Offset != 2 || m[22].Offset != 9998 {
		t.Errorf("the marks are %v", m)
	}
}

func FuzzTrail(f *testing.F) {
	f.Add([]byte("AQIGBAgK"))
	f.Fuzz(func(t *testing.T, text []byte) {
		var first, second eventlog.Trail
		if first.UnmarshalText(text) == nil && (second.UnmarshalText([]byte(first.String())) != nil || !reflect.DeepEqual(first, second)) {
			t.Errorf("%#v became %#v", first, second)
		}
	})
}
