package eventlog

import (
	"cmp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Names of a hub's topics (design 5) are the hub's name, a dot, and one of
// these.
const (
	TopicDeviceLog   = "device-log"
	TopicCheckpoints = "checkpoints"
	TopicJournal     = "journal"
	TopicState       = "state"
	TopicTwins       = "twins"
	TopicSettings    = "settings"
	TopicEvents      = "events"
	TopicDeadLetter  = "dead-letter"
	TopicLate        = "late"
	TopicShuffle     = "shuffle"
	TopicBirths      = "sparkplug-births"
	TopicSnapshots   = "pipeline-snapshots"
	TopicTwinHistory = "twin-history"
	TopicSinkFiles   = "sink-files"
	TopicSinkAlerts  = "sink-alerts"
	TopicAlarms      = "alarm-state"
	TopicMQTTLog     = "mqtt-log"
	TopicMQTTState   = "mqtt-state"
)

// ShuffleTopicCount is how many shuffle topics a hub can have.
const ShuffleTopicCount = 8

// HubTopic returns the full name of one of a hub's topics.
func HubTopic(hub, topic string) string { return hub + "." + topic }

// TopicNames are the full names of a hub's topics.
type TopicNames struct {
	DeviceLog, Checkpoints, Journal, State, Twins, Settings, Events, DeadLetter, Late, TwinHistory string

	// MQTTLog and MQTTState are ordinary names until the hub first runs the MQTT broker.
	MQTTLog, MQTTState string

	Shuffles [ShuffleTopicCount]string
}

// NamesOf returns the names of the topics of a hub.
func NamesOf(hub string) TopicNames {
	name := func(topic string) string { return HubTopic(hub, topic) }
	shuffles := [ShuffleTopicCount]string{name(TopicShuffle)}
	for i := 1; i < len(shuffles); i++ { // clients recognize a shuffle topic by the end of its name
		shuffles[i] = name(strconv.Itoa(i+1) + "." + TopicShuffle)
	}
	return TopicNames{
		DeviceLog: name(TopicDeviceLog), Checkpoints: name(TopicCheckpoints), Journal: name(TopicJournal),
		State: name(TopicState), Twins: name(TopicTwins), Settings: name(TopicSettings),
		Events: name(TopicEvents), DeadLetter: name(TopicDeadLetter), Late: name(TopicLate),
		TwinHistory: name(TopicTwinHistory), Shuffles: shuffles, MQTTLog: name(TopicMQTTLog), MQTTState: name(TopicMQTTState),
	}
}

// WebhookPrefix begins the names of the topics that webhooks are posted from.
func WebhookPrefix(hub string) string { return HubTopic(hub, "webhook.") }

// EdgeStorePrefix begins the names of the topics in which an edge gateway stores messages.
func EdgeStorePrefix(hub string) string { return HubTopic(hub, "edge-store.") }

// EdgeStoreTopic returns what a topic of an edge gateway's store must be. Retention deletes nothing
// from such a topic: its reader deletes the records that it has delivered or dropped.
func EdgeStoreTopic(name string) TopicSpec {
	return TopicSpec{Name: name, Partitions: 1, Retention: -1, RetentionBytes: -1, LogAppendTime: true}
}

// OwnTopic reports whether only the hub may write a topic: it is one of AllHubTopics, of a webhook, of an actor
// or of a gateway's store. What else begins with the hub's name is free, for programs use such names.
func OwnTopic(hub, name string) bool {
	suffix, ok := strings.CutPrefix(name, hub)
	return ok && (strings.HasPrefix(name, WebhookPrefix(hub)) || strings.HasPrefix(name, EdgeStorePrefix(hub)) || ownSuffixes()[suffix] || IsActorState(hub, name))
}

// ownSuffixes returns what follows the hub's name in the names of AllHubTopics.
var ownSuffixes = sync.OnceValue(func() map[string]bool {
	suffixes := map[string]bool{}
	for _, t := range AllHubTopics("", 1, HubTopicOptions{}) {
		suffixes[t.Name] = true
	}
	return suffixes
})

// HubTopicOptions tune HubTopics.
type HubTopicOptions struct {
	// Retention of the device log and of the topics for analysts and
	// operators; 0 is 7 days.
	Retention time.Duration
	// RetentionBytes of a device-log partition; 0 is no bound by size.
	RetentionBytes int64
	// MaxMessageBytes of the topics that carry whole devices or rows; 0 is the
	// log's default.
	MaxMessageBytes int
}

const defaultRetention = 7 * 24 * time.Hour

// StateCompactionLag is how long the state topic keeps a record after a newer record has replaced it.
// Backups and standby copies read the topic up to a fixed offset while its owner writes on, so they
// must finish within this time.
const StateCompactionLag = time.Hour

// HubTopics returns what the topics must be that a hub starts with (design 5).
func HubTopics(hub string, partitions int32, o HubTopicOptions) []TopicSpec {
	retention := cmp.Or(o.Retention, defaultRetention)
	names := NamesOf(hub)
	return []TopicSpec{
		{Name: names.DeviceLog, Partitions: partitions, Retention: retention,
			RetentionBytes: o.RetentionBytes, LogAppendTime: true, MaxMessageBytes: o.MaxMessageBytes, Internal: true},
		{Name: names.Checkpoints, Partitions: partitions, Compacted: true, Internal: true},
		// Not compacted, since a replay needs every entry; twice the retention,
		// since a journal that is shorter than the input it belongs to is worse
		// than none.
		{Name: names.Journal, Partitions: partitions, Retention: 2 * retention, Internal: true},
		{Name: names.State, Partitions: partitions, Compacted: true, CompactionLag: StateCompactionLag,
			MaxMessageBytes: o.MaxMessageBytes, Internal: true},
		{Name: names.Twins, Partitions: partitions, Compacted: true, MaxMessageBytes: o.MaxMessageBytes},
		{Name: names.Settings, Partitions: 1, Compacted: true, Internal: true},
		{Name: names.Events, Partitions: partitions, Retention: retention, MaxMessageBytes: o.MaxMessageBytes},
		{Name: names.DeadLetter, Partitions: partitions, Retention: retention, MaxMessageBytes: o.MaxMessageBytes},
		{Name: names.Late, Partitions: partitions, Retention: retention, MaxMessageBytes: o.MaxMessageBytes},
	}
}

// ShuffleTopics returns what the topics for groups over several partitions must be. Each is made when
// the first pipeline needs it: a hub may run where it can't make topics.
func ShuffleTopics(hub string, partitions int32, o HubTopicOptions) (specs []TopicSpec) {
	retention := cmp.Or(o.Retention, defaultRetention) // of the messages that the partials come from
	for _, name := range NamesOf(hub).Shuffles {
		specs = append(specs, TopicSpec{Name: name, Partitions: partitions, Retention: retention, MaxMessageBytes: o.MaxMessageBytes, Internal: true})
	}
	return specs
}

// TwinHistoryTopic returns the topic that has every version of each twin. The first query that needs
// twins creates it. It is kept twice as long as the device log, because the twins for the oldest
// message are in a snapshot that is older than that message.
func TwinHistoryTopic(hub string, partitions int32, o HubTopicOptions) TopicSpec {
	retention := cmp.Or(o.Retention, defaultRetention)
	return TopicSpec{Name: NamesOf(hub).TwinHistory, Partitions: partitions, Retention: 2 * retention, MaxMessageBytes: o.MaxMessageBytes, Internal: true}
}

// SparkplugBirthsTopic returns the topic in which pipelines keep the names of Sparkplug's aliases. The first
// pipeline with that format creates it. A standby copy reads it while the owner writes on.
func SparkplugBirthsTopic(hub string, partitions int32) TopicSpec {
	return TopicSpec{Name: HubTopic(hub, TopicBirths), Partitions: partitions, Compacted: true, CompactionLag: StateCompactionLag, Internal: true}
}

// SnapshotsTopic returns the topic with the snapshots of the pipelines' state. The first snapshot creates
// it. Its compaction lag lets a standby copy finish loading a snapshot that has just been replaced.
func SnapshotsTopic(hub string, partitions int32) TopicSpec {
	return TopicSpec{Name: HubTopic(hub, TopicSnapshots), Partitions: partitions, Compacted: true, CompactionLag: snapshotLag, Internal: true}
}

// SinkFilesTopic returns the topic that stores the positions of sinks. The first sink or webhook
// creates it.
func SinkFilesTopic(hub string) TopicSpec {
	return TopicSpec{Name: HubTopic(hub, TopicSinkFiles), Partitions: 1, Compacted: true, Internal: true}
}

// SinkAlertsTopic returns the topic that stores when webhook sinks have posted their alerts. The
// first sink with a quiet time creates it. Its retention exceeds the longest quiet time.
func SinkAlertsTopic(hub string) TopicSpec {
	return TopicSpec{Name: HubTopic(hub, TopicSinkAlerts), Partitions: 1, Retention: 31 * 24 * time.Hour, Internal: true}
}

// AlarmStateTopic returns the topic that stores the state of alarms. The first alarm rule or alarm sink
// creates it.
func AlarmStateTopic(hub string) TopicSpec {
	return TopicSpec{Name: HubTopic(hub, TopicAlarms), Partitions: 1, Compacted: true, Internal: true}
}

// AlarmEventsTopic returns what the topic of alarm events must be. Like a topic of results, it has a
// name that users can choose, and the log's default retention.
func AlarmEventsTopic(name string) TopicSpec { return TopicSpec{Name: name, Partitions: 1} }

// MQTTLogTopic returns the topic that has the messages of the MQTT broker and the changes of its sessions.
func MQTTLogTopic(hub string, retention time.Duration, retentionBytes int64) TopicSpec {
	return TopicSpec{Name: HubTopic(hub, TopicMQTTLog), Partitions: 1, Retention: retention, RetentionBytes: retentionBytes, Internal: true}
}

// MQTTStateTopic returns the topic that stores the sessions and retained messages of the MQTT broker. Its
// compaction lag lets [Log.ReadSnapshot] finish while the broker writes.
func MQTTStateTopic(hub string) TopicSpec {
	return TopicSpec{Name: HubTopic(hub, TopicMQTTState), Partitions: 1, Compacted: true, CompactionLag: snapshotLag, Internal: true}
}

// AllHubTopics returns the topics that a hub starts with, and those that it creates on demand. It leaves
// out the topics of the MQTT broker, whose names are not reserved in every hub; see [Log.Closed].
func AllHubTopics(hub string, partitions int32, o HubTopicOptions) []TopicSpec {
	all := append(HubTopics(hub, partitions, o), ShuffleTopics(hub, partitions, o)...)
	return append(all, TwinHistoryTopic(hub, partitions, o), SinkFilesTopic(hub), SinkAlertsTopic(hub), AlarmStateTopic(hub),
		SparkplugBirthsTopic(hub, partitions), SnapshotsTopic(hub, partitions))
}
