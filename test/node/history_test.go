package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// historyNode is a node with all features.
type historyNode struct{ *wiretest.Client }

func startHistoryNode(t *testing.T, c *config.Config, o hub.Options) historyNode {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	n := &wiretest.Client{Keys: hubtest.Keys(t), Node: wiretest.Start(t, c, func(ctx context.Context, c *config.Config, ready func(*datadir.RunInfo)) error {
		o.Config, o.Features, o.Ready = c, features.All(features.Options{}), ready
		return hub.Serve(ctx, o)
	})}
	n.Owner = n.Policy("iothubowner")
	return historyNode{n}
}

// historyConfig is for a node whose history does not depend on the free space of the test's machine.
func historyConfig(t *testing.T, kafka ...string) *config.Config {
	c := wiretest.Config(t.TempDir())
	c.Log.Kafka, c.Files.KeepFree, c.Secrets.Key = kafka, 1<<20, strings.Repeat("6b", config.HubKeyBytes)
	return c
}

func (n historyNode) status() statusapi.Status {
	n.T.Helper()
	return wiretest.AnswerOf[statusapi.Status](n.Node, "GET", "/history", "")
}

func (n historyNode) flush() statusapi.Status {
	n.T.Helper()
	return wiretest.AnswerOf[statusapi.Status](n.Node, "POST", "/history/flush", "")
}

// send sends the messages {"n":from} to {"n":to-1} of the device d.
func (n historyNode) send(from, to int) {
	n.T.Helper()
	for i := from; i < to; i++ {
		n.Message("d", fmt.Sprintf(`{"n":%d}`, i))
	}
}

// wantNumbers checks that a query of a source returns the numbers from 0 to count-1, each once.
func (n historyNode) wantNumbers(source string, count int) {
	n.T.Helper()
	answer := wiretest.AnswerOf[struct{ Rows []struct{ N int } }](n.Node, "POST", "/sql", fmt.Sprintf(`{"query":"SELECT n FROM %s ORDER BY n","from":"1h"}`, source))
	for i, row := range answer.Rows {
		if row.N != i {
			count = -1
		}
	}
	if len(answer.Rows) != count {
		n.T.Fatalf("%s has the rows %v", source, answer.Rows)
	}
}

func (n historyNode) wantRefusal(secret, method, path, body string, status int, text string) {
	n.T.Helper()
	if got, answer := n.Do(method, n.Info.Admin+"/api/v1"+path, body, "Authorization", "Bearer "+secret); got != status || !strings.Contains(answer, text) {
		n.T.Errorf("%s %s %s: %d %s, want %d with %q", method, path, body, got, answer, status, text)
	}
}

func (n historyNode) createUser(role string) string {
	return wiretest.AnswerOf[struct{ Secret string }](n.Node, "POST", "/users", fmt.Sprintf(`{"name":%q,"role":%q}`, "a-"+role, role)).Secret
}

func (n historyNode) awaitProblem(code string) {
	n.T.Helper()
	hubtest.Eventually(n.T, "the problem "+code, func() bool {
		return slices.ContainsFunc(n.status().Problems, func(p statusapi.Problem) bool { return p.Code == code }) && n.Component("history").State == api.Degraded
	})
}

