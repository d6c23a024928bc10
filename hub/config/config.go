package config

import (
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sql/pipeline"
)

// Config is the effective configuration of a node. The yaml names are the keys
// of the file, of the flags (--log.listen) and of the environment
// (GEMELLO_LOG_LISTEN); the usage tag is the flag's help. A field tagged secret
// is never a flag and never in a file: it comes from the environment, or from
// the file that a neighbouring key names.
type Config struct {
	Hostnames []string              `yaml:"hostnames" usage:"host names and IP addresses that clients use to reach the hub; the first one is the HostName in connection strings"`
	Hub       string                `yaml:"hub" usage:"name of the hub, used as the prefix of its topic names and Kafka transactional IDs"`
	Data      string                `yaml:"data" usage:"directory where the node stores its data; only one process can use it at a time"`
	Node      NodeConfig            `yaml:"node"`
	Log       LogConfig             `yaml:"log"`
	Listeners ListenersConfig       `yaml:"listeners"`
	MQTT      MQTTConfig            `yaml:"mqtt"`
	TLS       TLSConfig             `yaml:"tls"`
	Secrets   SecretsConfig         `yaml:"secrets"`
	OIDC      OIDCConfig            `yaml:"oidc"`
	Cluster   ClusterConfig         `yaml:"cluster"`
	Commit    CommitConfig          `yaml:"commit"`
	Limits    LimitsConfig          `yaml:"limits"`
	Commands  CommandsConfig        `yaml:"commands"`
	Files     FilesConfig           `yaml:"files"`
	Updates   UpdatesConfig         `yaml:"updates"`
	Archive   ArchiveConfig         `yaml:"archive"`
	History   HistoryConfig         `yaml:"history"`
	Backup    BackupConfig          `yaml:"backup"`
	Throttle  ThrottleConfig        `yaml:"throttle"`
	Edge      EdgeConfig            `yaml:"edge"`
	IPFilter  []string              `yaml:"ip_filter" limit:"nonnull" usage:"IP filter rules for this node, such as 'accept 10.0.0.0/8' or 'reject 0.0.0.0/0 devices'; the first matching rule applies"`
	Logging   LoggingConfig         `yaml:"logging"`
	Pipelines []pipeline.Definition `yaml:"pipelines" usage:"pipelines to apply at startup; as a flag or environment variable, give YAML text or @FILE"`
	Sinks     []definition.Sink     `yaml:"sinks" usage:"sinks to apply at startup; as a flag or environment variable, give YAML text or @FILE"`
	Alarms    []alarm.Rule          `yaml:"alarms" usage:"alarm rules to apply at startup; as a flag or environment variable, give YAML text or @FILE"`
	Bridges   []BridgeConfig        `yaml:"bridges" usage:"bridges that receive telemetry from other MQTT brokers; as a flag or environment variable, give YAML text or @FILE"`

	Dashboards []string  `yaml:"dashboards" usage:"YAML files of dashboards to apply at startup"`
	Map        MapConfig `yaml:"map"`

	LatestValues string `yaml:"latest_values" usage:"whether the hub keeps the latest value of each field of the devices' JSON messages: on or off; off discards the values; if empty, the hub keeps its current setting, which is initially on"`

	Routing     RoutingConfig      `yaml:"routing"`
	Routes      []RouteConfig      `yaml:"routes" usage:"message routes to apply at startup; as a flag or environment variable, give YAML text or @FILE"`
	Enrichments []EnrichmentConfig `yaml:"enrichments" usage:"message enrichments to apply at startup; as a flag or environment variable, give YAML text or @FILE"`
	Webhooks    []WebhookConfig    `yaml:"webhooks" usage:"webhooks that routes can use as endpoints; as a flag or environment variable, give YAML text or @FILE"`

	// Origin says where each key that is not a default was set: "F:LINE",
	// "--flag" or "GEMELLO_NAME".
	Origin map[string]string
}

