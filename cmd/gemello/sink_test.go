package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/freeport"
)

// numberedTopic is a topic whose rows are numbered from 0, and are spread over its partitions.
type numberedTopic struct {
	name       string
	partitions int
	seeds      []string
	produce    func(...*kgo.Record) error
	next       int
}

func newNumberedTopic(t *testing.T, seeds []string, name string, partitions int) *numberedTopic {
	t.Helper()
	nt := openNumberedTopic(t, seeds, name, partitions)
	if _, err := kadm.NewClient(kafkaClient(t, seeds)).CreateTopic(t.Context(), int32(partitions), 1, nil, name); err != nil {
		t.Fatal(err)
	}
	return nt
}

func openNumberedTopic(t *testing.T, seeds []string, name string, partitions int) *numberedTopic {
	t.Helper()
	client := kafkaClient(t, seeds)
	produce := func(records ...*kgo.Record) error { return client.ProduceSync(t.Context(), records...).FirstErr() }
	return &numberedTopic{name: name, partitions: partitions, seeds: seeds, produce: produce}
}

func kafkaClient(t *testing.T, seeds []string) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// deleteBefore deletes the first rows of partition 0, as retention would.
func (nt *numberedTopic) deleteBefore(t *testing.T, offset int64) {
	t.Helper()
	var passed kadm.Offsets
	passed.AddOffset(nt.name, 0, offset, -1)
	if deleted, err := kadm.NewClient(kafkaClient(t, nt.seeds)).DeleteRecords(t.Context(), passed); err != nil || deleted.Error() != nil {
		t.Fatal(err, deleted.Error())
	}
}

// write appends rows whose timestamps are age in the past.
func (nt *numberedTopic) write(t *testing.T, count int, age time.Duration) {
	t.Helper()
	var records []*kgo.Record
	for range count {
		records = append(records, &kgo.Record{
			Topic: nt.name, Partition: int32(nt.next % nt.partitions), Value: fmt.Appendf(nil, `{"row":%d}`, nt.next), Timestamp: time.Now().Add(-age),
		})
		nt.next++
	}
	if err := nt.produce(records...); err != nil {
		t.Fatal(err)
	}
}

func rowNumbers(text string) (numbers []int) {
	for _, m := range regexp.MustCompile(`"row":(\d+)`).FindAllStringSubmatch(text, -1) {
		n, _ := strconv.Atoi(m[1])
		numbers = append(numbers, n)
	}
	slices.Sort(numbers)
	return numbers
}

// awaitRows waits until read has as many rows as [from, to), and checks that it has each row once.
func awaitRows(t *testing.T, read func() string, from, to int) {
	t.Helper()
	hubtest.Eventually(t, fmt.Sprintf("the rows from %d to %d", from, to), func() bool { return len(rowNumbers(read())) >= to-from })
	got := rowNumbers(read())
	if len(got) != to-from || len(slices.Compact(slices.Clone(got))) != len(got) || got[0] != from || got[len(got)-1] != to-1 {
		t.Fatalf("got the rows %v, want each from %d to %d once", got, from, to-1)
	}
}

// folderText returns a function that reads all JSON lines files of a sink's folder.
func folderText(folder ...string) func() string {
	return func() (text string) {
		files, _ := filepath.Glob(filepath.Join(append(folder, "date=*", "*.jsonl")...))
		for _, file := range files {
			b, _ := os.ReadFile(file)
			text += string(b)
		}
		return text
	}
}

func toFolder(name, topic, folder string, more ...string) []string {
	return append([]string{"sink", "apply", name, "--topic", topic, "--files", folder, "--format", "jsonl", "--every", "1s"}, more...)
}

// awaitSink waits until the status of a sink meets a condition.
func (n *testNode) awaitSink(t *testing.T, name, what string, holds func(sinkapi.Status) bool) (s sinkapi.Status) {
	t.Helper()
	defer func() {
		if t.Failed() {
			t.Logf("last status: %+v", s)
		}
	}()
	poll(t, "sink "+name+": "+what, func() bool {
		s = sinkapi.Status{}
		if err := json.Unmarshal([]byte(n.must(t, "sink", "show", name, "--json")), &s); err != nil {
			t.Fatal(err)
		}
		return holds(s)
	})
	return s
}

func hasLag(state string, lag int64) func(sinkapi.Status) bool {
	return func(s sinkapi.Status) bool { return s.State == state && s.Lag != nil && *s.Lag == lag }
}

