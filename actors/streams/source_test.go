package streams

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// openSettings returns the settings of a new log.
func openSettings(t *testing.T) *settings.Settings {
	t.Helper()
	log, _ := logtest.Start(t, logtest.Options{Remote: true})
	if err := log.EnsureTopics(t.Context(), eventlog.HubTopics("hub", 1, eventlog.HubTopicOptions{})...); err != nil {
		t.Fatal(err)
	}
	s, err := settings.Open(t.Context(), log, eventlog.NamesOf("hub").Settings)
	if err != nil {
		t.Fatal(err)
	}
	reader, err := log.NewReader(eventlog.ReaderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.Follow(ctx, reader) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		reader.Close()
	})
	return s
}

// Whichever node applies a pipeline again, each sees it in the settings.
func TestASuspendedPipelineTriesAgainOnceItIsAppliedAgain(t *testing.T) {
	cat := catalog.New(catalog.Env{Group: &host.Group{}, Settings: openSettings(t), Shuffles: []eventlog.TopicSpec{{Name: "shuffle"}}}, nil)
	cat.Log = new(eventlog.Log) // it is only asked which topics are closed
	rn := New(t.Context(), cat, Options{})
	apply := func(name string) {
		if err := rn.Settings.Put(t.Context(), settings.Entry{Key: settings.Pipeline + name, Value: []byte(`{}`)}); err != nil {
			t.Fatal(err)
		}
	}
	plan := &sourcePlan{}
	for _, name := range []string{"one", "two"} {
		apply(name)
		d := pipelines.Definition{Name: name, Query: fmt.Sprintf("SELECT deviceId INTO %s FROM tele", name), Early: pipelines.DefaultEarly}
		plan.pipelines = append(plan.pipelines, d.EnsureDefaults())
	}
	_, plan.version = rn.Settings.Versioned("")
	for i := range plan.pipelines {
		if _, err := rn.catalog.Compile(&plan.pipelines[i]); err != nil {
			t.Fatal(err)
		}
	}
	s := &source{topic: "tele", refused: map[refusedTopic]refusal{}}
	s.plan.Store(plan)
	for p := range int32(2) {
		for _, topic := range []string{"one", "two", "none"} {
			if suspended := rn.sinkFailed(s, p, &eventlog.SinkError{Topic: topic}); suspended != (topic != "none") {
				t.Errorf("that %s refuses rows suspends a pipeline: %t", topic, suspended)
			}
		}
	}
	for _, c := range []struct{ applied, left string }{{"", "[one two]"}, {"one", "[two]"}, {"", "[two]"}, {"two", "[]"}} {
		if c.applied != "" {
			apply(c.applied)
		}
		rn.retrySinks(s, plan.pipelines, nil)
		for p := range int32(2) {
			if left := fmt.Sprint(slices.Sorted(maps.Keys(s.refusals(p)))); left != c.left {
				t.Errorf("%q applied: suspended are %s in partition %d, want %s", c.applied, left, p, c.left)
			}
		}
	}
}
