package delivery

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/persistence/eventlog"
)

// warnAt is the share of its topic's retention that a sink may be behind without a warning.
const warnAt = 0.5

// horizon is the age at which a topic is expected to delete a record.
//
// Retention does not wait for a sink, or a sink that is down would fill the disk and stop the hub.
// The operator is warned in time instead. A limit in bytes is turned into an age by assuming that
// records keep arriving at the same rate: a log that holds two days at 80% of its limit deletes
// records that are two and a half days old.
type horizon struct {
	age    time.Duration // 0: the topic deletes nothing, or too little is known
	remedy string        // names the setting to increase
}

// limit shortens the horizon to age, if age is known and is shorter.
func (h *horizon) limit(age time.Duration, remedy string) {
	if age > 0 && (h.age == 0 || age < h.age) {
		*h = horizon{age, remedy}
	}
}

// fullAfter returns the age of the oldest record at the moment when size reaches limit. It returns
// 0 while the size is too small to matter, without calling oldest.
func fullAfter(size, limit int64, oldest func() time.Duration) time.Duration {
	if limit <= 0 || float64(size) < warnAt*float64(limit) {
		return 0
	}
	return time.Duration(float64(oldest()) * float64(limit) / float64(size))
}

// measureHorizons returns the horizons of topics.
func (m *Manager) measureHorizons(ctx context.Context, topics []string) (map[string]horizon, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	configs, err := m.o.Log.DescribeConfigs(ctx, topics...)
	if err != nil && len(configs) == 0 {
		return nil, err
	}
	var extents []eventlog.Extent
	if m.o.LogBytes > 0 || slices.ContainsFunc(topics, func(t string) bool { n, _ := configs[t].Number(eventlog.ConfigRetentionBytes); return n > 0 }) {
		if extents, err = m.o.Log.Sizes(ctx); err != nil {
			return nil, err
		}
	}
	var total int64
	byTopic := map[string]eventlog.Extent{}
	for _, e := range extents {
		total, byTopic[e.Topic] = total+max(0, e.Bytes), e
	}
	ages := map[string]time.Duration{}
	oldest := func(topic string) time.Duration {
		if _, ok := ages[topic]; !ok {
			ages[topic] = m.oldestAge(ctx, topic)
		}
		return ages[topic]
	}
	horizons := map[string]horizon{}
	for topic, c := range configs {
		if !c.Deletes() {
			continue
		}
		var h horizon
		ms, _ := c.Number(eventlog.ConfigRetention)
		h.limit(time.Duration(min(ms, 1<<42))*time.Millisecond, "the topic's retention")
		perPartition, _ := c.Number(eventlog.ConfigRetentionBytes)
		e := byTopic[topic]
		h.limit(fullAfter(e.Bytes/int64(max(1, e.Partitions)), perPartition, func() time.Duration { return oldest(topic) }), "the topic's retention.bytes")
		if ms >= 0 { // the size of the log does not apply to a topic that keeps its records forever
			h.limit(fullAfter(total, m.o.LogBytes, func() time.Duration { return oldestInLog(extents, topic, oldest) }), "log.retention_bytes")
		}
		horizons[topic] = h
	}
	return horizons, nil
}

// oldestInLog estimates the age of the log's oldest record from a topic and from the largest topic.
func oldestInLog(extents []eventlog.Extent, topic string, oldest func(string) time.Duration) time.Duration {
	largest := slices.MaxFunc(extents, func(a, b eventlog.Extent) int { return cmp.Compare(a.Bytes, b.Bytes) })
	return max(oldest(topic), oldest(largest.Topic))
}

// oldestAge returns the age of the oldest record in the topic's longest partition, or 0 if the
// age is not known.
func (m *Manager) oldestAge(ctx context.Context, topic string) time.Duration {
	ranges, err := m.o.Log.Offsets(ctx, topic)
	if err != nil {
		return 0
	}
	size := func(p int32) int64 { return m.o.Log.Gaps(topic, p).Count(ranges[p].Start, ranges[p].Stable) }
	var longest int32
	for p := range ranges {
		if size(p) > size(longest) {
			longest = p
		}
	}
	r, err := m.o.Log.FirstMatch(ctx, topic, longest, ranges[longest].Start, ranges[longest].Stable, func(*eventlog.Record) bool { return true })
	if err != nil || r == nil {
		return 0
	}
	_, now := m.o.Log.Now()
	return max(0, now.Sub(r.Timestamp))
}

// retentionWarning sets s.RetentionUsed from the age of the oldest undelivered record. It returns
// a warning if retention is about to pass the sink.
func (m *Manager) retentionWarning(s *sinkapi.Status, age time.Duration) string {
	m.mu.Lock()
	h := m.horizons[s.Topic]
	m.mu.Unlock()
	if h.age == 0 {
		return ""
	}
	if s.RetentionUsed = min(1, age.Seconds()/h.age.Seconds()); s.RetentionUsed < warnAt {
		return ""
	}
	return fmt.Sprintf("the oldest undelivered record is %s old, and retention deletes the records of topic %s after about %s (let the sink catch up, or increase %s)",
		duration.Rough(age), s.Topic, duration.Rough(h.age), h.remedy)
}
