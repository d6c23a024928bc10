package monitoring

import (
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/freeport"
)

// ownHost is an address that no other test uses, so its free ports stay free.
const ownHost = "127.0.70.82"

const countingPipeline = `[{name: counts, query: "SELECT deviceId, COUNT(*) AS n INTO counts FROM devices GROUP BY deviceId, TumblingWindow(second, 1)"}]`

// noData ends a query of the dashboard that shows 0 if a hub does not use a feature.
const noData = " or on () vector(0)"

func TestPrometheusWatchesRealHubs(t *testing.T) {
	need(t, "prometheus")
	gemello := build(t)
	for name, test := range map[string]func(*testing.T, *program){
		"a healthy demo":             testHealthyDemo,
		"a cluster that loses nodes": testFailingCluster,
		"single nodes":               testSingleNodes,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, gemello)
		})
	}
}

// testHealthyDemo runs the dashboard against the demo with three nodes, and checks that the demo
// raises no alert after the log has deleted its oldest records.
func testHealthyDemo(t *testing.T, gemello *program) {
	nodes := gemello.startDemo(t)
	p := startPrometheus(t, map[string][]string{"gemello": metricsAddresses(nodes...)})
	p.awaitValue(t, "gemello_devices_connected", 3, 50)
	kafka := connect(t, nodes[0].info.Kafka...)
	old, err := kafka.ListCommittedOffsets(t.Context(), "gemello.device-log", "gemello.events", "gemello.shuffle", "temperature")
	if err != nil || old.Error() != nil {
		t.Fatal(err, old.Error())
	}
	noted := time.Now()

	p.awaitValue(t, "gemello_devices_registered", 3, 50)
	p.awaitValue(t, "gemello_cluster_nodes_expected", 3, 3)
	p.awaitValue(t, "gemello_cluster_nodes_live", 3, 3)
	p.awaitValue(t, "gemello_cluster_partitions_without_copy", 3, 0)
	for _, q := range dashboardQueries(t) {
		p.awaitData(t, q)
	}

	// The shortest log.retention is an hour, so the test deletes the old records as retention would:
	// when the demo's windows of 10 seconds no longer need them.
	const watermark = "min(timestamp(gemello_pipe_watermark_lag_seconds) - gemello_pipe_watermark_lag_seconds)"
	p.awaitValue(t, fmt.Sprintf("%s > bool %d", watermark, noted.Add(15*time.Second).Unix()), 1, 1)
	deleted, err := kafka.DeleteRecords(t.Context(), old.Offsets())
	if err != nil || deleted.Error() != nil {
		t.Fatal(err, deleted.Error())
	}
	for partition, d := range deleted["gemello.device-log"] {
		if d.LowWatermark == 0 {
			t.Errorf("partition %d of the device log still begins at offset 0", partition)
		}
	}
	p.awaitSilence(t, "gemello")
	p.awaitValue(t, `count(gemello_pipe_suspended{pipeline="temperature"})`, 1, 8) // each partition once
}

func connect(t *testing.T, brokers ...string) *kadm.Client {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return kadm.NewClient(client)
}

// awaitData waits until a query of the dashboard returns a number for the job "gemello".
func (p *prometheus) awaitData(t *testing.T, q panelQuery) {
	t.Helper()
	expr := strings.NewReplacer("$job", "gemello", "$__rate_interval", "1m").Replace(q.expr)
	if _, err := p.query(expr); err != nil {
		t.Fatalf("panel %q: %v", q.panel, err)
	}
	await(t, func() error {
		got, err := p.query(expr)
		if !slices.ContainsFunc(got, func(s sample) bool { return !math.IsNaN(s.number()) }) {
			return fmt.Errorf("panel %q has no data for %s: %v, %w", q.panel, expr, got, err)
		}
		return nil
	})
}