// LogConfig says where the log is. Without Kafka seeds the node runs its own
// embedded log on Listen.
type LogConfig struct {
	Kafka          []string  `yaml:"kafka" usage:"Kafka bootstrap brokers, each as HOST:PORT; if empty, the node runs its embedded Kafka-compatible log"`
	Listen         Addresses `yaml:"listen" usage:"addresses on which the embedded log accepts Kafka clients; only loopback addresses are allowed unless log.auth_file is set; if empty, there is no such port"`
	Advertise      Addresses `yaml:"advertise" usage:"addresses (HOST:PORT) that the embedded log tells Kafka clients to connect to, one per address in log.listen; if empty, log.listen is used"`
	ListenTLS      string    `yaml:"listen_tls" usage:"address of a second Kafka port of the embedded log, such as :9093, which uses TLS with the hub's certificate and requires clients to sign in; if empty, there is no such port"`
	AdvertiseTLS   string    `yaml:"advertise_tls" usage:"address (HOST:PORT) that clients of log.listen_tls are told to connect to, for a port that is published under another number; if empty, they are told the name from hostnames that they have used"`
	AuthFile       string    `yaml:"auth_file" usage:"file that lists the users of the embedded log and their permissions; if empty, clients of log.listen sign in as users of the hub, unless they run on Linux as the node's operating system user or as root"`
	Partitions     int       `yaml:"partitions" usage:"number of partitions that devices are spread over, from 1 to 1024; the hub stores the number at its first start, and only gemello restore --partitions can change it"`
	Replication    int       `yaml:"replication" usage:"replication factor of the topics that the hub creates, at most 32; 0 uses the default of the Kafka cluster"`
	MinInsync      int       `yaml:"min_insync" usage:"min.insync.replicas of the topics that the hub creates; 0 uses the default of the Kafka cluster"`
	Compression    string    `yaml:"compression" usage:"compression of the hub's device, event, twin and route topics: lz4 or none; pipeline results are never compressed"`
	Retention      Duration  `yaml:"retention" usage:"how long the hub's own topics keep records (device messages, events, late records and dead letters), at least 1h; the embedded log also applies it to every other topic that has no retention.ms, including pipeline results"`
	RetentionBytes Size      `yaml:"retention_bytes" usage:"maximum total size of the embedded log; at this size, the largest topics lose their oldest records even if log.retention has not passed; ignored when log.kafka is set"`
	SyncWait       Duration  `yaml:"sync_wait" usage:"longest time that a message waits for other messages to share a disk sync or a Kafka request, at most 1s; messages wait only under a steady load from many devices, and 0 turns the wait off; with log.kafka and at least 64 partitions, the default is 160ms"`
	MaxTransaction Duration  `yaml:"max_transaction" usage:"longest transaction timeout that a client of the embedded log can request, from 1s to 7d"`
	TLS            KafkaTLS  `yaml:"tls"`
	SASL           KafkaSASL `yaml:"sasl"`

	// TrustUnknownOwners is no key. Tests and benchmarks set it; see logserver.Options.
	TrustUnknownOwners bool
}

// KafkaTLS is how the node trusts the brokers, and shows itself to them.
type KafkaTLS struct {
	Enabled bool   `yaml:"enabled" usage:"use TLS for connections to the Kafka brokers"`
	CA      string `yaml:"ca" usage:"PEM file with the CA certificates that verify the Kafka brokers; if empty, the system's CAs are used"`
	Cert    string `yaml:"cert" usage:"PEM file with the client certificate that the node presents to the Kafka brokers"`
	Key     string `yaml:"key" usage:"PEM file with the private key for log.tls.cert"`
}

// KafkaSASL is how the node signs in to the brokers.
type KafkaSASL struct {
	Mechanism    string `yaml:"mechanism" usage:"SASL mechanism for authenticating to Kafka: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or AWS_MSK_IAM; if empty, SASL is not used"`
	User         string `yaml:"user" usage:"SASL user name; for OAUTHBEARER this is the client ID, and for AWS_MSK_IAM the access key ID"`
	PasswordFile string `yaml:"password_file" usage:"file that contains the SASL password; for OAUTHBEARER this is the client secret, and for AWS_MSK_IAM the secret access key"`
	Password     string `yaml:"password" secret:"true"`
	// What the last two mechanisms need besides, or instead.
	Token           string   `yaml:"token" secret:"true"`
	TokenFile       string   `yaml:"token_file" usage:"file that contains the OAUTHBEARER token or the AWS session token; it is read again for each authentication"`
	TokenURL        string   `yaml:"token_url" usage:"URL of the OAuth endpoint that issues OAUTHBEARER tokens through the client credentials grant"`
	Scope           string   `yaml:"scope" usage:"OAuth scope to request from log.sasl.token_url"`
	Extensions      []string `yaml:"extensions" usage:"SASL extensions to send with the OAUTHBEARER token, each as NAME=VALUE"`
	CredentialsFile string   `yaml:"credentials_file" usage:"AWS credentials file with the access key for AWS_MSK_IAM; it is read again for each authentication"`
}