// prints runs a command, and checks its exit code and that its output has a text.
func (n *testNode) prints(t *testing.T, wantCode int, want string, args ...string) {
	t.Helper()
	if code, stdout, stderr := n.run(t, "", args...); code != wantCode || !strings.Contains(stdout+stderr, want) {
		t.Fatalf("%v: code %d, %s%s\nwant code %d and %q", args, code, stdout, stderr, wantCode, want)
	}
}

func (n *testNode) awaitStatus(t *testing.T, pattern string) {
	t.Helper()
	poll(t, pattern+" in the status", func() bool { return regexp.MustCompile(pattern).MatchString(n.must(t, "status")) })
}

func TestSinksOnOneNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	n := startTestNode(t, filepath.Join(t.TempDir(), "data"), "--routing.private_webhooks", "--files.keep_free", "1MiB")
	t.Run("shared", func(t *testing.T) {
		for name, test := range map[string]func(*testing.T, *testNode){
			"changes": testSinkChanges, "bad input": testBadSinks, "secrets": testSinkSecrets, "retention": testSinkRetention,
			"export": testExport, "retry": testSinkRetry,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t, n)
			})
		}
	})
	if t.Failed() {
		return
	}

	// A restored hub has the topics, the sinks and their losses. The start offsets of the old topic do not apply.
	n = n.restored(t)
	n.awaitSink(t, "slow", "the loss", func(s sinkapi.Status) bool { return s.Lost == 4 && s.State == sinkapi.Running })
	n.must(t, "sink", "resume", "slow")
	n.awaitSink(t, "slow", "no loss", func(s sinkapi.Status) bool { return s.Lost == 0 && s.Warning == "" })
	openNumberedTopic(t, n.info.Kafka, "readings", 3).write(t, 30, 0)
	awaitRows(t, folderText(n.data, "archive", "recent"), 0, 30)
}

func testSinkChanges(t *testing.T, n *testNode) {
	topic := newNumberedTopic(t, n.info.Kafka, "readings", 3)
	folder := func(name string) func() string { return folderText(n.data, "archive", name) }
	topic.write(t, 6, 2*time.Hour)
	topic.write(t, 6, 0)
	n.prints(t, exitDone, "created all: delivers topic readings to first (files)", toFolder("all", "readings", "first")...)
	n.must(t, toFolder("recent", "readings", "recent", "--from", "1h")...)
	n.must(t, toFolder("new", "readings", "new", "--from", "now")...)
	n.prints(t, exitDone, "unchanged all", toFolder("all", "readings", "first")...)
	awaitRows(t, folder("first"), 0, 12)
	n.awaitSink(t, "all", "all delivered", hasLag(sinkapi.Running, 0))

	n.must(t, "sink", "pause", "all")
	n.prints(t, exitDone, "the destination was first", toFolder("all", "readings", "second")...)
	topic.write(t, 6, 0)
	n.awaitSink(t, "all", "the lag while paused", hasLag(sinkapi.Paused, 6))
	n.must(t, "sink", "resume", "all")
	awaitRows(t, folder("second"), 12, 18)
	awaitRows(t, folder("recent"), 6, 18)
	awaitRows(t, folder("new"), 12, 18)
	n.awaitSink(t, "all", "the count of both versions", func(s sinkapi.Status) bool { return s.Delivered == 18 })

	n.prints(t, exitFailed, "add --restart", toFolder("new", "readings", "again", "--from", "start")...)
	n.prints(t, exitDone, "begins again at start", toFolder("new", "readings", "again", "--from", "start", "--restart")...)
	awaitRows(t, folder("again"), 0, 18)

	n.must(t, "sink", "delete", "all")
	n.prints(t, exitFailed, `sink "all" does not exist`, "sink", "show", "all")
	hubtest.Eventually(t, "the changes in the audit trail", func() bool { return strings.Count(n.must(t, "audit"), "sink/all") == 5 })
}

// refusingAddress returns an address that refuses connections until the test ends. It is the client's
// end of a connection, because another test could take the port of a listener that was closed.
func refusingAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn.LocalAddr().String()
}