// testFailingCluster drains one of three nodes, kills the second, and then stops the log.
func testFailingCluster(t *testing.T, gemello *program) {
	log, seed := gemello.startLog(t)
	key := filepath.Join(t.TempDir(), "hub.key")
	write(t, key, strings.Repeat("k", config.HubKeyBytes))
	addresses, err := freeport.Pairs(ownHost, 3)
	if err != nil {
		t.Fatal(err)
	}
	var nodes []*node
	for _, address := range addresses {
		nodes = append(nodes, gemello.serve(t, "--log.kafka", seed, "--cluster.listen", address, "--secrets.key_file", key))
	}
	p := startPrometheus(t, map[string][]string{"gemello": metricsAddresses(nodes...)})

	gemello.run(t, nodes[0], "node", "drain")
	p.awaitValue(t, "gemello_cluster_nodes_expected", 2, 2)
	p.awaitSilence(t, "gemello")

	nodes[1].Kill()
	p.awaitAlerts(t, "gemello", "GemelloNodeMissing", "GemelloPartitionsWithoutCopy")
	p.awaitValue(t, "gemello_cluster_nodes_live", 1, 1)
	p.awaitValue(t, "gemello_cluster_nodes_expected", 1, 2)
	p.awaitValue(t, "gemello_devices_registered", 1, 0)

	// A frozen log accepts connections and never answers, which is the worst case for a scrape.
	if err := log.Freeze(); err != nil {
		t.Fatal(err)
	}
	p.awaitAlerts(t, "gemello", "GemelloLogUnavailable", "GemelloNodeNotReady")
	nodes[2].Kill()
	p.awaitAlerts(t, "gemello", "GemelloHubDown")
}

// testSingleNodes runs an idle node, and a node with a bridge, a webhook, a sink and a consumer that
// all have problems. That node also provides the data for the queries that the demo has none for.
func testSingleNodes(t *testing.T, gemello *program) {
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	defer refusing.Close()
	idle := gemello.serve(t, "--log.listen", "127.0.0.1:0", "--pipelines", countingPipeline)
	busy := gemello.serve(t, "--log.listen", "127.0.0.1:0", "--routing.private_webhooks",
		"--pipelines", `[{name: invalid, query: "SELECT COUNT(*) AS n INTO invalid FROM devices TIMESTAMP BY missing GROUP BY deviceId, TumblingWindow(second, 1)"}]`,
		"--webhooks", fmt.Sprintf(`[{name: pager, url: %q}]`, refusing.URL),
		"--sinks", fmt.Sprintf(`[{name: chat, topic: gemello.events, webhook: %q}]`, refusing.URL),
		"--routes", `[{name: all, source: DeviceMessages, endpoints: [events, "webhook:pager"]}]`,
		"--bridges", fmt.Sprintf(`[{name: plant, broker: "mqtt://%s", template: "plant/{deviceId}"}]`, refusing.Listener.Addr()))
	p := startPrometheus(t, map[string][]string{"gemello-idle": metricsAddresses(idle), "gemello": metricsAddresses(busy)})
	devices := gemello.simulate(t, busy)
	p.awaitValue(t, `sum(gemello_mqtt_messages_received_total) > bool 0`, 1, 1)
	if err := devices.Stop(patience); err != nil {
		t.Fatal(err)
	}

	const topic = "gemello.events"
	kafka := connect(t, busy.info.Kafka...)
	commit := func(offsets kadm.ListedOffsets, err error) {
		t.Helper()
		if err == nil {
			err = kafka.CommitAllOffsets(t.Context(), "archive", offsets.Offsets())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	commit(kafka.ListStartOffsets(t.Context(), topic))
	p.awaitValue(t, `sum(gemello_webhook_lag_messages{webhook="pager"}) == bool sum(gemello_mqtt_messages_received_total > 0)`, 1, 1)
	p.awaitValue(t, `gemello_consumer_lag_records{group="archive"} >= bool on (job) gemello_webhook_lag_messages`, 1, 1)
	p.awaitValue(t, `gemello_sink_lag_records{sink="chat"} >= bool on (job) gemello_webhook_lag_messages`, 1, 1)
	p.awaitValue(t, `gemello_consumer_lag_seconds{group="archive"} > bool 0`, 1, 1)
	for _, q := range dashboardQueries(t) {
		if expr, ok := strings.CutSuffix(q.expr, noData); ok {
			p.awaitData(t, panelQuery{q.panel, expr})
		}
	}
	commit(kafka.ListCommittedOffsets(t.Context(), topic))
	p.awaitValue(t, `{__name__=~"gemello_consumer_lag_.*", group="archive"}`, 2, 0)

	if err := os.Rename(busy.data, busy.data+".moved"); err != nil {
		t.Fatal(err)
	}
	p.awaitAlerts(t, "gemello", "GemelloBridgeDisconnected", "GemelloWebhookFailing", "GemelloSinkDown", "GemelloDiskUnwritable")
	p.awaitSilence(t, "gemello-idle")
}
