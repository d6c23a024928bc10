package hub

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/migration"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestAHubIgnoresPartitionsThatWereAddedToItsTopics(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	log, server := logtest.Start(t, logtest.Options{Remote: true})
	ctx, data, names := t.Context(), t.TempDir(), eventlog.NamesOf("gemello")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	configured := func(partitions int) *config.Config {
		c := wiretest.Config(data)
		c.Log.Kafka, c.Log.Partitions = []string{server.Addr()}, partitions
		return c
	}
	const devices = 8
	first := wiretest.NewClient(startTestNode(t, Options{Config: configured(2)}))
	for i := range devices {
		first.Device(fmt.Sprint("d", i))
	}
	first.Stop()
	topics := eventlog.HubTopics("gemello", 2, eventlog.HubTopicOptions{})
	// An earlier release has not stored the count.
	stored, err := settings.Open(ctx, log, names.Settings)
	must(err)
	must(stored.Put(ctx, settings.Entry{Key: settings.RestoredPartitions}, settings.Entry{Key: migration.Setting}))
	for _, topic := range topics {
		must(log.GrowTopic(ctx, topic.Name, 5))
	}

	for round, partitions := range []int{5, config.Default().Log.Partitions} {
		n := &wiretest.Client{Node: startTestNode(t, Options{Config: configured(partitions)}), Owner: first.Owner, Keys: first.Keys}
		for i := range devices {
			n.Message(fmt.Sprint("d", i), `{"v":1}`)
			n.Device(fmt.Sprint("new", round, "-", i))
		}
		if c := n.Component("partition count"); !strings.Contains(c.Cause, names.DeviceLog) {
			t.Errorf("the status does not name the device log: %+v", c)
		}
		n.Stop()
	}
	for _, topic := range topics {
		hubtest.Eventually(t, "the added partitions of "+topic.Name+" are empty", func() bool {
			offsets, err := log.Offsets(ctx, topic.Name)
			return err == nil && len(offsets) == 5 && offsets[2].High+offsets[3].High+offsets[4].High == 0
		})
	}
	must(stored.CatchUp(ctx))
	if got := stored.Partitions(); got != 2 {
		t.Errorf("the hub has stored %d partitions, want 2", got)
	}
	if err := resolvePartitions(ctx, log, configured(32)); err == nil || !strings.Contains(err.Error(), "set log.partitions to 2") {
		t.Errorf("with another count in the configuration: %v", err)
	}
	log.LimitPartitions("gemello", 2)
	info, err1 := log.Topic(ctx, names.Events)
	offsets, err2 := log.Offsets(ctx, names.Events)
	stable, err3 := log.Stable(ctx, names.Events)
	must(errors.Join(err1, err2, err3))
	if info.Partitions != 2 || len(offsets) != 2 || len(stable) != 2 {
		t.Errorf("readers see %d, %d and %d partitions, want 2", info.Partitions, len(offsets), len(stable))
	}
	if now, err := log.PartitionsNow(ctx, names.Events); err != nil || now != 2 {
		t.Errorf("the check before a commit sees %d partitions, want 2: %v", now, err)
	}
}