func testBadSinks(t *testing.T, n *testNode) {
	closed := refusingAddress(t)
	n.must(t, "pipeline", "apply", "revised", "--on_late", "accept", "--query",
		"SELECT deviceId, System.Timestamp() AS time, COUNT(*) AS n INTO revised FROM devices GROUP BY deviceId, TumblingWindow(second, 10) GRACE Duration(minute, 1)")
	database := "postgres://nobody@" + closed + "/none"
	for _, c := range []struct {
		code       int
		args, want string
	}{
		{exitUsage, "--files f", "--topic is required"},
		{exitUsage, "--topic t --files f --table t", "--table: this option belongs to postgres sinks"},
		{exitUsage, "--topic t --postgres postgres://u:password@127.0.0.1:1/d", "--postgres contains a secret"},
		{exitFailed, "--topic gemello.events", "one of the options postgres, files, webhook, email, action, mqtt and kafka"},
		{exitFailed, "--topic events --files f", "did you mean gemello.events?"},
		{exitFailed, "--topic gemello.device-log --files f", "internal state"},
		{exitFailed, "--topic gemello.settings --files f", "internal state"},
		{exitFailed, "--topic gemello.events --action twin", "an action cannot read topic"},
		{exitFailed, "--topic gemello.events --mqtt results", "an MQTT sink cannot read topic"},
		{exitFailed, "--topic later --mqtt results", "set mqtt.broker: true"},
		{exitUsage, "--topic later --mqtt {{deviceId}}/set", "first level"},
		{exitFailed, "--topic later --mqtt results/#", "contains + or #"},
		{exitUsage, "--topic later --mqtt results --qos 3", "0, 1 or 2"},
		{exitFailed, "--topic gemello.events --files ../outside", "archive.dir"},
		{exitFailed, "--topic gemello.events --files f --from 2999-01-01", "in the future"},
		{exitFailed, "--topic gemello.events --webhook http://" + closed, "was not saved"},
		{exitFailed, "--topic gemello.events --postgres " + database, "was not saved"},
		{exitFailed, "--topic revised --postgres " + database, "add --key deviceId,time"},
	} {
		n.prints(t, c.code, c.want, append([]string{"sink", "apply", "bad"}, strings.Fields(c.args)...)...)
	}
	n.prints(t, exitFailed, "does not exist", "sink", "show", "bad")
	n.prints(t, exitDone, "every version of the row", toFolder("versions", "revised", "versions")...)
}

func testSinkSecrets(t *testing.T, n *testNode) {
	var mu sync.Mutex
	accepted, bodies := "Bearer first-SECRET", ""
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		if r.Header.Get("Authorization") != accepted || r.URL.Path != "/path-SECRET" {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		bodies += string(body)
	}))
	defer receiver.Close()
	posted := func() string {
		mu.Lock()
		defer mu.Unlock()
		return bodies
	}
	topic := newNumberedTopic(t, n.info.Kafka, "alarms", 1)
	topic.write(t, 3, 0)
	apply := []string{"sink", "apply", "pager", "--topic", "alarms", "--authorization", "-"}
	_, stdout, stderr := n.run(t, accepted, append(apply, "--webhook", "@"+configtest.File(t, "url", receiver.URL+"/path-SECRET\n"))...)
	if !strings.Contains(stdout, "whsec_") {
		t.Fatalf("apply printed no signing secret: %s%s", stdout, stderr)
	}
	awaitRows(t, posted, 0, 3)

	mu.Lock()
	accepted = "Bearer second-SECRET"
	mu.Unlock()
	topic.write(t, 3, 0)
	n.awaitSink(t, "pager", "the failure", hasLag(sinkapi.Retrying, 3))
	n.awaitStatus(t, `sink pager is degraded: .*503`)
	shown := n.must(t, "sink", "list") + n.must(t, "sink", "list", "--json") + n.must(t, "sink", "show", "pager") + n.must(t, "status", "--json") + n.must(t, "audit")
	code, stdout, stderr := n.run(t, "Bearer second-SECRET", apply...)
	if shown += stdout + stderr; code != exitDone || strings.Contains(shown, "SECRET") || strings.Contains(shown, "whsec_") {
		t.Fatalf("code %d, or a secret is shown:\n%s", code, shown)
	}
	awaitRows(t, posted, 0, 6)
	n.must(t, "sink", "delete", "pager")
}

