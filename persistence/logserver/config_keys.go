package logserver

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/logserver/storage"
)

// configKey is a configuration that topics have. Its default and what it may be
// are the storage's.
type configKey struct {
	name string
	kind kmsg.ConfigType
	// broker is the name of Kafka's broker configuration that stands in for a
	// topic that has none, if the options say so.
	broker string
	doc    string
}

// configValue is what holds for a topic.
type configValue struct {
	value    string
	source   kmsg.ConfigSource
	synonyms []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym
}

const noEffect = " Has no effect here; kept for clients that set it."

// topicConfig is a configuration of topics with all that is known of it.
type topicConfig struct {
	storage.ConfigKey
	configKey
}

// topicConfigs returns the configurations of topics, by name.
func topicConfigs() []topicConfig {
	var all []topicConfig
	for _, k := range storage.ConfigKeys() {
		t := topicConfig{ConfigKey: k, configKey: configKey{name: k.Name, kind: kmsg.ConfigTypeString}}
		if i := slices.IndexFunc(describedKeys, func(d configKey) bool { return d.name == k.Name }); i >= 0 {
			t.configKey = describedKeys[i]
		}
		all = append(all, t)
	}
	slices.SortFunc(all, func(a, b topicConfig) int { return cmp.Compare(a.name, b.name) })
	return all
}

// describedKeys say what the storage's configurations are; never written to.
var describedKeys = []configKey{
	{name: "cleanup.policy", kind: kmsg.ConfigTypeList, broker: "log.cleanup.policy",
		doc: "With delete, old records are deleted by age and size. With compact, the last record of each key is kept."},
	{name: "compression.gzip.level", kind: kmsg.ConfigTypeInt, doc: "The gzip compression level." + noEffect},
	{name: "compression.lz4.level", kind: kmsg.ConfigTypeInt, doc: "The lz4 compression level." + noEffect},
	{name: "compression.type", kind: kmsg.ConfigTypeString, broker: "compression.type",
		doc: "With producer, batches keep the compression that they were sent with. With a codec name or uncompressed, all batches are converted to that format."},
	{name: "compression.zstd.level", kind: kmsg.ConfigTypeInt, doc: "The zstd compression level." + noEffect},
	{name: "delete.retention.ms", kind: kmsg.ConfigTypeLong,
		doc: "How long a compacted topic keeps a tombstone, in ms, so that readers see it."},
	{name: "file.delete.delay.ms", kind: kmsg.ConfigTypeLong, doc: "Delay before a file is deleted." + noEffect},
	{name: "flush.messages", kind: kmsg.ConfigTypeLong, doc: "The number of records between disk syncs. If this server syncs, it does so before every acknowledgement."},
	{name: "flush.ms", kind: kmsg.ConfigTypeLong, doc: "The time between disk syncs. If this server syncs, it does so before every acknowledgement."},
	{name: "follower.replication.throttled.replicas", kind: kmsg.ConfigTypeList, doc: "Replicas to throttle." + noEffect},
	{name: "index.interval.bytes", kind: kmsg.ConfigTypeInt, doc: "The number of bytes between offset index entries." + noEffect},
	{name: "leader.replication.throttled.replicas", kind: kmsg.ConfigTypeList, doc: "Replicas to throttle." + noEffect},
	{name: "local.retention.bytes", kind: kmsg.ConfigTypeLong, doc: "Retention before tiered storage." + noEffect},
	{name: "local.retention.ms", kind: kmsg.ConfigTypeLong, doc: "Retention before tiered storage." + noEffect},
	{name: "max.compaction.lag.ms", kind: kmsg.ConfigTypeLong,
		doc: "The age in ms after which a record is compacted regardless of min.cleanable.dirty.ratio."},
	{name: "max.message.bytes", kind: kmsg.ConfigTypeInt, broker: "message.max.bytes",
		doc: "The largest accepted record batch, in bytes after compression."},
	{name: "message.timestamp.after.max.ms", kind: kmsg.ConfigTypeLong, doc: "How far ahead of the clock a record's time may be, in ms."},
	{name: "message.timestamp.before.max.ms", kind: kmsg.ConfigTypeLong, doc: "How far behind the clock a record's time may be, in ms."},
	{name: "message.timestamp.type", kind: kmsg.ConfigTypeString, broker: "log.message.timestamp.type",
		doc: "Whether records have the producer's timestamp or their arrival time."},
	{name: "min.cleanable.dirty.ratio", kind: kmsg.ConfigTypeDouble,
		doc: "The fraction of a compacted topic that must be uncompacted before compaction runs."},
	{name: "min.compaction.lag.ms", kind: kmsg.ConfigTypeLong,
		doc: "The minimum time that a record stays uncompacted, in ms."},
	{name: "min.insync.replicas", kind: kmsg.ConfigTypeInt, broker: "min.insync.replicas",
		doc: "The number of replicas that must have a record when producers use acks=all. This server has one replica, so a higher value rejects all such records."},
	{name: "preallocate", kind: kmsg.ConfigTypeBoolean, doc: "Whether files are preallocated." + noEffect},
	{name: "remote.log.copy.disable", kind: kmsg.ConfigTypeBoolean, doc: "A tiered storage setting. Tiered storage is not supported."},
	{name: "remote.log.delete.on.disable", kind: kmsg.ConfigTypeBoolean, doc: "A tiered storage setting. Tiered storage is not supported."},
	{name: "remote.storage.enable", kind: kmsg.ConfigTypeBoolean, doc: "A tiered storage setting. Tiered storage is not supported."},
	{name: "retention.bytes", kind: kmsg.ConfigTypeLong, broker: "log.retention.bytes",
		doc: "The size of a partition in bytes beyond which the oldest records are deleted; -1 means no limit."},
	{name: "retention.ms", kind: kmsg.ConfigTypeLong, broker: "log.retention.ms",
		doc: "The age in ms beyond which records are deleted; -1 means no limit."},
	{name: "segment.bytes", kind: kmsg.ConfigTypeInt, doc: "The size of a segment file." + noEffect},
	{name: "segment.index.bytes", kind: kmsg.ConfigTypeInt, doc: "The size of a segment's index." + noEffect},
	{name: "segment.jitter.ms", kind: kmsg.ConfigTypeLong, doc: "The random jitter for starting a new segment file." + noEffect},
	{name: "segment.ms", kind: kmsg.ConfigTypeLong, doc: "The maximum age of a segment file." + noEffect},
	{name: "unclean.leader.election.enable", kind: kmsg.ConfigTypeBoolean, doc: "Whether an out-of-sync replica can become the leader." + noEffect},
}