// ListenersConfig holds listen addresses; "" turns one off. An address without
// a host means loopback while all host names do, else all interfaces.
type ListenersConfig struct {
	MQTTS         string `yaml:"mqtts" usage:"listen address for MQTT over TLS"`
	HTTPS         string `yaml:"https" usage:"listen address for HTTPS, which serves the REST APIs for devices and services, and MQTT and AMQP over WebSocket"`
	AMQPS         string `yaml:"amqps" usage:"listen address for AMQP over TLS"`
	MQTT          string `yaml:"mqtt" usage:"listen address for unencrypted MQTT; it must be a loopback address unless listeners.plain_anywhere is set"`
	Postgres      string `yaml:"postgres" usage:"listen address for SQL tools that speak PostgreSQL's protocol, such as :5432; clients on other machines must use TLS"`
	Admin         string `yaml:"admin" usage:"listen address for the admin API, the console and metrics; it uses TLS unless it is a loopback address"`
	Metrics       string `yaml:"metrics" usage:"listen address for scrapers and probes; it serves only /metrics, /livez, /readyz and /healthz, over plain HTTP and without authentication"`
	PlainAnywhere bool   `yaml:"plain_anywhere" usage:"allow unencrypted MQTT (listeners.mqtt) on addresses other than loopback"`
	AwaitMQTT     bool   `yaml:"await_mqtt" usage:"if another program has the port of listeners.mqtt, start without that port, and take it as soon as it is free"`
	// Proxies are not for the admin and metrics listeners.
	Proxies []string `yaml:"proxies" usage:"IP addresses or networks of load balancers; every connection from them must start with a PROXY protocol header"`
}

// MQTTConfig holds the settings of the MQTT server.
type MQTTConfig struct {
	Generic             bool `yaml:"generic" usage:"accept off-the-shelf MQTT devices: a device can sign in over TLS with its ID as the user name and its key as the password, and what it publishes outside Azure's topics is its telemetry"`
	Broker              bool `yaml:"broker" usage:"pass messages between MQTT clients, as a standard broker does: users can sign in, subscribers get what devices, users and MQTT sinks publish, and rules say who may use which topic; implies mqtt.generic"`
	PasswordsWithoutTLS bool `yaml:"passwords_without_tls" usage:"accept device keys, user secrets and the passwords of shared logins on the unencrypted MQTT port (listeners.mqtt); use this only on a trusted network"`
	WrapValues          bool `yaml:"wrap_values" usage:"store a bare value such as 21.5 or ON from a generic topic as a JSON object whose field is named after the topic; subscribers still get the original bytes"`

	Retention      Duration `yaml:"retention" usage:"how long the MQTT broker keeps messages for subscribers that are offline or slow, at least 1h; retained messages stay until they are replaced"`
	RetentionBytes Size     `yaml:"retention_bytes" usage:"maximum size of the messages that the MQTT broker keeps on disk; at this size, the oldest messages are deleted even if mqtt.retention has not passed, except that up to a quarter of the size keeps messages that sessions wait for"`
	RetainedMemory Size     `yaml:"retained_memory" usage:"maximum memory for the retained messages of the MQTT broker, all of which every node holds; 0 is 1/32 of the node's memory, and at most 256MiB"`
	SessionMemory  Size     `yaml:"session_memory" usage:"maximum memory for the stored sessions of the MQTT broker with their subscriptions, all of which every node holds; 0 is 1/32 of the node's memory, and at most 256MiB"`
	MaxMessage     Size     `yaml:"max_message" usage:"maximum size of a message that the MQTT broker passes on, from 256KiB to 960KiB; a device's message above 256KiB reaches subscribers, but is not stored as telemetry"`
}

// AcceptsGeneric reports whether the node accepts devices that do not follow Azure's conventions.
func (c *MQTTConfig) AcceptsGeneric() bool { return c.Generic || c.Broker }

