package config_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config/configtest"
)

func TestBadConfigurationIsOneLine(t *testing.T) {
	dir := t.TempDir()
	notSecret := configtest.File(t, "key", "short")
	for _, tc := range []struct {
		name  string
		yaml  string
		flags []string
		env   map[string]string
		parts []string // file:LINE is written F:LINE
	}{
		{name: "unknown key", yaml: "\nhub: a\nhubb: b\n", parts: []string{"F:3", "hubb", "unknown key", `did you mean "hub"?`}},
		{name: "unknown nested key", yaml: "log:\n  listen: '127.0.0.1:1'\n  kafkaa: []\n", parts: []string{"F:3", "log.kafkaa", `did you mean "kafka"?`}},
		{name: "unknown pipeline key", yaml: "pipelines:\n- name: a\n  query: q\n  lat: 5s\n", parts: []string{"F:4", "pipelines[0].lat", `did you mean "late"?`}},
		{name: "unknown key without a similar one", yaml: "logging: {colour: x}\n", parts: []string{`F:1: unknown key "logging.colour"; the valid keys here are level, format`}},
		{name: "list at the top", yaml: "- a\n", parts: []string{"F:1: top level: invalid value", "a mapping"}},
		{name: "repeated key", yaml: "hub: a\nhub: b\n", parts: []string{"F:2", "hub", "twice"}},
		{name: "not YAML", yaml: "a: [", parts: []string{"F", "invalid YAML"}},
		{name: "two documents", yaml: "hub: a\n---\nhub: b\n", parts: []string{"F", "more than one YAML document"}},
		{name: "scalar for mapping", yaml: "log: here\n", parts: []string{"F:1", "log", `"here"`, "a mapping"}},
		{name: "list for scalar", yaml: "hub: [a]\n", parts: []string{"F:1", "hub", "a single value"}},
		{name: "mapping in list", yaml: "hostnames: [{a: b}]\n", parts: []string{"F:1", "hostnames", "a list of strings"}},
		{name: "scalar for pipelines", yaml: "pipelines: a\n", parts: []string{"F:1", "pipelines", "a list of pipelines"}},
		{name: "secret in the file", yaml: "log: {sasl: {password: hunter2}}\n", parts: []string{"F:1", "log.sasl.password", "GEMELLO_LOG_SASL_PASSWORD", "password_file"}},
		{name: "bad number", yaml: "log: {partitions: many}\n", parts: []string{"F:1", "log.partitions", `"many"`, "a whole number"}},
		{name: "bad bool", yaml: "listeners: {plain_anywhere: perhaps}\n", parts: []string{"F:1", "listeners.plain_anywhere", `"perhaps"`, "true or false"}},
		{name: "bad duration", flags: []string{"--commit.interval=soon"}, parts: []string{"--commit.interval", `"soon"`, "a duration"}},
		{name: "negative duration", flags: []string{"--commit.interval=-5s"}, parts: []string{"--commit.interval", `"-5s"`, "a duration"}},
		{name: "bad size", flags: []string{"--limits.append_bytes=lots"}, parts: []string{"--limits.append_bytes", `"lots"`, "a size"}},
		{name: "missing file", flags: []string{"--config=/nonexistent.yaml"}, parts: []string{"--config", "/nonexistent.yaml", "readable"}},

		{name: "no hostname", yaml: "hostnames: []\n", parts: []string{"F:1", "hostnames", "at least one"}},
		{name: "hostname with port", flags: []string{"--hostnames=localhost:443"}, parts: []string{"hostnames", `"localhost:443"`, "without a scheme or port"}},
		{name: "hostname with scheme", flags: []string{"--hostname=https://h"}, parts: []string{"--hostname", `"https://h"`}},
		{name: "mistyped address", flags: []string{"--hostnames=10.0.0.300"}, parts: []string{"hostnames", `"10.0.0.300"`}},
		{name: "wildcard address", flags: []string{"--hostnames=0.0.0.0"}, parts: []string{"hostnames", `"0.0.0.0"`}},
		{name: "hostname twice", flags: []string{"--hostnames=a,a"}, parts: []string{"hostnames", "listed twice"}},
		{name: "hub with a space", flags: []string{"--hub=my hub"}, parts: []string{"hub", `"my hub"`, "a-z"}},
		{name: "empty data", flags: []string{"--data="}, parts: []string{"data", "a directory"}},
		{name: "seed without port", flags: []string{"--kafka=broker"}, parts: []string{"log.kafka", `"broker"`, "HOST:PORT"}},
		{name: "log on all interfaces", flags: []string{"--log.listen=:9092"}, parts: []string{"log.listen", `":9092"`, "loopback", "gemello log"}},
		{name: "log on a public address", flags: []string{"--log.listen=10.0.0.1:9092"}, parts: []string{"log.listen", "loopback", "Kafka"}},
		{name: "no partitions", flags: []string{"--log.partitions=0"}, parts: []string{"log.partitions", `"0"`, "1 to 1024"}},
		{name: "too many partitions", flags: []string{"--log.partitions=5000"}, parts: []string{"log.partitions", `"5000"`}},
		{name: "negative replication", flags: []string{"--log.replication=-1"}, parts: []string{"log.replication", `"-1"`}},
		{name: "more in sync than replicas", flags: []string{"--log.replication=2", "--log.min_insync=3"}, parts: []string{"log.min_insync", `"3"`, "log.replication"}},
		{name: "retention too short", flags: []string{"--log.retention=1m"}, parts: []string{"log.retention", `"1m"`, "at least 1h"}},
		{name: "retention bytes too small", flags: []string{"--log.retention_bytes=5"}, parts: []string{"log.retention_bytes", "1MiB"}},
		{name: "Kafka CA without TLS", flags: []string{"--log.tls.ca=/x"}, parts: []string{"log.tls.ca", "log.tls.enabled"}},
		{name: "Kafka CA missing", flags: []string{"--log.tls.enabled", "--log.tls.ca=/nonexistent"}, parts: []string{"log.tls.ca", "/nonexistent", "a readable file", "check the path"}},
		{name: "Kafka certificate without key", flags: []string{"--log.tls.enabled", "--log.tls.cert=" + notSecret}, parts: []string{"log.tls.cert", "both"}},
		{name: "log elsewhere without an address to tell", flags: []string{"--log.listen=:9092", "--log.auth_file=" + notSecret}, parts: []string{"log.advertise", `":9092"`, "HOST:PORT"}},
		{name: "fewer addresses to tell than listened on", flags: []string{"--log.listen=127.0.0.1:1,127.0.0.1:2", "--log.advertise=hub:1"}, parts: []string{"log.advertise", `"hub:1"`, "one HOST:PORT for each"}},
		{name: "an address that leads nowhere", flags: []string{"--log.advertise=0.0.0.0:9092"}, parts: []string{"log.advertise", `"0.0.0.0:9092"`, "can connect to"}},
		{name: "transactions for ever", flags: []string{"--log.max_transaction=8d"}, parts: []string{"log.max_transaction", `"8d"`, "7d"}},
		{name: "OAUTHBEARER without a token", flags: []string{"--log.sasl.mechanism=OAUTHBEARER"}, parts: []string{"log.sasl.token_file", "GEMELLO_LOG_SASL_TOKEN", "log.sasl.token_url"}},
		{name: "a token in clear", env: map[string]string{"GEMELLO_LOG_SASL_TOKEN": "hunter2"}, flags: []string{"--log.sasl.mechanism=OAUTHBEARER", "--kafka=broker:9092"}, parts: []string{"log.sasl.mechanism", "TLS", "token"}},
		{name: "tokens over HTTP", flags: []string{"--log.sasl.mechanism=OAUTHBEARER", "--log.sasl.token_url=http://login.example/token"}, parts: []string{"log.sasl.token_url", "https://"}},
		{name: "a password in the address of tokens", flags: []string{"--log.sasl.mechanism=OAUTHBEARER", "--log.sasl.token_url=https://u:hunter2@login.example/"}, parts: []string{"log.sasl.token_url", "log.sasl.user"}},
		{name: "AWS_MSK_IAM without a key", flags: []string{"--log.sasl.mechanism=AWS_MSK_IAM"}, parts: []string{"log.sasl.user", "log.sasl.credentials_file"}},
		{name: "a key of another mechanism", flags: []string{"--log.sasl.mechanism=SCRAM-SHA-256", "--log.sasl.scope=kafka"}, parts: []string{"log.sasl.scope", "SCRAM-SHA-256", "OAUTHBEARER"}},
		{name: "an extension without a value", env: map[string]string{"GEMELLO_LOG_SASL_TOKEN": "hunter2"}, flags: []string{"--log.sasl.mechanism=OAUTHBEARER", "--log.sasl.extensions=pool"}, parts: []string{"log.sasl.extensions", "NAME=VALUE"}},
		{name: "unknown mechanism", flags: []string{"--log.sasl.mechanism=GSSAPI"}, parts: []string{"log.sasl.mechanism", `"GSSAPI"`, "SCRAM-SHA-512"}},
		{name: "user without mechanism", flags: []string{"--log.sasl.user=u"}, parts: []string{"log.sasl.mechanism", "PLAIN"}},
		{name: "mechanism without user", flags: []string{"--log.sasl.mechanism=PLAIN"}, parts: []string{"log.sasl.user", "a user name"}},
		{name: "mechanism without password", flags: []string{"--log.sasl.mechanism=PLAIN", "--log.sasl.user=u"}, parts: []string{"log.sasl.password_file", "GEMELLO_LOG_SASL_PASSWORD"}},
		{name: "password file missing", flags: []string{"--log.sasl.password_file=/nonexistent"}, parts: []string{"log.sasl.password_file", "/nonexistent", "contains the password"}},
		{name: "PLAIN in clear", env: map[string]string{"GEMELLO_LOG_SASL_PASSWORD": "hunter2"}, flags: []string{"--log.sasl.mechanism=PLAIN", "--log.sasl.user=u", "--kafka=broker:9092"}, parts: []string{"log.sasl.mechanism", "TLS", "SCRAM"}},

		{name: "listener without port", flags: []string{"--listeners.mqtts=localhost"}, parts: []string{"listeners.mqtts", `"localhost"`, "[HOST]:PORT"}},
		{name: "listener port too large", flags: []string{"--listeners.https=:70000"}, parts: []string{"listeners.https", `":70000"`}},
		{name: "listener with a bad host", flags: []string{"--listeners.admin=a_b!:1"}, parts: []string{"listeners.admin", `"a_b!:1"`}},
		{name: "plain MQTT in public", flags: []string{"--listeners.mqtt=0.0.0.0:1883"}, parts: []string{"listeners.mqtt", "loopback", "plain_anywhere"}},
		{name: "a load balancer by name", flags: []string{"--listeners.proxies=10.0.0.7,balancer"}, parts: []string{"listeners.proxies", `"balancer"`, "10.0.0.0/24"}},
		{name: "certificate without key", flags: []string{"--tls.cert=" + notSecret}, parts: []string{"tls.cert", "both tls.cert and tls.key"}},
		{name: "key without certificate", flags: []string{"--tls.key=" + notSecret}, parts: []string{"--tls.key: cannot use", "both tls.cert and tls.key"}},
		{name: "CA without certificate", flags: []string{"--tls.ca=" + notSecret}, parts: []string{"tls.ca", "requires tls.cert and tls.key"}},
		{name: "certificate missing", flags: []string{"--tls.cert=/nonexistent", "--tls.key=/nonexistent"}, parts: []string{"tls.cert", "/nonexistent", "a readable file"}},
		{name: "directory as certificate", flags: []string{"--tls.cert=" + dir, "--tls.key=" + dir}, parts: []string{"tls.cert", "not a directory"}},
		{name: "hub key missing", flags: []string{"--secrets.key_file=/nonexistent"}, parts: []string{"secrets.key_file", "/nonexistent"}},
		{name: "hub key too short", env: map[string]string{"GEMELLO_SECRETS_KEY": "c2hvcnQ="}, parts: []string{"GEMELLO_SECRETS_KEY", "secrets.key", "32 bytes"}},
		{name: "commits too rare", flags: []string{"--commit.interval=5s"}, parts: []string{"commit.interval", `"5s"`, "10ms to 2s"}},
		{name: "no connections", flags: []string{"--limits.connections=0"}, parts: []string{"limits.connections", "at least 1"}},
		{name: "unknown compression", flags: []string{"--log.compression=gzip"}, parts: []string{"log.compression", `"gzip"`, "lz4 or none"}},
		{name: "commands live too long", flags: []string{"--commands.ttl=49h"}, parts: []string{"commands.ttl", `"49h"`, "1m to 48h"}},
		{name: "no deliveries", flags: []string{"--commands.max_deliveries=0"}, parts: []string{"commands.max_deliveries", `"0"`, "1 to 100"}},
		{name: "locks too short", flags: []string{"--commands.lock=4s"}, parts: []string{"commands.lock", `"4s"`, "5s to 5m"}},
		{name: "no feedback", flags: []string{"--commands.feedback_ttl=0s"}, parts: []string{"commands.feedback_ttl", `"0s"`, "1m to 48h"}},
		{name: "too little memory", flags: []string{"--limits.total_memory=64MiB"}, parts: []string{"limits.total_memory", `"64MiB"`, "128MiB"}},
		{name: "no memory", flags: []string{"--limits.window_memory=1KiB"}, parts: []string{"limits.window_memory", `"1KiB"`, "1MiB"}},
		{name: "unknown level", flags: []string{"--logging.level=trace"}, parts: []string{"logging.level", `"trace"`, "debug"}},
		{name: "unknown format", flags: []string{"--logging.format=xml"}, parts: []string{"logging.format", `"xml"`}},

		{name: "pipeline without name", yaml: "pipelines:\n- query: q\n", parts: []string{"pipelines[0].name", "letters, digits"}},
		{name: "pipeline name twice", yaml: "pipelines:\n- {name: a, query: q}\n- {name: a, query: q}\n", parts: []string{"F:3", "pipelines[1].name", "no other pipeline in the list"}},
		{name: "pipeline without query", yaml: "pipelines:\n- name: a\n", parts: []string{"pipelines[0].query", "SELECT"}},
		{name: "unknown late action", yaml: "pipelines:\n- {name: a, query: q, on_late: forget}\n", parts: []string{"F:2", "pipelines[0].on_late", `"forget"`, "side_output"}},
		{name: "accept early", yaml: "pipelines:\n- {name: a, query: q, on_early: accept}\n", parts: []string{"pipelines[0].on_early", "clamp"}},
		{name: "unknown arrival", yaml: "pipelines:\n- {name: a, query: q, arrival: guess}\n", parts: []string{"pipelines[0].arrival", `"guess"`}},
		{name: "tolerance too long", yaml: "pipelines:\n- {name: a, query: q, late: 21d}\n", parts: []string{"pipelines[0].late", `"21d"`, "less than 21 days"}},
		{name: "nothing may be early", yaml: "pipelines:\n- {name: a, query: q, early: 0s}\n", parts: []string{"pipelines[0].early", "greater than 0s"}},
		{name: "not SQL", yaml: "pipelines:\n- name: a\n  query: |\n    SELECT deviceId\n    INTO x FORM devices\n", parts: []string{"F:3", "pipelines[0].query", "line 2, column", "expected"}},
		{name: "pipelines file missing", flags: []string{"--pipelines=@/nonexistent"}, parts: []string{"--pipelines", "/nonexistent"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			flags, file := tc.flags, ""
			if tc.yaml != "" {
				file = configtest.File(t, "c.yaml", tc.yaml)
				flags = append(flags, "--config="+file)
			}
			parts := make([]string, 0, len(tc.parts))
			for _, p := range tc.parts {
				if rest, ok := strings.CutPrefix(p, "F"); ok && (rest == "" || rest[0] == ':') {
					p = file + rest
				}
				parts = append(parts, p)
			}
			_, err := load(tc.env, flags...)
			configtest.WantUsage(t, err, parts...)
			if text := err.Error(); strings.Contains(text, "hunter2") || strings.Contains(text, "c2hvcnQ=") {
				t.Errorf("a secret is shown: %s", text)
			}
		})
	}
}
