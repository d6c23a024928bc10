package monitor

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
)

// Any Kafka client can create consumer groups, so their metrics need limits.
const (
	maxGroups      = 2000 // whose offsets are read; on a shared Kafka, most read other topics
	maxGroupSeries = 200  // pairs of a group and a topic that are exported
	maxGroupName   = 255  // bytes
)

// lag is the backlog of a consumer on one topic.
type lag struct {
	consumer, topic  string
	records, seconds float64
}

func lagOf(log *eventlog.Log, consumer, topic string, b eventlog.Backlog) lag {
	l := lag{consumer: consumer, topic: topic, records: float64(b.Records)}
	if b.Records > 0 {
		_, now := log.Now()
		l.seconds = max(0, now.Sub(b.Oldest).Seconds())
	}
	return l
}

func workerGauges(workers func() []Worker) *gauges {
	g := &gauges{}
	records := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_core_lag_records", Help: "Input records that a partition has not processed yet. Only the node that owns the partition reports it.",
	}, []string{"core", "partition"}))
	g.fill = local(func() {
		for _, w := range workers() { // the workers of different input topics share a series
			records.WithLabelValues(w.Kind, strconv.Itoa(int(w.Partition))).Add(float64(w.Lag))
		}
	})
	return g
}

func webhookGauges(r *readers, o *Options) *gauges {
	g := &gauges{}
	messages := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_webhook_lag_messages", Help: "Messages of the whole hub that are waiting to be posted to a webhook. A large number is an estimate.",
	}, []string{"webhook"}))
	seconds := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_webhook_lag_seconds", Help: "Age of the oldest message that is waiting to be posted to a webhook, or 0 if no message is waiting.",
	}, []string{"webhook"}))
	meter := &eventlog.BacklogMeter{Log: o.Log}
	read := func(ctx context.Context) (all []lag, err error) {
		defer meter.Sweep()
		for _, name := range o.Webhooks() {
			topic := eventlog.WebhookPrefix(o.Hub) + name
			b, err := meter.Queue(ctx, topic)
			if err != nil {
				return nil, err
			}
			all = append(all, lagOf(o.Log, name, topic, b))
		}
		return all, nil
	}
	g.fill = fillFrom(r, "webhook lag", read, func(all []lag) {
		for _, l := range all {
			messages.WithLabelValues(l.consumer).Set(l.records)
			seconds.WithLabelValues(l.consumer).Set(l.seconds)
		}
	})
	return g
}

// groupLags are the backlogs of Kafka consumer groups.
type groupLags struct {
	lags    []lag
	omitted int // groups that are missing from lags, wholly or in part
}

func groupGauges(r *readers, o *Options) *gauges {
	g := &gauges{}
	records := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_consumer_lag_records", Help: "Records of a topic that a Kafka consumer group has not read yet, not counting commit markers. A large number is an estimate.",
	}, []string{"group", "topic"}))
	seconds := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_consumer_lag_seconds", Help: "Age of the oldest record of a topic that a Kafka consumer group has not read yet, or 0 if the group has read all records.",
	}, []string{"group", "topic"}))
	omitted := g.add(prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_consumer_groups_omitted", Help: "Kafka consumer groups whose lag is not reported, because there are too many groups or their offsets cannot be read.",
	}, []string{}))
	meter := &eventlog.BacklogMeter{Log: o.Log}
	read := func(ctx context.Context) (groupLags, error) { return measureGroups(ctx, meter, o.Hub, o.Topics()) }
	g.fill = fillFrom(r, "consumer lag", read, func(all groupLags) {
		for _, l := range all.lags {
			records.WithLabelValues(l.consumer, l.topic).Set(l.records)
			seconds.WithLabelValues(l.consumer, l.topic).Set(l.seconds)
		}
		omitted.WithLabelValues().Set(float64(all.omitted))
	})
	return g
}

// measureGroups measures the lag of the consumer groups on the hub's own topics and on the given
// ones. On the embedded log, which nobody else monitors, it measures all topics.
func measureGroups(ctx context.Context, meter *eventlog.BacklogMeter, hub string, topics []string) (groupLags, error) {
	defer meter.Sweep()
	log := meter.Log
	listed, err := log.GroupNames(ctx)
	if err != nil {
		return groupLags{}, err
	}
	// The hub's own groups have metrics of their own.
	listed = slices.DeleteFunc(listed, func(g string) bool {
		return g == hub || strings.HasPrefix(g, eventlog.WebhookPrefix(hub)) || strings.HasPrefix(g, sinks.Group(hub, ""))
	})
	groups := slices.DeleteFunc(slices.Clone(listed), func(g string) bool { return len(g) > maxGroupName || !utf8.ValidString(g) })
	positions := log.GroupPositions(ctx, groups[:min(len(groups), maxGroups)]...)
	out := groupLags{omitted: len(listed) - len(positions)}
	ranges := map[string]map[int32]eventlog.Range{}
	for _, group := range slices.Sorted(maps.Keys(positions)) {
		for _, topic := range slices.Sorted(maps.Keys(positions[group])) {
			if log.Remote() && !eventlog.OwnTopic(hub, topic) && !slices.Contains(topics, topic) {
				continue
			}
			if len(out.lags) == maxGroupSeries {
				out.omitted++
				break
			}
			if ranges[topic] == nil {
				if ranges[topic], err = log.Offsets(ctx, topic); errors.Is(err, eventlog.ErrNoTopic) {
					continue
				} else if err != nil {
					return groupLags{}, err
				}
			}
			b, err := meter.Measure(ctx, topic, positions[group][topic], ranges[topic])
			if err != nil {
				return groupLags{}, err
			}
			out.lags = append(out.lags, lagOf(log, group, topic, b))
		}
	}
	return out, ctx.Err()
}
