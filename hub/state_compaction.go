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
		reportCompactionSetting(cfg, logger, name, want[name], log.AlterConfig(ctx, topic, name, want[name]))
	}
}

// reportCompactionSetting logs the outcome of changing a compaction setting of the state topic.
func reportCompactionSetting(cfg *config.Config, logger *slog.Logger, name, value string, err error) {
	topic := eventlog.NamesOf(cfg.Hub).State
	if err != nil {
		logger.Warn("the log may compact the device state late, which slows down rebuilds and backups; "+
			"run this command, with a higher value if your Kafka service requires that: "+alterCommand(cfg, topic, name, value), "err", err)
		return
	}
	logger.Info("changed a compaction setting of the device state topic", "topic", topic, "setting", name, "value", value)
}

// reportManualCompactionLag logs what a compaction lag that an operator has set means for the hub.
func reportManualCompactionLag(logger *slog.Logger, s retentionSetting) {
	attrs := []any{"topic", s.topic, "setting", s.name, "value", s.have, "recommended", s.want}
	if s.have < s.want {
		logger.Warn("the device state topic has a short compaction lag, so a backup or a standby copy can miss a device that changes meanwhile; set the recommended value", attrs...)
		return
	}
	logger.Info("the device state topic has a long compaction lag, which slows down rebuilds and backups", attrs...)
}
