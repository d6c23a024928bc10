package monitor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestOnlyOtherGroupsOnTheHubsTopicsAreMeasuredUpToALimit(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	log, _ := logtest.Start(t, logtest.Options{Remote: true})
	term, err := log.NewTerm(t.Context(), "writer", eventlog.TermOptions{})
	must(err)
	defer term.Close()
	start := eventlog.Positions{}
	for _, topic := range []string{"hub.events", "results", "foreign"} {
		must(log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: topic, Partitions: 1}))
		must(term.Commit(t.Context(), []eventlog.Record{{Topic: topic, Value: []byte("{}")}}))
		start[topic] = map[int32]int64{0: 0}
	}
	for _, group := range []string{"hub", "hub.webhook.pager", "archive", strings.Repeat("x", maxGroupName+1)} {
		must(log.CommitGroupOffsets(t.Context(), group, start))
	}
	must(log.CommitGroupOffsets(t.Context(), "archive", eventlog.Positions{"results": {0: 1}}))
	meter := &eventlog.BacklogMeter{Log: log}
	measured, err := measureGroups(t.Context(), meter, "hub", []string{"results"})
	must(err)
	var got []string
	for _, l := range measured.lags {
		got = append(got, fmt.Sprint(l.consumer, " ", l.topic, " ", l.records))
	}
	if want := []string{"archive hub.events 1", "archive results 0"}; !slices.Equal(got, want) || measured.omitted != 1 {
		t.Errorf("measured are %q with %d omitted, want %q with 1", got, measured.omitted, want)
	}

	for i := range maxGroupSeries / 2 {
		must(log.CommitGroupOffsets(t.Context(), fmt.Sprint("many-", i), start))
	}
	measured, err = measureGroups(t.Context(), meter, "hub", []string{"results"})
	if must(err); len(measured.lags) != maxGroupSeries || measured.omitted != 2 {
		t.Errorf("%d series with %d groups omitted, want %d with 2", len(measured.lags), measured.omitted, maxGroupSeries)
	}
}
