package hub

import (
	"context"
	"log/slog"
	"maps"
	"slices"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/eventlog"
)

// limitCompactionDelay gives a state topic that an earlier release has created the settings that make
// the log compact the topic within hours. Settings that an operator has made stay.
func limitCompactionDelay(ctx context.Context, log *eventlog.Log, cfg *config.Config, logger *slog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, topicConfigsTimeout)
	defer cancel()
	topic := eventlog.NamesOf(cfg.Hub).State
	topics, err := log.DescribeConfigs(ctx, topic)
	if lag, _ := topics[topic].Number(eventlog.ConfigCompactionLag); err != nil || lag != eventlog.StateCompactionLag.Milliseconds() {
		return // the lag is an operator's, or the log does not let the hub set it
	}
	want := eventlog.CompactionDeadline(eventlog.StateCompactionLag)
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if !topics[topic][name].Inherited {
			continue
		}
		if err := log.AlterConfig(ctx, topic, name, want[name]); err != nil {
			logger.Warn("the log may compact the device state late, which slows down rebuilds and backups; run "+alterCommand(cfg, topic, name, want[name]), "err", err)
		}
	}
}
