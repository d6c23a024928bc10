package eventlog

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
)

// partitionLimits hides the partitions that somebody has added to a hub's own topics.
//
// Kafka cannot remove a partition again, and a key that is placed by the new number lands where no
// node looks for it. Every description, list of offsets and choice of a partition goes through
// usedPartitions, so the users of a Log need not know about added partitions.
type partitionLimits struct {
	hub       int32            // the limit of the topics with one of the prefixes
	prefixes  []string         // of the topics that the hub creates for webhooks and actors
	own       map[string]int32 // by topic
	claimable map[string]int32 // topics that belong to users until a feature claims them

	mu      sync.Mutex      // guards widened
	widened map[string]bool // the topics that were seen to exceed their limits
}

// LimitPartitions makes the log ignore the partitions of a hub's topics beyond those with which a hub of
// that many partitions creates them. A claimable topic is limited only while [Log.CloseTopics] names it.
func (l *Log) LimitPartitions(hub string, partitions int32, claimable ...TopicSpec) {
	byName := func(specs []TopicSpec) map[string]int32 {
		counts := map[string]int32{}
		for _, s := range specs {
			counts[s.Name] = s.Partitions
		}
		return counts
	}
	l.limits.Store(&partitionLimits{
		hub: partitions, prefixes: []string{WebhookPrefix(hub), ActorStatePrefix(hub)},
		own: byName(AllHubTopics(hub, partitions, HubTopicOptions{})), claimable: byName(claimable),
		widened: map[string]bool{},
	})
}

// usedPartitions returns how many of the existing partitions of a topic are used.
func (l *Log) usedPartitions(topic string, existing int32) int32 {
	limits := l.limits.Load()
	if limits == nil || existing <= 1 {
		return existing
	}
	limit := limits.own[topic]
	switch {
	case limit > 0:
	case limits.claimable[topic] > 0 && l.closedByHub(topic):
		limit = limits.claimable[topic]
	case slices.ContainsFunc(limits.prefixes, func(prefix string) bool { return strings.HasPrefix(topic, prefix) }):
		limit = limits.hub
	}
	if limit == 0 || existing <= limit {
		return existing
	}

	limits.mu.Lock()
	known := limits.widened[topic]
	limits.widened[topic] = true
	limits.mu.Unlock()

	if !known {
		l.opts.Logger.Warn("partitions were added to one of the hub's topics; the hub neither reads nor writes the added partitions",
			"topic", topic, "partitions", existing, "used", limit)
	}
	return limit
}

// WidenedTopics returns the sorted names of the topics in which the log has ignored partitions so far.
func (l *Log) WidenedTopics() []string {
	limits := l.limits.Load()
	if limits == nil {
		return nil
	}

	limits.mu.Lock()
	defer limits.mu.Unlock()
	return slices.Sorted(maps.Keys(limits.widened))
}

// eachUsed visits the listed offsets of the partitions that are used.
func eachUsed(l *Log, listed kadm.ListedOffsets, visit func(kadm.ListedOffset)) {
	for topic, offsets := range listed {
		used := l.usedPartitions(topic, int32(len(offsets)))
		for _, o := range offsets {
			if int(used) == len(offsets) || o.Partition < used {
				visit(o)
			}
		}
	}
}
