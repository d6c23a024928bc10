package eventlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Names of the settings of a topic that say what it keeps.
const (
	ConfigPolicy         = "cleanup.policy"
	ConfigRetention      = "retention.ms"
	ConfigRetentionBytes = "retention.bytes"
	ConfigCompactionLag  = "min.compaction.lag.ms"
)

// TopicConfig is the value of one setting of an existing topic.
type TopicConfig struct {
	Value string
	// Inherited is true if the topic does not set it, and so has the log's default.
	Inherited bool
}

// TopicConfigs are the settings of a topic that say what it keeps, by name. A setting that the
// log does not report is missing.
type TopicConfigs map[string]TopicConfig

// Number returns the value of a numeric setting, and false if the log has not reported one.
func (c TopicConfigs) Number(name string) (int64, bool) {
	n, err := strconv.ParseInt(c[name].Value, 10, 64)
	return n, err == nil
}

// HasPolicy reports whether the cleanup policy includes "compact" or "delete".
func (c TopicConfigs) HasPolicy(policy string) bool {
	return slices.ContainsFunc(strings.Split(c[ConfigPolicy].Value, ","), func(p string) bool { return strings.TrimSpace(p) == policy })
}

// Deletes reports whether the log deletes records of the topic for their age or size.
func (c TopicConfigs) Deletes() bool {
	age, known := c.Number(ConfigRetention)
	size, bounded := c.Number(ConfigRetentionBytes)
	const century = 100 * 365 * 24 * 60 * 60 * 1000
	return c.HasPolicy("delete") && (!known || age >= 0 && age < century || bounded && size >= 0)
}

// DescribeConfigs returns the settings of those of the topics that exist. If the log refuses to
// describe some of them, it returns the others with an error that names the first.
func (l *Log) DescribeConfigs(ctx context.Context, topics ...string) (map[string]TopicConfigs, error) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	for _, topic := range topics {
		r := kmsg.NewDescribeConfigsRequestResource()
		r.ResourceType, r.ResourceName = kmsg.ConfigResourceTypeTopic, topic
		r.ConfigNames = []string{ConfigPolicy, ConfigRetention, ConfigRetentionBytes, ConfigCompactionLag, configMaxCompactionLag, configSegmentAge, configBatchBytes}
		req.Resources = append(req.Resources, r)
	}
	resp, err := req.RequestWith(ctx, watched(clientOf(l).Request))
	if err != nil {
		return nil, fmt.Errorf("cannot read the topic settings: %w", err)
	}
	all := map[string]TopicConfigs{}
	for _, r := range resp.Resources {
		if refused := kerr.ErrorForCode(r.ErrorCode); refused != nil {
			if err == nil && !errors.Is(refused, kerr.UnknownTopicOrPartition) {
				err = fmt.Errorf("cannot read the settings of topic %s: %w", r.ResourceName, needs("DescribeConfigs", refused))
			}
			continue
		}
		all[r.ResourceName] = TopicConfigs{}
		for _, c := range r.Configs {
			if c.Value != nil {
				all[r.ResourceName][c.Name] = TopicConfig{Value: *c.Value, Inherited: c.Source != kmsg.ConfigSourceDynamicTopicConfig}
			}
		}
	}
	return all, err
}

// AlterConfig changes one setting of a topic. With the retention, it also changes segment.ms.
func (l *Log) AlterConfig(ctx context.Context, topic, name, value string) error {
	answers, err := adminOf(l).AlterTopicConfigs(ctx, []kadm.AlterConfig{{Op: kadm.SetConfig, Name: name, Value: &value}}, topic)
	for _, a := range answers {
		if err == nil && a.Err != nil {
			if err = a.Err; a.ErrMessage != "" {
				err = fmt.Errorf("%w: %s", a.Err, a.ErrMessage)
			}
		}
	}
	if err != nil {
		return fmt.Errorf("cannot set %s on topic %s: %w", name, topic, needs("AlterConfigs", err))
	}
	if retention, err := strconv.ParseInt(value, 10, 64); err == nil && name == ConfigRetention {
		l.fitSegments(ctx, topic, retention)
	}
	return nil
}

// DefaultRetention returns the retention of a topic that sets none, in milliseconds. The result is negative
// for no limit, and 0 if the log does not report it.
func (l *Log) DefaultRetention(ctx context.Context) int64 {
	md, err := adminOf(l).BrokerMetadata(ctx)
	if err != nil || len(md.Brokers) == 0 {
		return 0
	}
	brokers, _ := adminOf(l).DescribeBrokerConfigs(ctx, md.Brokers[0].NodeID) // the node may lack that right
	in := map[string]int64{}
	for _, b := range brokers {
		for _, c := range b.Configs {
			in[c.Key], _ = strconv.ParseInt(c.MaybeValue(), 10, 64)
		}
	}
	return cmp.Or(in["log.retention.ms"], in["log.retention.minutes"]*60_000, in["log.retention.hours"]*3_600_000)
}
