package hubtest

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
)

// PutSetting writes a setting of a hub with four partitions, as another process would.
func PutSetting(t *testing.T, log *eventlog.Log, e settings.Entry) {
	t.Helper()
	if err := log.EnsureTopics(t.Context(), eventlog.HubTopics("hub", 4, eventlog.HubTopicOptions{})...); err != nil {
		t.Fatal(err)
	}
	s, err := settings.Open(t.Context(), log, "hub.settings")
	if err == nil {
		err = s.Put(t.Context(), e)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// Rows waits for at least want committed rows of a topic. A timeout shows the state of the node's cores.
func Rows(t *testing.T, log *eventlog.Log, node *actors.Node, topic string, want int) []map[string]any {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	r, err := log.NewReader(eventlog.ReaderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	offsets, err := log.Offsets(ctx, topic)
	if err != nil {
		t.Fatal(err)
	}
	for p, o := range offsets {
		r.Assign(topic, p, o.Start)
	}
	var got []map[string]any
	for len(got) < want {
		batches, err := r.Poll(ctx)
		if err != nil {
			t.Fatalf("%d of %d rows of %s: %v; hosts: %+v", len(got), want, topic, err, node.Statuses())
		}
		for _, b := range batches {
			for _, rec := range b.Records {
				var row map[string]any
				if err := json.Unmarshal(rec.Value, &row); err != nil {
					t.Fatalf("%s: %v", rec.Value, err)
				}
				got = append(got, row)
			}
		}
	}
	return got
}
