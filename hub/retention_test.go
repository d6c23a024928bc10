package hub

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/access"
	"github.com/gemello/gemello/persistence/logtest"
)

// collectedLog collects what a node logs.
type collectedLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *collectedLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *collectedLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func (l *collectedLog) logger() *slog.Logger { return slog.New(slog.NewTextHandler(l, nil)) }

// retentionRig is a log in which an earlier node has created the topics of a hub, for 7 days.
// Its user "admin" may do everything, "writer" may not alter the topics, "stranger" may not see them.
type retentionRig struct {
	t    *testing.T
	addr string
	log  *eventlog.Log
}

func newRetentionRig(t *testing.T) *retentionRig {
	t.Helper()
	server := logtest.Serve(t, logtest.Options{
		Users: []logserver.User{{Name: "admin", Password: "secret"}, {Name: "writer", Password: "secret"}, {Name: "stranger", Password: "secret"}},
		Grants: map[string][]access.Grant{
			"writer": {{May: access.Write}}, "stranger": {{May: access.Read, Prefix: "other."}},
		},
	})
	r := &retentionRig{t: t, addr: server.Addr()}
	cfg := r.config(t.TempDir(), "admin", 7*oneDay)
	r.log = r.open(cfg)
	if err := r.log.EnsureTopics(t.Context(), hubTopics(cfg)...); err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *retentionRig) config(data, user string, retention time.Duration) *config.Config {
	c := wiretest.Config(data)
	c.Log.Kafka, c.Log.Retention = []string{r.addr}, config.Duration(retention)
	c.Log.SASL = config.KafkaSASL{Mechanism: "SCRAM-SHA-256", User: user, Password: "secret"}
	return c
}

func (r *retentionRig) open(cfg *config.Config) *eventlog.Log {
	r.t.Helper()
	o, err := RemoteLog(cfg, nil, nil)
	if err != nil {
		r.t.Fatal(err)
	}
	log, err := eventlog.Open(r.t.Context(), o)
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(log.Close)
	return log
}

func (r *retentionRig) set(topic, name, value string) {
	r.t.Helper()
	if err := r.log.AlterConfig(r.t.Context(), "gemello."+topic, name, value); err != nil {
		r.t.Fatal(err)
	}
}

// retentions lists those of device-log, journal, state, events, dead-letter and late.
func retentions(t *testing.T, log *eventlog.Log) string {
	t.Helper()
	cfg := config.Default()
	topics, err := describeTopics(t.Context(), log, hubTopics(cfg))
	if err != nil {
		t.Fatal(err)
	}
	var words []string
	for _, s := range retentionSettings(cfg, oneDay) {
		if ms, ok := topics[s.topic].Number(s.name); ok {
			words = append(words, retentionWords(ms))
		}
	}
	return strings.Join(words, " ")
}

func TestAChangeOfRetentionReachesExistingTopics(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	r := newRetentionRig(t)
	r.set("late", eventlog.ConfigRetention, fmt.Sprint((9 * oneDay).Milliseconds()))
	dir, key := t.TempDir(), filepath.Join(t.TempDir(), "hub.key")
	for i, step := range []struct {
		what, node, user string
		retention        time.Duration
		want, said       string
	}{
		{"an upgrade with a shorter value", "a", "admin", 2 * oneDay, "7d 14d 1h 7d 7d 9d", "differs from this node's log.retention"},
		{"a restart", "a", "admin", 2 * oneDay, "7d 14d 1h 7d 7d 9d", "differs from this node's log.retention"},
		{"a change without the permission", "a", "writer", 9 * oneDay, "7d 14d 1h 7d 7d 9d", "--topic gemello.events --add-config retention.ms=777600000"},
		{"the same with the permission", "a", "admin", 9 * oneDay, "9d 18d 1h 9d 9d 9d", "applied log.retention"},
		{"a new node with the default", "b", "admin", 7 * oneDay, "9d 18d 1h 9d 9d 9d", "differs from this node's log.retention"},
		{"a shorter value", "a", "admin", 3 * oneDay, "3d 6d 1h 3d 3d 9d", "manually set retention"},
		{"a restart of the node that was not changed", "b", "admin", 7 * oneDay, "3d 6d 1h 3d 3d 9d", "differs from this node's log.retention"},
	} {
		var said collectedLog
		cfg := r.config(filepath.Join(dir, step.node), step.user, step.retention)
		if i > 0 {
			cfg.Secrets.KeyFile = key
		}
		startTestNode(t, Options{Config: cfg, Adopt: true, Logger: said.logger()}).Stop()
		if i == 0 {
			if err := os.Rename(filepath.Join(cfg.Data, datadir.HubKeyFile), key); err != nil {
				t.Fatal(err)
			}
		}
		if got := retentions(t, r.log); got != step.want || !strings.Contains(said.String(), step.said) {
			t.Fatalf("after %s the topics have %s, want %s and %q in:\n%s", step.what, got, step.want, step.said, &said)
		}
	}
}