func parquetFiles(t *testing.T, dir string) []string {
	files, err := filepath.Glob(filepath.Join(dir, "*", "*.parquet"))
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestANewHubKeepsAHistoryUnlessItIsTurnedOff(t *testing.T) {
	t.Parallel()
	c := historyConfig(t)
	n := startHistoryNode(t, c, hub.Options{})
	n.Device("d")
	n.send(0, 3)
	s := n.flush()
	if !s.Enabled || s.Location != filepath.Join(c.Data, "history") || s.Sources[0].Rows != 3 || s.Sources[0].Keep != "30d" || s.Bytes == 0 || len(s.Problems) > 0 {
		t.Errorf("the status is %+v", s)
	}
	n.send(3, 5)
	n.wantNumbers("devices", 5)
	n.Stop()

	c.History.Location = config.HistoryOff
	n = startHistoryNode(t, c, hub.Options{})
	n.send(5, 6)
	n.wantNumbers("devices", 6)
	n.wantRefusal(n.Secret, "POST", "/history/flush", "", http.StatusBadRequest, "history.location is off")
	n.Stop()

	c.History.Location = ""
	n = startHistoryNode(t, c, hub.Options{})
	if s := n.flush(); s.Sources[0].Rows != 6 || len(s.Sources[0].Gaps) > 0 {
		t.Errorf("the status after the restarts is %+v", s)
	}
}

func TestAHubOfAnEarlierReleaseNeedsALocation(t *testing.T) {
	t.Parallel()
	log, server := logtest.Start(t, logtest.Options{Remote: true})
	c := historyConfig(t, server.Addr())
	c.Hub, c.Log.Partitions = "hub", 4
	hubtest.PutSetting(t, log, settings.Entry{Key: settings.Hub, Value: []byte(`{"id":"07"}`)})
	n := startHistoryNode(t, c, hub.Options{Adopt: true})
	if s := n.status(); s.Enabled || !strings.Contains(s.Reason, "history.location is not set") {
		t.Errorf("the status is %+v", s)
	}
	n.Device("d")
	n.send(0, 2)
	n.wantNumbers("devices", 2)
	n.wantRefusal(n.Secret, "PUT", "/topics/t", `{"history":"1d"}`, http.StatusBadRequest, "history.location")
	n.Stop()
	if _, err := os.Stat(filepath.Join(c.Data, datadir.HistoryDir)); err == nil {
		t.Error("the hub has created the default folder")
	}

	c.History.Location = t.TempDir()
	if s := startHistoryNode(t, c, hub.Options{}).flush(); s.Sources[0].Rows != 2 {
		t.Errorf("with a location, the status is %+v", s)
	}
}

func TestAGatewayHasNoHistory(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	c := historyConfig(t)
	gateway := hub.Extension{Open: func(context.Context, *hub.Parts, *hub.Role) error { return nil }}
	n := wiretest.Start(t, c, func(ctx context.Context, c *config.Config, ready func(*datadir.RunInfo)) error {
		return hub.Serve(ctx, hub.Options{Config: c, Features: features.All(features.Options{}), Extension: gateway, Ready: ready})
	})
	if status, answer := n.Admin("GET", "/history", ""); status != http.StatusNotImplemented {
		t.Errorf("the status is %d %s", status, answer)
	}
	n.Stop()
	if _, err := os.Stat(filepath.Join(c.Data, datadir.HistoryDir)); err == nil {
		t.Error("the gateway has created the default folder")
	}
}

func TestTheHistoryWaitsForDiskSpaceWhileMessagesArrive(t *testing.T) {
	t.Parallel()
	c, free := historyConfig(t), configtest.File(t, "free", fmt.Sprint(900<<20))
	c.Files.KeepFree = 1 << 30
	n := startHistoryNode(t, c, hub.Options{FreeFile: free})
	n.Device("d")
	n.send(0, 3)
	n.wantRefusal(n.Secret, "POST", "/history/flush", "", http.StatusServiceUnavailable, "is full")
	n.awaitProblem(statusapi.DiskFull)
	n.send(3, 5)
	n.wantNumbers("devices", 5)
	_, forViewers := n.Do("GET", n.Info.Admin+"/api/v1/history", "", "Authorization", "Bearer "+n.createUser("viewer"))
	_, forAnyone := n.Do("GET", n.Info.Admin+"/healthz", "")
	for _, answer := range []string{forViewers, forAnyone} {
		if !strings.Contains(answer, "waiting for free disk space") || strings.Contains(answer, c.Data) {
			t.Errorf("the answer lacks the problem or has a path: %s", answer)
		}
	}
	if n.Metric("gemello_history_waiting") != 1 {
		t.Error("the metric does not show the problem")
	}
	if err := os.WriteFile(free, fmt.Append(nil, int64(5)<<30), 0o600); err != nil {
		t.Fatal(err)
	}
	if s := n.flush(); s.Sources[0].Rows != 5 || len(s.Problems) > 0 {
		t.Errorf("with free space, the status is %+v", s)
	}
}

func TestStatusNamesAFileThatAQueryCouldNotRead(t *testing.T) {
	t.Parallel()
	c := historyConfig(t)
	n := startHistoryNode(t, c, hub.Options{})
	n.Device("d")
	n.send(0, 1)
	n.flush()
	file := parquetFiles(t, filepath.Join(c.Data, "history", "devices"))[0]
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	if status, answer := n.Admin("POST", "/sql", `{"query":"SELECT n FROM devices","from":"1h"}`); status == http.StatusOK || !strings.Contains(answer, filepath.Base(file)) {
		t.Errorf("the query got %d %s", status, answer)
	}
	if s := n.status(); len(s.Problems) != 1 || s.Problems[0].Code != statusapi.DamagedFile || s.Problems[0].Detail != file {
		t.Errorf("the status is %+v", s)
	}
}

func TestTheHistoryDoesNotBringBackARemovedDataDirectory(t *testing.T) {
	t.Parallel()
	address := logtest.Serve(t, logtest.Options{}).Addr()
	c := historyConfig(t, address)
	n := startHistoryNode(t, c, hub.Options{})
	n.Device("d")
	n.send(0, 1)
	n.flush()
	// Without its format file, the directory counts as removed, while the node can still stop cleanly.
	if err := os.Remove(filepath.Join(c.Data, datadir.FormatFile)); err != nil {
		t.Fatal(err)
	}
	n.send(1, 2)
	n.wantRefusal(n.Secret, "POST", "/history/flush", "", http.StatusServiceUnavailable, "cannot find the data directory")
}

// keepResults copies the messages of devices to the topic results, which has a history.
func (n historyNode) keepResults() {
	n.T.Helper()
	n.Must("PUT", "/topics/results", `{"history":"365d"}`)
	n.Must("PUT", "/pipelines/copy", `{"query":"SELECT n INTO results FROM devices"}`)
	n.awaitPipeline()
}

func (n historyNode) awaitPipeline() {
	n.T.Helper()
	hubtest.Eventually(n.T, "the pipeline", func() bool {
		return wiretest.AnswerOf[pipelineapi.Pipeline](n.Node, "GET", "/pipelines/copy", "").State == "running"
	})
}

func (n historyNode) awaitResults(count int64) {
	n.T.Helper()
	hubtest.Eventually(n.T, "the results in the history", func() bool {
		s := n.flush()
		return len(s.Sources) == 2 && s.Sources[1].Rows == count
	})
}

func TestTheHistoryOfATopicEndsWithTheTopic(t *testing.T) {
	t.Parallel()
	c := historyConfig(t)
	n := startHistoryNode(t, c, hub.Options{})
	n.Device("d")
	n.keepResults()
	n.send(0, 3)
	n.awaitResults(3)
	n.wantNumbers("results", 3)
	for _, path := range []string{"/topics", "/topics/results"} {
		if answer := n.Must("GET", path, ""); !strings.Contains(answer, `"history":"365d"`) {
			t.Errorf("%s: %s", path, answer)
		}
	}

	const bad, year = http.StatusBadRequest, `{"history":"365d"}`
	n.wantRefusal(n.Secret, "PATCH", "/topics/results", `{"history":"365"}`, bad, "invalid history")
	n.wantRefusal(n.Secret, "PATCH", "/topics/gemello.device-log", year, bad, "history.keep")
	n.wantRefusal(n.Secret, "PATCH", "/topics/gemello.settings", year, http.StatusNotFound, "internal")
	n.wantRefusal(n.Secret, "PUT", "/topics/table", `{"history":"365d","compacted":true}`, bad, "newest record")
	n.wantRefusal(n.createUser("operator"), "PUT", "/topics/other", year, http.StatusForbidden, "only an admin")

	n.Must("DELETE", "/pipelines/copy", "")
	n.wantRefusal(n.Secret, "DELETE", "/topics/results", "", http.StatusConflict, "has a history")
	n.Must("DELETE", "/topics/results?force=true", "")
	n.Must("PUT", "/topics/results", year)
	n.wantNumbers("results", 0)
	n.awaitResults(0)
	hubtest.Eventually(t, "the deletion of the old files", func() bool {
		return len(parquetFiles(t, filepath.Join(c.Data, "history", "topics", "results"))) == 0
	})
	if answer := n.Must("PATCH", "/topics/results", `{"history":"off"}`); strings.Contains(answer, `"history":`) || len(n.status().Sources) != 1 {
		t.Errorf("the topic still has a history: %s", answer)
	}
}

func TestARestoredHubContinuesItsHistoryWithOtherPartitions(t *testing.T) {
	t.Parallel()
	old := historyConfig(t)
	n := startHistoryNode(t, old, hub.Options{})
	n.Device("d")
	n.keepResults()
	n.send(0, 3)
	n.awaitResults(3)
	saved := []byte(n.Must("GET", "/backup", ""))
	n.send(3, 4) // only the last copy of the stopping node has this message
	hubtest.Eventually(t, "the last result", func() bool { return len(n.Records("results")) == 4 })
	n.Stop()

	log, server := logtest.Start(t, logtest.Options{Remote: true})
	restore(t, saved, log, 3)
	c := historyConfig(t, server.Addr())
	c.Log.Partitions = 3
	wiretest.PresetCertificates(t, c)
	if err := os.CopyFS(filepath.Join(c.Data, "history"), os.DirFS(filepath.Join(old.Data, "history"))); err != nil {
		t.Fatal(err)
	}
	n = startHistoryNode(t, c, hub.Options{Adopt: true})
	n.awaitPipeline()
	n.send(4, 6)
	n.awaitResults(6)
	n.wantNumbers("devices", 6)
	n.wantNumbers("results", 6)
	if s := n.status(); len(s.Sources[0].Gaps) > 0 || s.Sources[0].Rows != 6 {
		t.Errorf("the status is %+v", s)
	}
}

func restore(t *testing.T, saved []byte, log *eventlog.Log, partitions int32) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	open := func() (*backupfile.Reader, error) { return backupfile.NewReader(bytes.NewReader(saved)) }
	verified, err := open()
	for err == nil {
		_, err = verified.Next()
	}
	if !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	plan, err := backup.PlanRestore(t.Context(), backup.RestorePlanOptions{
		Verified: verified, Open: open, Partitions: partitions, Now: time.Now(), OwnedTopics: hub.OwnedTopics(features.All(features.Options{}), verified.Header.Hub),
	})
	must(err)
	in, err := open()
	must(err)
	must(backup.Restore(t.Context(), in, backup.RestoreOptions{Log: log, Plan: plan, Now: time.Now()}))
}

