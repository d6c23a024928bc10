package actors_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/cluster"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/windows"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// harness is a node on an embedded log in a directory of the test.
type harness struct {
	t    *testing.T
	dir  string
	addr string // of the log
	log  *eventlog.Log
	node *actors.Node
}

func newHarness(t *testing.T) *harness {
	t.Helper()
	log, server := logtest.Start(t, logtest.Options{Remote: true})
	return &harness{t: t, dir: t.TempDir(), addr: server.Addr(), log: log}
}

func (h *harness) start() {
	h.t.Helper()
	h.startWith(func(*actors.Options) {})
}

func (h *harness) startWith(change func(*actors.Options)) {
	h.t.Helper()
	h.node = hubtest.StartActors(h.t, h.log, h.dir, change)
}

func (h *harness) stop() {
	h.t.Helper()
	hubtest.StopActors(h.t, h.node)
}

// produce appends JSON records to a topic and waits for them.
func (h *harness) produce(topic string, rows ...map[string]any) {
	h.t.Helper()
	a, err := h.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		h.t.Fatal(err)
	}
	defer a.Close()
	errs := make(chan error, len(rows))
	for _, row := range rows {
		v, err := json.Marshal(row)
		if err != nil {
			h.t.Fatal(err)
		}
		a.Append(h.t.Context(), &eventlog.Record{Topic: topic, Key: []byte(row["deviceId"].(string)), Value: v},
			func(_ *eventlog.Record, err error) { errs <- err })
	}
	for range rows {
		if err := <-errs; err != nil {
			h.t.Fatal(err)
		}
	}
}

// rows reads want committed rows of a topic.
func (h *harness) rows(topic string, want int) []map[string]any {
	h.t.Helper()
	return hubtest.Rows(h.t, h.log, h.node, topic, want)
}

func (h *harness) apply(name, query string) {
	h.t.Helper()
	h.applyLate(name, query, windows.Second)
}

// recentPast returns a time from which a test can count event times that stay behind the clock.
func recentPast() time.Time { return time.Now().UTC().Add(-5 * time.Minute).Truncate(time.Minute) }

// applyPatient applies a query whose windows of the recent past are closed by records alone.
func (h *harness) applyPatient(name, query string) {
	h.t.Helper()
	h.applyLate(name, query, windows.Hour)
}

func (h *harness) applyLate(name, query string, late windows.Tick) {
	h.t.Helper()
	err := h.node.ApplyPipelines(h.t.Context(), device.Audit{}, pipelines.Definition{
		Name: name, Query: query, Late: late, Early: pipelines.DefaultEarly,
	})
	if err != nil {
		h.t.Fatal(err)
	}
}

func TestWindowsOverTopicSurviveRestart(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	h := newHarness(t)
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 5}); err != nil {
		t.Fatal(err)
	}
	h.start()
	h.applyPatient("counts", `SELECT deviceId, COUNT(*) AS n, SUM(v) AS s, System.Timestamp() AS e
		INTO counts FROM tele TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(second, 10)`)
	base := recentPast()
	at := func(s int) string { return base.Add(time.Duration(s) * time.Second).Format(time.RFC3339Nano) }
	var first, second, last []map[string]any
	for i := range 10 {
		id := fmt.Sprintf("d%d", i%4)
		first = append(first, map[string]any{"deviceId": id, "t": at(1), "v": i})
		second = append(second, map[string]any{"deviceId": id, "t": at(2), "v": 100 + i})
		last = append(last, map[string]any{"deviceId": id, "t": at(20), "v": 0})
	}
	h.produce("tele", first...)
	h.stop()
	h.start()
	h.produce("tele", second...)
	h.produce("tele", last...)
	rows := h.rows("counts", 4)
	n, s := 0.0, 0.0
	for _, r := range rows {
		n += r["n"].(float64)
		s += r["s"].(float64)
	}
	if n != 20 || s != 45+1045 {
		t.Fatalf("%d rows with n %v and sum %v, want 20 and 1090: %v", len(rows), n, s, rows)
	}
	h.stop()
}

// joinCluster makes this node the only member of its cluster.
func joinCluster(n actors.ClusterNeeds) (actors.Cluster, error) {
	return cluster.Start(cluster.Options{
		Partitions: n.Partitions, DeviceProps: deviceactor.Props(n.Devices),
		Now: n.Now, Logger: n.Logger, Registerer: n.Registerer,
	})
}