func (s *server) topicConfig(name string) *topicConfig {
	i, ok := slices.BinarySearchFunc(s.configs, name, func(k topicConfig, name string) int { return cmp.Compare(k.name, name) })
	if !ok {
		return nil
	}
	return &s.configs[i]
}

// of returns what holds for a topic and where it comes from.
func (k *topicConfig) of(t storage.Topic, o Options) configValue {
	var v configValue
	add := func(name, value string, source kmsg.ConfigSource) {
		s := kmsg.NewDescribeConfigsResponseResourceConfigConfigSynonym()
		s.Name, s.Value, s.Source = name, &value, source
		v.synonyms = append(v.synonyms, s)
	}
	if set, ok := t.Configs[k.name]; ok {
		add(k.name, set, kmsg.ConfigSourceDynamicTopicConfig)
	}
	if given, ok := o.topicDefault(k); ok {
		add(k.broker, given, kmsg.ConfigSourceStaticBrokerConfig)
	}
	add(cmp.Or(k.broker, k.name), k.Default, kmsg.ConfigSourceDefaultConfig)
	v.value, v.source = *v.synonyms[0].Value, v.synonyms[0].Source
	return v
}

// topicDefault returns what the options say for topics that say nothing.
func (o Options) topicDefault(k *topicConfig) (string, bool) {
	if k.name != "retention.ms" {
		return "", false
	}
	value := o.retentionMillis()
	return value, value != k.Default
}

func (o Options) retentionMillis() string {
	if o.Retention < 0 {
		return "-1"
	}
	return strconv.FormatInt(o.Retention.Milliseconds(), 10)
}

// checkTopicConfigs reports the first key or value that a topic can't have.
func (s *server) checkTopicConfigs(configs map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		k := s.topicConfig(name)
		if k == nil {
			return refuse(kerr.InvalidConfig, "unknown topic config name: %s", name)
		}
		if err := k.Check(configs[name]); err != nil {
			return refuse(kerr.InvalidConfig, "invalid value %q for configuration %s: %s", configs[name], name, err)
		}
	}
	return nil
}

// brokerConfig is a setting that Kafka's protocol calls a broker configuration. All are fixed when the
// server starts.
type brokerConfig struct {
	name, value string
	kind        kmsg.ConfigType
	given       bool
	doc         string
}

