package topicread

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Who reads in parts, each from where the one before has ended, gets each record once.
func TestReadingByPositionLosesAndRepeatsNothing(t *testing.T) {
	r := newTopicsRig(t)
	r.topic("t", 3)
	const all = 60
	for i := range all {
		r.append(eventlog.Record{Topic: "t", Key: []byte{byte(i)}, Value: fmt.Append(nil, i)})
	}
	var got []string
	next := map[int32]int64{}
	for part := 1; len(got) < all; part++ {
		request := api.TailRequest{Topic: "t", Partition: -1, FromStart: true, From: next, Limit: part}
		before := len(got)
		if err := r.Tail(t.Context(), request, func(rec *api.TopicRecord) error {
			got = append(got, string(rec.Value))
			next[rec.Partition] = rec.Offset + 1
			return nil
		}); err != nil || len(got) == before {
			t.Fatalf("part %d gives %d records, %v", part, len(got)-before, err)
		}
	}
	slices.Sort(got)
	if len(slices.Compact(got)) != all {
		t.Errorf("%d different records of %d", len(slices.Compact(got)), all)
	}
}

// The records of a key are found wherever a foreign producer has put them.
func TestRecordsOfAKey(t *testing.T) {
	r := newTopicsRig(t)
	at := eventlog.Partition([]byte("d1"), 4)
	other := (at + 1) % 4
	term, err := r.Log.NewTerm(t.Context(), "foreign", eventlog.TermOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer term.Close()
	for _, topic := range []string{"foreign", "h.events"} {
		r.topic(topic, 4)
		if err := term.Commit(t.Context(), []eventlog.Record{
			{Topic: topic, Partition: at, Key: []byte("d1"), Value: []byte("there")},
			{Topic: topic, Partition: at, Key: []byte("d2"), Value: []byte("not mine")},
			{Topic: topic, Partition: other, Key: []byte("d1"), Value: []byte("elsewhere")},
		}); err != nil {
			t.Fatal(err)
		}
	}
	want := []string{fmt.Sprintf("%d:0 there", at), fmt.Sprintf("%d:0 elsewhere", other)}
	for _, last := range []int{0, 10} {
		got := r.read(api.TailRequest{Topic: "foreign", Partition: -1, FromStart: true, Last: last, Key: []byte("d1")})
		slices.Sort(got)
		if slices.Sort(want); !slices.Equal(got, want) {
			t.Errorf("last %d: %q, want %q", last, got, want)
		}
		// Only the hub writes its events, so the others are not even looked at.
		r.want(api.TailRequest{Topic: "h.events", Partition: -1, FromStart: true, Last: last, Key: []byte("d1")}, fmt.Sprintf("%d:0 there", at))
	}
}

func TestATopicThatIsDeletedWhileItIsReadIsSaid(t *testing.T) {
	r := newTopicsRig(t)
	r.topic("t", 2)
	r.append(eventlog.Record{Topic: "t", Value: []byte("1")})
	ctx, cancel := context.WithTimeout(t.Context(), hubtest.Patience)
	defer cancel()
	deleted := false
	err := r.Tail(ctx, api.TailRequest{Topic: "t", Partition: -1, FromStart: true, Follow: true, Progress: func(p api.TailProgress) error {
		if !p.AtEnd || deleted {
			return nil
		}
		deleted = true
		return r.Log.DeleteTopics(ctx, "t")
	}}, func(*api.TopicRecord) error { return nil })
	if !errors.Is(err, device.ErrNoObject) {
		t.Errorf("got %v, want that the topic is gone", err)
	}
}

// The progress tells all partitions first, then what moved, and when the beginning is out.
func TestProgressOfReading(t *testing.T) {
	r := newTopicsRig(t)
	r.topic("t", 2)
	r.append(eventlog.Record{Topic: "t", Key: []byte("k"), Value: []byte("1")}, eventlog.Record{Topic: "t", Key: []byte("k"), Value: []byte("2")})
	p := eventlog.Partition([]byte("k"), 2)
	done := errors.New("done")
	calls, records := 0, 0
	ctx, cancel := context.WithTimeout(t.Context(), hubtest.Patience)
	defer cancel()
	err := r.Tail(ctx, api.TailRequest{Topic: "t", Partition: -1, FromStart: true, Follow: true, Accept: func(*api.TopicRecord) bool { return false },
		Progress: func(g api.TailProgress) error {
			if calls++; calls == 1 {
				if len(g.Next) != 2 || g.Next[0] != 0 || g.Next[1] != 0 || g.Begun || g.AtEnd {
					t.Errorf("at first %+v", g)
				}
				return nil
			}
			if !g.Begun {
				return nil
			}
			if g.Next[p] != 2 || !g.AtEnd {
				t.Errorf("at the end %+v", g)
			}
			return done
		}}, func(*api.TopicRecord) error { records++; return nil })
	if !errors.Is(err, done) || records != 0 {
		t.Errorf("%v, and %d records that were not accepted", err, records)
	}
}

func TestTimesAndPositionsBoundTheNewest(t *testing.T) {
	r := newTopicsRig(t)
	r.topic("t", 1)
	start := time.Now().Add(-time.Hour).Truncate(time.Second)
	for i := range 10 {
		r.append(eventlog.Record{Topic: "t", Value: fmt.Append(nil, i), Timestamp: start.Add(time.Duration(i) * time.Second)})
	}
	r.want(api.TailRequest{Topic: "t", Partition: -1, Last: 2}, "0:8 8", "0:9 9")
	r.want(api.TailRequest{Topic: "t", Partition: -1, Last: 5, Since: start.Add(7 * time.Second)}, "0:7 7", "0:8 8", "0:9 9")
	r.want(api.TailRequest{Topic: "t", Partition: -1, Last: 5, From: map[int32]int64{0: 9}}, "0:9 9")
	r.want(api.TailRequest{Topic: "t", Partition: -1, Since: start.Add(8 * time.Second)}, "0:8 8", "0:9 9")
	r.want(api.TailRequest{Topic: "t", Partition: -1, From: map[int32]int64{0: 1000}, Limit: 1}, "0:0 0") // of an earlier topic
}

// A reader with a rate doesn't read what the rate leaves out of a fast topic, but counts it.
func TestReadingRestsWhileNothingIsWanted(t *testing.T) {
	r := newTopicsRig(t)
	r.topic("t", 2)
	ctx, cancel := context.WithTimeout(t.Context(), hubtest.Patience)
	defer cancel()
	put := func(from, n int) {
		for i := from; i < from+n; i++ {
			r.append(eventlog.Record{Topic: "t", Key: []byte{byte(i)}, Value: fmt.Append(nil, i)})
		}
	}
	put(0, 3)
	var got []string
	skipped, rested := int64(0), false
	request := api.TailRequest{Topic: "t", Partition: -1, FromStart: true, Follow: true, Progress: func(p api.TailProgress) error {
		if skipped += p.Skipped; rested && skipped > 0 && len(got) == 3 {
			put(10, 1)
		}
		return nil
	}}
	request.Rest = func() time.Duration {
		if rested || len(got) < 3 {
			return 0
		}
		rested = true
		put(3, 7)
		return time.Nanosecond
	}
	err := r.Tail(ctx, request, func(rec *api.TopicRecord) error {
		if got = append(got, string(rec.Value)); len(got) == 4 {
			return errLimit
		}
		return nil
	})
	if err != nil || skipped != 7 || len(got) != 4 || got[3] != "10" {
		t.Errorf("read %q, %d skipped, %v", got, skipped, err)
	}
}

func TestTailToTheEndWaitsForALateCommit(t *testing.T) {
	t.Parallel()
	r := newTopicsRig(t)
	r.topic("h.events", 1)
	r.append(eventlog.Record{Topic: "h.device-log"}, eventlog.Record{Topic: "h.device-log"})
	core, looks := host.Status{Kind: host.KindDevices, State: "running", Committed: 1}, 0
	r.Cores = func() []host.Status {
		if looks++; looks == 3 {
			r.append(eventlog.Record{Topic: "h.events", Value: []byte("late")})
			core.Committed = 2
		}
		return []host.Status{core}
	}
	r.want(api.TailRequest{Topic: "h.events", Partition: -1, FromStart: true}, "0:0 late")
}
