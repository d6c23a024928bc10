package topiccmd_test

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

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/freeport"
)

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

func hasLag(state string, lag int64) func(sinkapi.Status) bool {
	return func(s sinkapi.Status) bool { return s.State == state && s.Lag != nil && *s.Lag == lag }
}

func TestSinksOnOneNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--routing.private_webhooks", "--files.keep_free", "1MiB")
	t.Run("shared", func(t *testing.T) {
		for name, test := range map[string]func(*testing.T, *cmdtest.Node){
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
	n = n.Restored(t)
	n.AwaitSink(t, "slow", "the loss", func(s sinkapi.Status) bool { return s.Lost == 4 && s.State == sinkapi.Running })
	n.Must(t, "sink", "resume", "slow")
	n.AwaitSink(t, "slow", "no loss", func(s sinkapi.Status) bool { return s.Lost == 0 && s.Warning == "" })
	cmdtest.OpenNumberedTopic(t, n.Info.Kafka, "readings", 3).Write(t, 30, 0)
	awaitRows(t, folderText(n.Data, "archive", "recent"), 0, 30)
}

func testSinkChanges(t *testing.T, n *cmdtest.Node) {
	topic := cmdtest.NewNumberedTopic(t, n.Info.Kafka, "readings", 3)
	folder := func(name string) func() string { return folderText(n.Data, "archive", name) }
	topic.Write(t, 6, 2*time.Hour)
	topic.Write(t, 6, 0)
	n.Prints(t, cli.ExitDone, "created all: delivers topic readings to first (files)", toFolder("all", "readings", "first")...)
	n.Must(t, toFolder("recent", "readings", "recent", "--from", "1h")...)
	n.Must(t, toFolder("new", "readings", "new", "--from", "now")...)
	n.Prints(t, cli.ExitDone, "unchanged all", toFolder("all", "readings", "first")...)
	awaitRows(t, folder("first"), 0, 12)
	n.AwaitSink(t, "all", "all delivered", hasLag(sinkapi.Running, 0))

	n.Must(t, "sink", "pause", "all")
	n.Prints(t, cli.ExitDone, "the destination was first", toFolder("all", "readings", "second")...)
	topic.Write(t, 6, 0)
	n.AwaitSink(t, "all", "the lag while paused", hasLag(sinkapi.Paused, 6))
	n.Must(t, "sink", "resume", "all")
	awaitRows(t, folder("second"), 12, 18)
	awaitRows(t, folder("recent"), 6, 18)
	awaitRows(t, folder("new"), 12, 18)
	n.AwaitSink(t, "all", "the count of both versions", func(s sinkapi.Status) bool { return s.Delivered == 18 })

	n.Prints(t, cli.ExitFailed, "add --restart", toFolder("new", "readings", "again", "--from", "start")...)
	n.Prints(t, cli.ExitDone, "begins again at start", toFolder("new", "readings", "again", "--from", "start", "--restart")...)
	awaitRows(t, folder("again"), 0, 18)

	n.Must(t, "sink", "delete", "all")
	n.Prints(t, cli.ExitFailed, `sink "all" does not exist`, "sink", "show", "all")
	hubtest.Eventually(t, "the changes in the audit trail", func() bool { return strings.Count(n.Must(t, "audit"), "sink/all") == 5 })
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

func testBadSinks(t *testing.T, n *cmdtest.Node) {
	closed := refusingAddress(t)
	n.Must(t, "pipeline", "apply", "revised", "--on_late", "accept", "--query",
		"SELECT deviceId, System.Timestamp() AS time, COUNT(*) AS n INTO revised FROM devices GROUP BY deviceId, TumblingWindow(second, 10) GRACE Duration(minute, 1)")
	database := "postgres://nobody@" + closed + "/none"
	for _, c := range []struct {
		code       int
		args, want string
	}{
		{cli.ExitUsage, "--files f", "--topic is required"},
		{cli.ExitUsage, "--topic t --files f --table t", "--table: this option belongs to postgres sinks"},
		{cli.ExitUsage, "--topic t --postgres postgres://u:password@127.0.0.1:1/d", "--postgres contains a secret"},
		{cli.ExitFailed, "--topic gemello.events", "one of the options postgres, files, webhook, email, action, mqtt and kafka"},
		{cli.ExitFailed, "--topic events --files f", "did you mean gemello.events?"},
		{cli.ExitFailed, "--topic gemello.device-log --files f", "internal state"},
		{cli.ExitFailed, "--topic gemello.settings --files f", "internal state"},
		{cli.ExitFailed, "--topic gemello.events --action twin", "an action cannot read topic"},
		{cli.ExitFailed, "--topic gemello.events --mqtt results", "an MQTT sink cannot read topic"},
		{cli.ExitFailed, "--topic later --mqtt results", "set mqtt.broker: true"},
		{cli.ExitUsage, "--topic later --mqtt {{deviceId}}/set", "first level"},
		{cli.ExitFailed, "--topic later --mqtt results/#", "contains + or #"},
		{cli.ExitUsage, "--topic later --mqtt results --qos 3", "0, 1 or 2"},
		{cli.ExitFailed, "--topic gemello.events --files ../outside", "archive.dir"},
		{cli.ExitFailed, "--topic gemello.events --files f --from 2999-01-01", "in the future"},
		{cli.ExitFailed, "--topic gemello.events --webhook http://" + closed, "was not saved"},
		{cli.ExitFailed, "--topic gemello.events --postgres " + database, "was not saved"},
		{cli.ExitFailed, "--topic revised --postgres " + database, "add --key deviceId,time"},
	} {
		n.Prints(t, c.code, c.want, append([]string{"sink", "apply", "bad"}, strings.Fields(c.args)...)...)
	}
	n.Prints(t, cli.ExitFailed, "does not exist", "sink", "show", "bad")

	n.Must(t, "topic", "create", "copy")
	n.Prints(t, cli.ExitDone, "create a sink with --upsert", "sink", "apply", "copy", "--topic", "revised", "--kafka", "local", "--kafka-topic", "copy")
	n.Must(t, toFolder("versions", "revised", "versions")...)
	n.Prints(t, cli.ExitDone, "\nversions ", "sink", "show", "versions")
}

func testSinkSecrets(t *testing.T, n *cmdtest.Node) {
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
	topic := cmdtest.NewNumberedTopic(t, n.Info.Kafka, "alarms", 1)
	topic.Write(t, 3, 0)
	apply := []string{"sink", "apply", "pager", "--topic", "alarms", "--authorization", "-"}
	_, stdout, stderr := n.Run(t, accepted, append(apply, "--webhook", "@"+configtest.File(t, "url", receiver.URL+"/path-SECRET\n"))...)
	if !strings.Contains(stdout, "whsec_") {
		t.Fatalf("apply printed no signing secret: %s%s", stdout, stderr)
	}
	awaitRows(t, posted, 0, 3)

	mu.Lock()
	accepted = "Bearer second-SECRET"
	mu.Unlock()
	topic.Write(t, 3, 0)
	n.AwaitSink(t, "pager", "the failure", hasLag(sinkapi.Retrying, 3))
	n.AwaitStatus(t, `sink pager: .*503`)
	shown := n.Must(t, "sink", "list") + n.Must(t, "sink", "list", "--json") + n.Must(t, "sink", "show", "pager") + n.Must(t, "status", "--json") + n.Must(t, "audit")
	code, stdout, stderr := n.Run(t, "Bearer second-SECRET", apply...)
	if shown += stdout + stderr; code != cli.ExitDone || strings.Contains(shown, "SECRET") || strings.Contains(shown, "whsec_") {
		t.Fatalf("code %d, or a secret is shown:\n%s", code, shown)
	}
	awaitRows(t, posted, 0, 6)
	n.Must(t, "sink", "delete", "pager")
}

func testSinkRetention(t *testing.T, n *cmdtest.Node) {
	topic := cmdtest.NewNumberedTopic(t, n.Info.Kafka, "brief", 1)
	n.Must(t, toFolder("slow", "brief", "slow")...)
	n.AwaitSink(t, "slow", "the start", hasLag(sinkapi.Running, 0))
	n.Must(t, "sink", "pause", "slow")
	// A new version of the sink begins paused, so no write can be in flight.
	n.Must(t, toFolder("slow", "brief", "slow", "--file-size", "1MiB")...)
	n.AwaitSink(t, "slow", "the pause", hasLag(sinkapi.Paused, 0))
	topic.Write(t, 4, 5*24*time.Hour)
	topic.Write(t, 2, 0)
	n.AwaitStatus(t, `^degraded(?s:.*)sink slow: The oldest undelivered record is 5d.* after about 7d`)

	topic.DeleteBefore(t, 4)
	n.AwaitStatus(t, `^degraded(?s:.*)sink slow: Retention deleted up to 4 records`)
	n.Must(t, "sink", "resume", "slow")
	awaitRows(t, folderText(n.Data, "archive", "slow"), 4, 6)
	n.AwaitSink(t, "slow", "the loss after the pause", func(s sinkapi.Status) bool { return s.Lost == 4 })
}

func TestAConfiguredSinkNeitherBlocksTheStartNorRepeatsRows(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	archive, data := t.TempDir(), filepath.Join(t.TempDir(), "data")
	closed := refusingAddress(t)
	file := configtest.File(t, "hub.yaml", fmt.Sprintf(`
archive: {dir: %q}
files: {keep_free: 1MiB}
sinks:
  - {name: archive, topic: later, files: history, format: jsonl, every: 1s}
  - {name: down, topic: later, postgres_file: %q}
`, archive, configtest.File(t, "url", "postgres://u:SECRET@"+closed+"/d")))
	n := cmdtest.StartNode(t, data, "--config", file)
	n.AwaitSink(t, "archive", "no topic", func(s sinkapi.Status) bool { return s.State == sinkapi.Waiting })
	cmdtest.NewNumberedTopic(t, n.Info.Kafka, "later", 2).Write(t, 4, 0)
	awaitRows(t, folderText(archive, "history"), 0, 4)
	n.AwaitSink(t, "down", "the failure", hasLag(sinkapi.Retrying, 4))
	n.Must(t, "sink", "pause", "down")
	n.Stop()

	n = cmdtest.StartNode(t, data, "--config", file)
	n.AwaitSink(t, "down", "the pause", hasLag(sinkapi.Paused, 4))
	n.AwaitSink(t, "archive", "the position", hasLag(sinkapi.Running, 0))
	awaitRows(t, folderText(archive, "history"), 0, 4)
}

func TestASinksWorkerMovesWhenItsNodeDies(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	dir := t.TempDir()
	key := configtest.File(t, "hub.key", strings.Repeat("k", 32))
	_, seed := cmdtest.StartLogProgram(t, dir)
	var nodes []*cmdtest.Program
	for _, name := range []string{"a", "b", "c"} {
		address, err := freeport.Loopback()
		if err != nil {
			t.Fatal(err)
		}
		p := cmdtest.Shell{}.StartProgram(t, filepath.Join(dir, name), "serve", "--kafka", seed, "--secrets.key_file", key, "--log.partitions", "3", "--cluster.listen", address,
			"--archive.dir", filepath.Join(dir, "archive"), "--files.keep_free", "1MiB",
			"--listeners.mqtts=", "--listeners.amqps=", "--listeners.https=", "--listeners.mqtt", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0")
		cmdtest.AwaitNode(t, p.Data)
		nodes = append(nodes, p)
	}
	nodes[0].Says(t, `^available(?s:.*)nodes: 3; run`, "status")
	topic := cmdtest.NewNumberedTopic(t, []string{seed}, "readings", 5) // more partitions than the device log
	topic.Write(t, 20, 0)
	nodes[2].Must(t, toFolder("archive", "readings", "history")...)
	history := folderText(dir, "archive", "history")
	awaitRows(t, history, 0, 20)
	for _, n := range nodes {
		n.AwaitSink(t, "archive", "all partitions on every node", hasLag(sinkapi.Running, 0))
	}

	owner := -1
	hubtest.Eventually(t, "the owner of partition 0", func() bool {
		owner = slices.IndexFunc(nodes, func(n *cmdtest.Program) bool {
			var s api.Status
			return json.Unmarshal([]byte(n.Must(t, "status", "--json")), &s) == nil &&
				slices.ContainsFunc(s.Cores, func(c api.CoreStatus) bool { return c.Core == "gemello.d.0" && c.State == "running" })
		})
		return owner >= 0
	})
	topic.Write(t, 20, 0)
	nodes[owner].Kill()
	topic.Write(t, 20, 0)
	awaitRows(t, history, 0, 60)
	nodes[(owner+1)%3].AwaitSink(t, "archive", "all partitions after the failover", hasLag(sinkapi.Running, 0))
	awaitRows(t, history, 0, 60)
}
