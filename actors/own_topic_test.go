package actors_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Rows in the device log would come back as messages, each of which makes another
// one. A pipeline of the settings that would do so is listed with the cause.
func TestNoPipelineWritesATopicOfTheHub(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	dir := t.TempDir()
	n := r.run(dir, actors.Options{})
	into := func(topic string) pipelines.Definition {
		return pipelines.Definition{Name: "p", Query: "SELECT * INTO [" + topic + "] FROM devices", Early: pipelines.DefaultEarly}
	}
	for _, topic := range []string{"hub.device-log", "hub.events", "hub.dead-letter", "hub.webhook.w"} {
		err := n.ApplyPipelines(t.Context(), device.Audit{}, into(topic))
		if !errors.Is(err, catalog.ErrOwnTopic) || !errors.Is(err, pipelines.ErrDefinition) || !strings.Contains(err.Error(), topic) {
			t.Errorf("%s: %v", topic, err)
		}
	}
	if err := n.ApplyPipelines(t.Context(), device.Audit{}, into("hub.rows")); err != nil {
		t.Errorf("a name like the hub's: %v", err)
	}
	if err := n.KeepPipelines(t.Context(), device.Audit{}, into(eventlog.HubTopic("hub", "events"))); err != nil {
		t.Fatal(err)
	}
	n.end()
	n = r.run(dir, actors.Options{})
	defer n.end()
	r.eventually("the cause", func() bool {
		s, _, err := n.Pipeline(t.Context(), "p")
		return err == nil && s.State == "waiting" && strings.Contains(s.Cause, "only the hub writes to this topic") && len(s.Partitions) == 0
	})
}

func TestOnlyStoredPipelinesWriteToReservedNames(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	n := r.run(t.TempDir(), actors.Options{})
	defer n.end()
	into := func(topic string) pipelines.Definition {
		return pipelines.Definition{Name: "p", Query: "SELECT * INTO [" + topic + "] FROM devices", Early: pipelines.DefaultEarly}
	}
	if err := n.KeepPipelines(t.Context(), device.Audit{}, into("old.device-log")); err != nil {
		t.Fatal(err)
	}
	if err := n.ApplyPipelines(t.Context(), device.Audit{}, into("old.device-log")); err != nil {
		t.Fatalf("the stored pipeline: %v", err)
	}
	for _, topic := range []string{"plant.device-log", "__consumer_offsets", "old.settings"} {
		if err := n.ApplyPipelines(t.Context(), device.Audit{}, into(topic)); err == nil || !strings.Contains(err.Error(), "is reserved") {
			t.Errorf("pipeline into %s: %v", topic, err)
		}
		err := n.ChangeRouting(t.Context(), "change", "routing", device.Audit{}, func(r *devices.Routing) error {
			r.Routes = []devices.Route{{Name: "r", Source: devices.SourceTelemetry, Endpoints: []string{"topic:" + topic}}}
			return nil
		})
		if !errors.Is(err, devices.ErrRouting) || !strings.Contains(err.Error(), "is reserved") {
			t.Errorf("route to %s: %v", topic, err)
		}
	}
}