func TestAClusterRecordsOnOneNodeAndAnswersOnAll(t *testing.T) {
	t.Parallel()
	address := logtest.Serve(t, logtest.Options{}).Addr()
	shared := t.TempDir()
	start := func(name, location string) historyNode {
		c := historyConfig(t, address)
		c.Node.Name, c.Cluster.Listen, c.History.Location = name, "127.0.0.1:0", location
		return startHistoryNode(t, c, hub.Options{})
	}
	a := start("a", "")
	if s := a.status(); s.Enabled {
		t.Errorf("without a location, the status is %+v", s)
	}
	a.Device("d")
	a.send(0, 2)
	a.Stop()

	a = start("a", shared)
	b := start("b", t.TempDir())
	a.awaitProblem(statusapi.NotShared)
	b.awaitProblem(statusapi.NotShared)
	a.send(2, 4)
	b.wantNumbers("devices", 4)
	b.Stop()

	b = start("b", shared)
	nodes := map[string]historyNode{"a": a, "b": b}
	var recording string
	for i, n := range []historyNode{a, b} { // one of them has to ask the other
		n.send(4+i, 5+i)
		hubtest.Eventually(t, "the same status on both nodes", func() bool {
			s := n.flush()
			first, second := a.status(), b.status()
			second.Sources[0].To, recording = first.Sources[0].To, s.Node // without a lag, the end is the current time
			return s.Sources[0].Rows == int64(5+i) && len(s.Problems) == 0 && s.Node != "" && reflect.DeepEqual(first, second)
		})
	}
	a.send(6, 8)
	nodes[recording].Stop()
	delete(nodes, recording)
	for name, n := range nodes {
		n.send(8, 9)
		if s := n.flush(); s.Node != name || s.Sources[0].Rows != 9 {
			t.Errorf("after the takeover, the status is %+v", s)
		}
		n.wantNumbers("devices", 9)
	}
}