// TLSConfig names a certificate of the user's; without one the node has a CA of
// its own under the data directory.
type TLSConfig struct {
	Cert string `yaml:"cert" usage:"PEM file with the server certificate and its chain; if empty, the node creates its own CA and certificate in <data>/pki"`
	Key  string `yaml:"key" usage:"PEM file with the private key for tls.cert"`
	CA   string `yaml:"ca" usage:"PEM file with the CA that issued tls.cert, used by 'gemello trust' and 'gemello simulate'; leave it empty if the certificate is publicly trusted"`
	// DeviceCA is read again when it changes.
	DeviceCA string `yaml:"device_ca" usage:"PEM file with up to 25 CAs that are trusted to sign device certificates; the node reloads the file when it changes"`
	// DeviceRevoked is, too.
	DeviceRevoked string `yaml:"device_revoked" usage:"file with the fingerprints of revoked device certificates, one per line; the node reloads the file when it changes"`
	LegacySuites  bool   `yaml:"legacy_suites" usage:"also allow the old TLS cipher suite ECDHE-RSA with AES-CBC and SHA-256, for devices that support nothing newer"`
	LocalTickets  bool   `yaml:"local_tickets" usage:"encrypt TLS session tickets with random keys that stay in this node's memory, instead of keys derived from the hub key; devices then cannot resume a session on another node or after a restart"`
}

// SecretsConfig names the key that seals secrets on topics and in stores.
type SecretsConfig struct {
	KeyFile string `yaml:"key_file" usage:"file that contains the hub key, which encrypts stored device keys and must be the same on all nodes; if empty, <data>/hub.key is used"`
	Key     string `yaml:"key" secret:"true"`
}

// CommitConfig paces the partition actors.
type CommitConfig struct {
	Interval Duration `yaml:"interval" usage:"how often each partition commits its results and checkpoint, from 10ms to 2s; results become visible when they are committed"`
}

// LimitsConfig bounds what a node takes in and keeps in memory.
type LimitsConfig struct {
	Connections int `yaml:"connections" usage:"maximum number of open device connections on this node"`
	Handshakes  int `yaml:"handshakes" usage:"maximum number of connections that have not authenticated yet, for MQTT and AMQP separately; at most a quarter of limits.connections"`
	// HTTPConnections does not count what became a WebSocket.
	HTTPConnections int  `yaml:"http_connections" usage:"maximum number of connections to the HTTPS listener, and separately to the admin listener; at the limit, a new connection replaces an idle one; unless set, at most four HTTPS and two admin connections per MiB of memory"`
	AppendBytes     Size `yaml:"append_bytes" usage:"size of the buffer for messages that are being written to the log; senders wait while it is full"`
	TotalMemory     Size `yaml:"total_memory" usage:"total memory that the node can use, at least 128MiB; 0 uses the cgroup limit, or the machine's memory if there is no such limit"`
	Memory          Size `yaml:"memory" usage:"target size of the heap; garbage collection runs more often near this size; the node raises the target if it needs more memory"`
	WindowMemory    Size `yaml:"window_memory" usage:"memory for the open windows of pipelines; window state beyond this size is written to disk"`
}

// LoggingConfig is about the node's own log lines, which go to stderr.
type LoggingConfig struct {
	Level  string `yaml:"level" usage:"lowest level of the messages that the node logs: debug, info, warn or error"`
	Format string `yaml:"format" usage:"format of the node's log messages: text or json"`
}

// RoutingConfig is about message routing as a whole.
type RoutingConfig struct {
	Fallback        string `yaml:"fallback" usage:"whether telemetry that matches no route goes to the built-in events endpoint: on or off; if empty, the hub keeps its current setting, which is initially on"`
	SystemEvents    string `yaml:"system_events" usage:"whether Event Hubs consumers receive twin, lifecycle, connection and job events without a route: on or off; if empty, the hub keeps its current setting, which is off in a new hub"`
	TwinActivity    string `yaml:"twin_activity" usage:"whether telemetry updates lastActivityTime in the twins topic every minute instead of every hour: on or off; if empty, the hub keeps its current setting, which is off in a new hub"`
	MaxRoutes       int    `yaml:"max_routes" usage:"maximum number of message routes, at most 200"`
	MaxEndpoints    int    `yaml:"max_endpoints" usage:"maximum number of routing endpoints other than the built-in events endpoint, at most 60"`
	MaxEnrichments  int    `yaml:"max_enrichments" usage:"maximum number of message enrichments, at most 200"`
	PrivateWebhooks bool   `yaml:"private_webhooks" usage:"allow webhooks, mail servers, Kafka sinks and schema registries to use loopback or private addresses, and their URLs to use plain HTTP"`
}

