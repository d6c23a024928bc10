package eventlog

import (
	"context"
	"fmt"
)

// StampsRecords reports whether the log sets the timestamps of a topic's records itself
// (message.timestamp.type=LogAppendTime). It is false for a log that does not say.
func (l *Log) StampsRecords(ctx context.Context, topic string) (bool, error) {
	topics, err := adminOf(l).DescribeTopicConfigs(ctx, topic)
	if err != nil {
		return false, fmt.Errorf("cannot read the settings of topic %s: %w", topic, needs("DescribeConfigs", err))
	}
	for _, t := range topics {
		for _, c := range t.Configs {
			if c.Key == "message.timestamp.type" {
				return c.MaybeValue() == "LogAppendTime", nil
			}
		}
	}
	return false, nil
}