func TestAChangeOfRetentionReachesTheEmbeddedLog(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	for _, retention := range []time.Duration{7 * oneDay, 2 * oneDay} {
		cfg := wiretest.Config(data)
		cfg.Log.Retention = config.Duration(retention)
		startTestNode(t, Options{Config: cfg}).Stop()
	}
	log, _ := logtest.Start(t, logtest.Options{Dir: filepath.Join(data, "log")})
	if got, want := retentions(t, log), "2d 4d 1h 2d 2d 2d"; got != want {
		t.Errorf("the topics have %s, want %s", got, want)
	}
}

func TestANodeRefusesTopicsThatWouldLoseState(t *testing.T) {
	t.Parallel()
	r := newRetentionRig(t)
	r.set("checkpoints", eventlog.ConfigRetention, "-1") // which does not make up for compaction
	for _, tc := range []struct{ topic, wrong, right string }{
		{"settings", "delete", "compact"}, {"state", "compact,delete", "compact"}, {"checkpoints", "delete", "compact"},
		{"twins", "delete", "compact"}, {"device-log", "compact", "delete"}, {"journal", "compact,delete", "delete"},
	} {
		r.set(tc.topic, eventlog.ConfigPolicy, tc.wrong)
		cfg := r.config(t.TempDir(), "admin", 7*oneDay)
		if tc.topic == "state" {
			cfg.Cluster.Listen = "127.0.0.1:0"
		}
		wiretest.PresetCertificates(t, cfg)
		err := Serve(t.Context(), Options{Config: cfg, Ready: func(*datadir.RunInfo) { panic("the node has started on " + tc.topic) }})
		remedy := fmt.Sprintf("--topic gemello.%s --add-config cleanup.policy=%s", tc.topic, tc.right)
		if _, usage := errors.AsType[*config.UsageError](err); !usage || !strings.Contains(err.Error(), "cleanup.policy="+tc.wrong) || !strings.Contains(err.Error(), remedy) {
			t.Errorf("%s with %s: %v", tc.topic, tc.wrong, err)
		}
		r.set(tc.topic, eventlog.ConfigPolicy, tc.right)
	}

	// Neither of these loses state.
	r.set("events", eventlog.ConfigPolicy, "compact")
	r.set("state", eventlog.ConfigPolicy, "compact,delete")
	r.set("state", eventlog.ConfigRetention, "-1")
	for user, warnings := range map[string][]string{"admin": {"topic=gemello.events"}, "stranger": {"DescribeConfigs"}} {
		var said collectedLog
		cfg := r.config(t.TempDir(), user, 7*oneDay)
		if err := checkTopics(t.Context(), r.open(cfg), cfg, said.logger()); err != nil {
			t.Errorf("%s: %v", user, err)
		}
		for _, w := range warnings {
			if !strings.Contains(said.String(), w) {
				t.Errorf("%s: no warning with %q in:\n%s", user, w, &said)
			}
		}
	}
}

// A few large messages fill the log long before their number makes the cores save their stores.
func TestTheSizeLimitTrimsTheDeviceLogAndKeepsTheNewestEvents(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel() // it mostly waits for retention
	const messages = 60
	var said collectedLog
	cfg := wiretest.Config(t.TempDir())
	cfg.Log.RetentionBytes, cfg.Log.Compression = 8<<20, "none"
	n := wiretest.NewClient(startTestNode(t, Options{Config: cfg, Logger: said.logger()}))
	n.Device("d1")
	for range messages {
		n.Message("d1", `"`+strings.Repeat("x", 200<<10)+`"`)
	}
	for _, topic := range []string{"gemello.events", "gemello.device-log"} {
		hubtest.Eventually(t, "a warning that "+topic+" is trimmed", func() bool {
			for line := range strings.Lines(said.String()) {
				if strings.Contains(line, "reached its size limit") && strings.Contains(line, "topic="+topic) {
					return true
				}
			}
			return false
		})
	}
	// Half of the limit holds 20 messages.
	if left := len(n.Records("gemello.events")); left < 10 || left >= messages {
		t.Errorf("%d of %d events are left", left, messages)
	}
}
