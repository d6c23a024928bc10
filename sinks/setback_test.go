package sinks_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/sinktest"
)

// identifying is a sink that describes how each record is identified.
type identifying struct {
	sinks.Partition
	got chan string
}

func (identifying) Limits() sinks.Limits        { return sinks.Limits{} }
func (identifying) Check(context.Context) error { return nil }
func (identifying) Close()                      {}

func (s identifying) Open(_ context.Context, p sinks.Partition) (sinks.Writer, error) {
	return identifying{p, s.got}, nil
}

func (s identifying) Write(_ context.Context, b sinks.Batch) error {
	for _, r := range b.Records {
		s.got <- fmt.Sprintf("%s %t %d", r.Value, s.Fingerprint(r) != "", s.Setbacks)
	}
	return nil
}

// dropTrails rewrites the committed offsets of a sink as a release without trails has stored them.
func dropTrails(t *testing.T, o sinks.WorkerOptions) {
	t.Helper()
	offsets, err := o.Log.OffsetsWithMetadata(t.Context(), o.Group, o.Topic)
	if err != nil {
		t.Fatal(err)
	}

	for partition, at := range offsets {
		topicID := strings.Fields(at.Metadata)[1]
		at.Metadata = "sink/1 " + topicID + " " + o.ID
		offsets[partition] = at
	}
	if err := o.Log.CommitWithMetadata(t.Context(), o.Group, o.Topic, offsets); err != nil {
		t.Fatal(err)
	}
}

func TestOnlyRecordsFromBeforeTheUpgradeLackFingerprints(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	log, sink, at := logtest.StartLossy(t, nil), identifying{got: make(chan string, 100)}, time.Now().UnixMilli()
	env := sinktest.Env{Log: log.Log}.ForHub(t, "hub")
	want := func(all ...string) {
		t.Helper()
		for _, text := range all {
			select {
			case got := <-sink.got:
				if got != text {
					t.Fatalf("got %q, want %q", got, text)
				}
			case <-time.After(time.Minute):
				t.Fatalf("%q is missing", text)
			}
		}
	}
	o := env.Options(sink)
	w := sinktest.Start(t, o)
	w.AwaitIdle(t)
	w.Stop()
	dropTrails(t, o)
	setBack := log.Copy()
	logtest.Commit(t, env.Log, env.Topic, at, "waiting")
	w = sinktest.Start(t, o)
	want("waiting false 0")
	w.Stop()
	logtest.Commit(t, env.Log, env.Topic, at, "later")
	sinktest.Start(t, o)
	want("later true 0")
	setBack(func(log *eventlog.Log) { logtest.Commit(t, log, env.Topic, at, "a", "b", "c", "d", "e") })
	want("a true 1", "b true 1", "c true 1", "d true 1", "e true 1")
}
