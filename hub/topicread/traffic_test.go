package topicread

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/persistence/eventlog"
)

func TestTrafficEqualsACountOfTheRecords(t *testing.T) {
	t.Parallel()
	const minute, hour, day = time.Minute, time.Hour, 24 * time.Hour
	type ages = []time.Duration
	now := time.Now().Truncate(day).Add(-day + 4*minute)
	r := newTopicsRig(t)
	for _, c := range []struct {
		name       string
		partitions []ages
		deleted    int // from the start of each partition but the last
		steps      int
		step       time.Duration
		complete   time.Duration // the age of CompleteFrom
	}{
		{"old", []ages{{3 * day, 2 * day, 23*hour + 4*minute, 4*minute + time.Millisecond, 4 * minute, 0}, {day, 7 * hour, 7 * hour}}, 1, 24, hour, 0},
		{"silent", []ages{{3 * day, 2 * day}, {}}, 0, 24, hour, 0},
		{"young", []ages{{10 * minute, 3 * minute}, {time.Second, 0}}, 0, 24, minute, 0},
		{"trimmed", []ages{{6 * hour, 5 * hour, hour}, {5 * hour, 4 * hour}, {minute}}, 1, 24, 15 * minute, 4 * hour},
		{"emptied", []ages{{6 * hour}, {hour}}, 1, 24, 5 * minute, hour},
		{"few-steps", []ages{{2 * day, 9 * hour, hour}}, 0, 6, 4 * hour, 0},
		{"one-step", []ages{{2 * day, minute}}, 0, 1, day, 0},
		{"empty", []ages{{}, {}}, 0, 24, 10 * time.Second, 0},
	} {
		r.Hub = c.name
		topic, n := eventlog.NamesOf(r.Hub).DeviceLog, int32(len(c.partitions))
		r.topic(topic, n)
		var kept ages
		for p := range n {
			key, all := []byte("d"), c.partitions[p]
			for i := 0; eventlog.Partition(key, n) != p; i++ {
				key = []byte(strconv.Itoa(i))
			}
			for _, age := range all {
				r.append(eventlog.Record{Topic: topic, Key: key, Timestamp: now.Add(-age)})
			}
			if c.deleted > 0 && p < n-1 {
				if err := r.Log.DeleteRecords(t.Context(), topic, p, int64(c.deleted)); err != nil {
					t.Fatal(err)
				}
				all = all[c.deleted:]
			}
			kept = append(kept, all...)
		}
		got, err := r.trafficAt(t.Context(), api.TrafficRequest{Steps: c.steps, MaxStep: day / time.Duration(c.steps)}, now)
		if err != nil {
			t.Fatal(c.name, err)
		}
		if got.StepMs != c.step.Milliseconds() || int(now.Sub(got.From)/c.step) != c.steps-1 {
			t.Fatalf("%s: got %+v, want %d steps of %v up to %v", c.name, got, c.steps, c.step, now)
		}
		want := api.Traffic{Counts: make([]int64, c.steps)}
		for _, age := range kept {
			if d := now.Add(-age).Sub(got.From); d >= 0 {
				want.Counts[d/c.step]++
			}
		}
		if len(kept) > 0 {
			want.Oldest = now.Add(-slices.Max(kept))
		}
		if c.complete > 0 {
			want.CompleteFrom = now.Add(-c.complete)
		}
		if !slices.Equal(got.Counts, want.Counts) || !got.Oldest.Equal(want.Oldest) || !got.CompleteFrom.Equal(want.CompleteFrom) {
			t.Errorf("%s: got %+v, want %+v", c.name, got, want)
		}
	}
}