func testSinkRetention(t *testing.T, n *testNode) {
	topic := newNumberedTopic(t, n.info.Kafka, "brief", 1)
	n.must(t, toFolder("slow", "brief", "slow")...)
	n.awaitSink(t, "slow", "the start", hasLag(sinkapi.Running, 0))
	n.must(t, "sink", "pause", "slow")
	// A new version of the sink begins paused, so no write can be in flight.
	n.must(t, toFolder("slow", "brief", "slow", "--file-size", "1MiB")...)
	n.awaitSink(t, "slow", "the pause", hasLag(sinkapi.Paused, 0))
	topic.write(t, 4, 5*24*time.Hour)
	topic.write(t, 2, 0)
	n.awaitStatus(t, `sink slow is degraded: the oldest undelivered record is 5d.* after about 7d`)

	topic.deleteBefore(t, 4)
	n.awaitStatus(t, `sink slow is degraded: retention deleted up to 4 records`)
	n.must(t, "sink", "resume", "slow")
	awaitRows(t, folderText(n.data, "archive", "slow"), 4, 6)
	n.awaitSink(t, "slow", "the loss after the pause", func(s sinkapi.Status) bool { return s.Lost == 4 })
}

func TestAConfiguredSinkNeitherBlocksTheStartNorRepeatsRows(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	archive, data := t.TempDir(), filepath.Join(t.TempDir(), "data")
	closed := refusingAddress(t)
	file := configtest.File(t, "hub.yaml", fmt.Sprintf(`
archive: {dir: %q}
files: {keep_free: 1MiB}
sinks:
  - {name: archive, topic: later, files: history, format: jsonl, every: 1s}
  - {name: down, topic: later, postgres_file: %q}
`, archive, configtest.File(t, "url", "postgres://u:SECRET@"+closed+"/d")))
	n := startTestNode(t, data, "--config", file)
	n.awaitSink(t, "archive", "no topic", func(s sinkapi.Status) bool { return s.State == sinkapi.Waiting })
	newNumberedTopic(t, n.info.Kafka, "later", 2).write(t, 4, 0)
	awaitRows(t, folderText(archive, "history"), 0, 4)
	n.awaitSink(t, "down", "the failure", hasLag(sinkapi.Retrying, 4))
	n.must(t, "sink", "pause", "down")
	n.stop()

	n = startTestNode(t, data, "--config", file)
	n.awaitSink(t, "down", "the pause", hasLag(sinkapi.Paused, 4))
	n.awaitSink(t, "archive", "the position", hasLag(sinkapi.Running, 0))
	awaitRows(t, folderText(archive, "history"), 0, 4)
}

func TestASinksWorkerMovesWhenItsNodeDies(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	dir := t.TempDir()
	key := configtest.File(t, "hub.key", strings.Repeat("k", 32))
	_, seed := startLogProgram(t, dir)
	var nodes []*program
	for _, name := range []string{"a", "b", "c"} {
		address, err := freeport.Loopback()
		if err != nil {
			t.Fatal(err)
		}
		p := shell{}.startProgram(t, filepath.Join(dir, name), "serve", "--kafka", seed, "--secrets.key_file", key, "--log.partitions", "3", "--cluster.listen", address,
			"--archive.dir", filepath.Join(dir, "archive"), "--files.keep_free", "1MiB",
			"--listeners.mqtts=", "--listeners.amqps=", "--listeners.https=", "--listeners.mqtt", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0")
		awaitNode(t, p.data)
		nodes = append(nodes, p)
	}
	nodes[0].says(t, `^available(?s:.*)nodes: 3; run`, "status")
	topic := newNumberedTopic(t, []string{seed}, "readings", 5) // more partitions than the device log
	topic.write(t, 20, 0)
	nodes[2].must(t, toFolder("archive", "readings", "history")...)
	history := folderText(dir, "archive", "history")
	awaitRows(t, history, 0, 20)
	for _, n := range nodes {
		n.awaitSink(t, "archive", "all partitions on every node", hasLag(sinkapi.Running, 0))
	}

	owner := -1
	hubtest.Eventually(t, "the owner of partition 0", func() bool {
		owner = slices.IndexFunc(nodes, func(n *program) bool {
			var s api.Status
			return json.Unmarshal([]byte(n.must(t, "status", "--json")), &s) == nil &&
				slices.ContainsFunc(s.Cores, func(c api.CoreStatus) bool { return c.Core == "gemello.d.0" && c.State == "running" })
		})
		return owner >= 0
	})
	topic.write(t, 20, 0)
	nodes[owner].kill()
	topic.write(t, 20, 0)
	awaitRows(t, history, 0, 60)
	nodes[(owner+1)%3].awaitSink(t, "archive", "all partitions after the failover", hasLag(sinkapi.Running, 0))
	awaitRows(t, history, 0, 60)
}
