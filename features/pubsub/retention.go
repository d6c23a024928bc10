package pubsub

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/persistence/eventlog"
)

// retentionTimeout bounds the requests for the settings of the broker's log.
const retentionTimeout = 15 * time.Second

// applyRetention gives mqtt.retention and mqtt.retention_bytes to the broker's log, if that topic exists.
//
// As with log.retention, a node of a cluster must not delete messages because its file is old or lacks a
// key. So such a node applies only keys that are set, and only when they have changed.
func applyRetention(ctx context.Context, p *hub.Parts) error {
	spec := logTopic(p.Config)
	wanted := []struct {
		Key, Setting string
		Value        int64
	}{
		{"mqtt.retention", eventlog.ConfigRetention, spec.Retention.Milliseconds()},
		{"mqtt.retention_bytes", eventlog.ConfigRetentionBytes, spec.RetentionBytes},
	}
	ctx, cancel := context.WithTimeout(ctx, retentionTimeout)
	defer cancel()
	var refusal error
	err := p.ApplySection("mqtt-retention", wanted, func(changed bool) error {
		if !changed {
			return nil
		}
		var topics map[string]eventlog.TopicConfigs
		topics, refusal = p.Log.DescribeConfigs(ctx, spec.Name)
		for _, w := range wanted {
			have, known := topics[spec.Name].Number(w.Setting)
			if known && have != w.Value && (p.Config.Origin[w.Key] != "" || !p.Log.Remote()) {
				refusal = errors.Join(refusal, p.Log.AlterConfig(ctx, spec.Name, w.Setting, strconv.FormatInt(w.Value, 10)))
			}
		}
		return refusal
	})
	if refusal == nil {
		return err
	}
	p.Logger.Warn("cannot apply mqtt.retention and mqtt.retention_bytes; give the node's Kafka user the DescribeConfigs and AlterConfigs permissions on the topic, and restart the node",
		"topic", spec.Name, "err", refusal)
	return nil
}