func (s *server) brokerConfigs() []brokerConfig {
	o, own := s.opts, Options{}.ensureDefaults()
	num := func(n int64) string { return strconv.FormatInt(n, 10) }
	ms := func(d time.Duration) string { return num(d.Milliseconds()) }
	protocol := "PLAINTEXT"
	switch {
	case o.TLS != nil && len(o.Users) > 0:
		protocol = "SASL_SSL"
	case o.TLS != nil:
		protocol = "SSL"
	case len(o.Users) > 0:
		protocol = "SASL_PLAINTEXT"
	}
	each := func(addrs []string) string {
		for i, addr := range addrs {
			if addrs[i] = protocol + "://" + addr; s.endpoints[i].secure {
				addrs[i] = "SASL_SSL://" + addr
			}
		}
		return strings.Join(addrs, ",")
	}
	listens := []string{o.Listen}
	for _, e := range o.More {
		listens = append(listens, e.Listener.Addr().String())
	}
	return []brokerConfig{
		{"advertised.listeners", each(s.Addrs()), kmsg.ConfigTypeString, o.Advertise != "" || len(o.More) > 0, "The addresses that clients are told to connect to."},
		{"auto.create.topics.enable", strconv.FormatBool(o.AutoCreateTopics), kmsg.ConfigTypeBoolean, o.AutoCreateTopics, "Whether requesting an unknown topic creates it."},
		{"broker.id", num(nodeID), kmsg.ConfigTypeInt, true, "The ID of the only broker."},
		{"compression.type", "producer", kmsg.ConfigTypeString, false, "Batches stay as the producer compressed them."},
		{"connections.max.idle.ms", ms(o.IdleTimeout), kmsg.ConfigTypeLong, o.IdleTimeout != own.IdleTimeout, "The time after which an idle connection is closed."},
		{"default.replication.factor", "1", kmsg.ConfigTypeInt, false, "Replicas of a partition; there is one broker."},
		{"delete.topic.enable", "true", kmsg.ConfigTypeBoolean, false, "Topics can be deleted."},
		{"group.initial.rebalance.delay.ms", ms(o.InitialRebalanceDelay), kmsg.ConfigTypeInt, true, "How long the first members of a group wait for others."},
		{"listeners", each(listens), kmsg.ConfigTypeString, true, "The addresses that the server listens on."},
		{"log.cleanup.policy", "delete", kmsg.ConfigTypeList, false, "The default cleanup policy for old records."},
		{"log.dirs", o.Dir, kmsg.ConfigTypeString, true, "The data directory."},
		{"log.message.timestamp.type", "CreateTime", kmsg.ConfigTypeString, false, "Whether records have the producer's timestamp or their arrival time by default."},
		{"log.retention.bytes", "-1", kmsg.ConfigTypeLong, false, "The size beyond which a partition's oldest records are deleted. The total size of all partitions has a separate limit."},
		{"log.retention.ms", o.retentionMillis(), kmsg.ConfigTypeLong, o.Retention != own.Retention, "Age beyond which records are deleted."},
		{"max.connections", num(int64(o.MaxConnections)), kmsg.ConfigTypeInt, o.MaxConnections != own.MaxConnections, "The maximum number of concurrent connections."},
		{"message.max.bytes", "1048588", kmsg.ConfigTypeInt, false, "Largest record batch."},
		{"min.insync.replicas", "1", kmsg.ConfigTypeInt, false, "The number of replicas that must acknowledge a record; this server has one."},
		{"node.id", num(nodeID), kmsg.ConfigTypeInt, true, "The ID of the only broker."},
		{"num.partitions", num(int64(o.DefaultPartitions)), kmsg.ConfigTypeInt, o.DefaultPartitions != own.DefaultPartitions, "The default number of partitions of a new topic."},
		{"offsets.retention.minutes", "10080", kmsg.ConfigTypeInt, false, "How long offsets of a group without members are kept."},
		{"socket.request.max.bytes", num(int64(o.MaxRequestBytes)), kmsg.ConfigTypeInt, o.MaxRequestBytes != own.MaxRequestBytes, "Largest request."},
		{"transaction.max.timeout.ms", ms(o.MaxTransactionTimeout), kmsg.ConfigTypeInt, o.MaxTransactionTimeout != own.MaxTransactionTimeout, "The maximum transaction timeout."},
		{"transactional.id.expiration.ms", "604800000", kmsg.ConfigTypeInt, false, "How long an unused transactional ID is kept."},
	}
}
