package bench

import (
	"context"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/persistence/recovery"
)

func TestTheJobEndsWithItsLastCheckpoint(t *testing.T) {
	log, _ := logtest.Start(t, logtest.Options{})
	if err := log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "h.checkpoints", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	a, err := log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	commit := func(core string, offset int64) {
		c := recovery.Checkpoint{Core: core, Offset: offset}
		a.Append(t.Context(), &eventlog.Record{Topic: "h.checkpoints", Key: []byte(core), Value: recovery.AppendCheckpoint(nil, &c)}, func(_ *eventlog.Record, err error) {
			if err != nil {
				t.Error(err)
			}
		})
		if err := a.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	r := &hoppingRun{HoppingNodesOptions: HoppingNodesOptions{Job: HoppingOptions{In: "in"}}, log: log, ends: map[int32]eventlog.Range{0: {Stable: 10}, 1: {Stable: 20}}}
	commit("h.p.in.0", 10)
	commit("h.p.in.1", 19)
	commit("h.d.0", 50)
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := r.committed(ctx, "h"); err == nil {
		t.Error("done although a record of partition 1 is not committed")
	}
	commit("h.p.in.1", 20)
	if err := r.committed(t.Context(), "h"); err != nil {
		t.Error(err)
	}
}
