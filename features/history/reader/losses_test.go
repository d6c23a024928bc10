package reader

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/reasons"
)

func wantLosses(t *testing.T, s *history.Snapshot, want ...history.Loss) {
	t.Helper()
	defer s.Close()
	if got, err := s.Losses(t.Context()); err != nil || !slices.Equal(got, want) {
		t.Fatalf("the losses are %v, want %v: %v", got, want, err)
	}
}

func TestLossesOfATopicWithoutAHistory(t *testing.T) {
	onBothLogs(t, func(t *testing.T, r *rig) {
		ctx, topic := t.Context(), eventlog.TopicSpec{Name: "u", Partitions: 1, Retention: 16 * time.Hour, LogAppendTime: true}
		must(t, r.log.EnsureTopics(ctx, topic, eventlog.TopicSpec{Name: "hub.settings", Partitions: 1, Compacted: true}))
		shared, err := settings.Open(ctx, r.log, "hub.settings")
		must(t, err)
		watcher := witness.Watcher{Store: witness.Store{Settings: shared}, Log: r.log, Hub: "hub"}
		rd := New(Options{Log: r.log, Hub: "hub", Facts: watcher.Store.Load})
		open := func(source string) *history.Snapshot {
			s, err := rd.Open(ctx, source, history.Filter{To: math.MaxInt64})
			must(t, err)
			return s
		}
		lookAt := func(minutes int64) {
			r.minutes.Store(minutes)
			must(t, watcher.Look(ctx, []string{"u"}))
		}
		record := eventlog.Record{Topic: "u", Key: []byte("k"), Value: []byte("{}")}

		r.append(record)
		lookAt(1)
		wantLosses(t, open("u"))

		// The partition rests, and its record is deleted while a snapshot is open.
		lookAt(100)
		s := open("u")
		must(t, r.log.DeleteRecords(ctx, "u", 0, 1))
		wantLosses(t, s, lossThrough(minute(1), reasons.LostFromLog))
		r.append(record)
		wantLosses(t, open("u"), lossThrough(minute(1), reasons.LostFromLog))

		// A recent record is deleted, and the empty partition then stays quiet.
		must(t, r.log.DeleteRecords(ctx, "u", 0, 2))
		wantLosses(t, open("u"), lossThrough(minute(100), reasons.LostFromLog))
		lookAt(101)
		lookAt(200)
		wantLosses(t, open("u"), lossThrough(minute(101), reasons.LostFromLog))

		must(t, r.log.DeleteTopics(ctx, "u"))
		must(t, r.log.EnsureTopics(ctx, topic))
		wantLosses(t, open("u"), lossThrough(minute(200), reasons.LostWithTopic))
		lookAt(201)
		lookAt(300)
		wantLosses(t, open("u"), lossThrough(minute(201), reasons.LostWithTopic))

		wantLosses(t, open("hub.settings"), lossThrough(minute(300), reasons.LostToCompaction))
		must(t, watcher.Look(ctx, nil))
		if shared.Has("source-facts/u") {
			t.Error("the facts of a topic that no pipeline reads are kept")
		}
	})
}