// RouteConfig sends the messages of a source that pass a condition to endpoints.
type RouteConfig struct {
	Name      string   `yaml:"name" usage:"name of the route: 1 to 64 letters, digits, hyphens, underscores or dots"`
	Source    string   `yaml:"source" usage:"kind of messages that the route applies to"`
	Condition string   `yaml:"condition" limit:"nonnull" usage:"condition that a message must match; if empty, all messages match"`
	Endpoints []string `yaml:"endpoints" usage:"where matching messages are sent; each endpoint is events, topic:NAME or webhook:NAME"`
	Enabled   bool     `yaml:"enabled" usage:"whether the route is active"`
}

// EnrichmentConfig adds a property to the copies for some endpoints; Key is the
// property's name.
type EnrichmentConfig struct {
	Key       string   `yaml:"key" usage:"name of the application property to add to each message"`
	Value     string   `yaml:"value" usage:"value of the property: fixed text, $iothubname, $twin.tags.PATH, $twin.properties.desired.PATH or $twin.properties.reported.PATH"`
	Endpoints []string `yaml:"endpoints" usage:"endpoints whose messages get the property; each endpoint is events, topic:NAME or webhook:NAME"`
}

// WebhookConfig is an endpoint that messages are posted to.
type WebhookConfig struct {
	Name              string `yaml:"name" usage:"name of the webhook: 1 to 64 letters, digits, hyphens, underscores or dots"`
	URL               string `yaml:"url" usage:"URL that messages are posted to, such as https://HOST/PATH"`
	AuthorizationFile string `yaml:"authorization_file" usage:"file that contains the value of the Authorization header to send"`
}

// Values of log.compression.
const (
	CompressionLZ4  = "lz4"
	compressionNone = "none"
)

// Default is what an empty file means.
func Default() *Config {
	return &Config{
		Hostnames: []string{"localhost", "127.0.0.1"},
		Hub:       "gemello",
		Data:      "./data",
		Log: LogConfig{
			Listen:         Addresses{"127.0.0.1:9092"},
			Partitions:     8,
			Compression:    CompressionLZ4,
			Retention:      Duration(7 * 24 * time.Hour),
			RetentionBytes: 10 << 30,
			SyncWait:       Duration(20 * time.Millisecond),
			MaxTransaction: Duration(time.Hour), // what Flink asks for
		},
		Listeners: ListenersConfig{MQTTS: ":8883", AMQPS: ":5671", HTTPS: ":443", Admin: "127.0.0.1:7080"},
		Cluster:   ClusterConfig{Weight: 1, Standbys: 1, FailureTimeout: Duration(3 * time.Second)},
		// Each commit is a transaction a partition, with a sync or more; half a
		// second is soon enough for windows of seconds.
		Commit: CommitConfig{Interval: Duration(500 * time.Millisecond)},
		Limits: LimitsConfig{
			Connections: 100_000,
			// provisioning-edge-security 4.6
			Handshakes:      1000,
			HTTPConnections: 5000,
			AppendBytes:     64 << 20,
			Memory:          320 << 20,
			WindowMemory:    256 << 20,
		},
		MQTT:     defaultMQTT(),
		OIDC:     defaultOIDC(),
		Commands: defaultCommands(),
		Files:    defaultFiles(),
		Updates:  defaultUpdates(),
		History:  defaultHistory(),
		Backup:   defaultBackup(),
		Throttle: DefaultThrottle(),
		Edge:     EdgeConfig{KeepAlive: Duration(20 * time.Second), StoreBytes: 1 << 30, FirmwareBytes: 2 << 30},
		Routing:  RoutingConfig{MaxRoutes: 100, MaxEndpoints: 10, MaxEnrichments: 10},
		Logging:  LoggingConfig{Level: "info", Format: "text"},
	}
}
