package backupcmd_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

var twinETag = regexp.MustCompile(`"etag": "([^"]+)"`)

func etagOf(t *testing.T, n *cmdtest.Node, id string) string {
	t.Helper()
	m := twinETag.FindStringSubmatch(n.Must(t, "twin", "get", id))
	if m == nil {
		t.Fatalf("the twin of %s has no etag", id)
	}
	return m[1]
}

// A hub that moves to a Kafka takes all of its devices along, and gives out no etag, sequence
// number or history of before for anything else.
func TestAHubMovesToAKafka(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	kafka, log := cmdtest.StartSharedLog(t)
	dir := t.TempDir()
	n := cmdtest.StartNode(t, filepath.Join(dir, "alone"))
	n.Must(t, "device", "create", "d1")
	n.Must(t, "twin", "patch", "d1", `{"properties":{"desired":{"rate":1}}}`)
	n.Must(t, "command", "send", "d1", "--body", "waits", "--message-id", "c1")
	n.Must(t, "job", "create-twin", "j1", "--tags", `{"job":1}`)
	hubtest.Eventually(t, "the end of the job", func() bool { return strings.Contains(n.Must(t, "job", "show", "j1"), "completed") })
	key := n.Must(t, "connection-string", "--device", "d1")
	file := filepath.Join(dir, "hub.backup")
	n.Must(t, "backup", file, "--with-key")
	// The hub goes on, and a client has read what the backup does not have.
	n.Must(t, "twin", "patch", "d1", `{"properties":{"desired":{"rate":2}}}`)
	lost := etagOf(t, n, "d1")
	n.Stop()

	if code, _, stderr := (cmdtest.Shell{}).Run(t, "restore", file, "--kafka", kafka); code != cli.ExitUsage || !strings.Contains(stderr, "--data is required") {
		t.Errorf("without a place for the key: %d %s", code, stderr)
	}
	data := filepath.Join(dir, "node")
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "restore", file, "--kafka", kafka, "--data", data)
	if code != cli.ExitDone || !strings.Contains(stdout, "gemello serve --data "+data) || !strings.Contains(stdout, "--kafka "+kafka) {
		t.Fatalf("restore: %d %s %s", code, stdout, stderr)
	}
	code, stdout, stderr = cmdtest.Shell{}.Run(t, "restore", file, "--kafka", kafka, "--data", filepath.Join(dir, "again"))
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "gemello.", "already exists", "delete")
	if _, err := os.Stat(filepath.Join(dir, "again")); err == nil {
		t.Error("the refused restore has made a directory")
	}
	// A mistyped name does not harm the restored hub.
	code, stdout, stderr = cmdtest.Shell{}.Run(t, "serve", "--data", data, "--kafka", kafka, "--hub", "mistyped", "--log.partitions", "2", "--logging.level", "error",
		"--listeners.mqtts", "127.0.0.1:0", "--listeners.https=", "--listeners.admin", "127.0.0.1:0")
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, `"mistyped"`, "--hub")

	n = cmdtest.StartNode(t, data, "--kafka", kafka)
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"twin", "get", "d1"}, `"rate": 1`},
		{[]string{"twin", "get", "d1"}, `"job": 1`},
		{[]string{"command", "list", "d1"}, `"messageId": "c1"`},
		{[]string{"job", "show", "j1"}, "completed"},
		{[]string{"connection-string", "--device", "d1"}, strings.TrimSpace(key[strings.Index(key, "SharedAccessKey="):])},
	} {
		if got := n.Must(t, c.args...); !strings.Contains(got, c.want) {
			t.Errorf("%v: %s lacks %s", c.args, got, c.want)
		}
	}
	n.Must(t, "twin", "patch", "d1", `{"properties":{"desired":{"rate":3}}}`)
	if code, _, stderr := n.Run(t, "", "twin", "patch", "d1", "--if-match", lost, `{"properties":{"desired":{"rate":4}}}`); code != cli.ExitFailed || !strings.Contains(stderr, "PreconditionFailed") {
		t.Errorf("a client overwrites with etag %s what it has not seen: %d %s", lost, code, stderr)
	}
	if steps := n.Must(t, "twin", "log", "d1"); strings.Count(steps, "\n") != 3 || !strings.HasPrefix(steps, `{"time":`) || !strings.Contains(steps, `"kind":"restored"`) {
		t.Errorf("history %s", steps)
	}
	// The log itself knows nothing of the offsets of before.
	topic := eventlog.NamesOf("gemello").DeviceLog
	if ranges, err := log.Offsets(t.Context(), topic); err != nil || ranges[0].Start != 0 {
		t.Errorf("the device log begins at %v, %v", ranges, err)
	}
	etag := etagOf(t, n, "d1")
	n.Stop()

	// Its directory is a cache. One of the hub's earlier log is, too.
	if err := os.RemoveAll(filepath.Join(dir, "alone", "log")); err != nil {
		t.Fatal(err)
	}
	for _, data := range []string{data, filepath.Join(dir, "alone"), data} {
		n = cmdtest.StartNode(t, data, "--kafka", kafka)
		if got := etagOf(t, n, "d1"); got != etag {
			t.Errorf("started on %s, the twin has etag %s, not %s", data, got, etag)
		}
		n.Must(t, "twin", "patch", "d1", `{"tags":{"on":"`+filepath.Base(data)+`"}}`)
		etag = etagOf(t, n, "d1")
		n.Stop()
	}

	// And back, with a backup of what runs on the Kafka.
	n = cmdtest.StartNode(t, data, "--kafka", kafka)
	etag = etagOf(t, n, "d1")
	n = n.Restored(t)
	if got := n.Must(t, "twin", "get", "d1"); !strings.Contains(got, `"rate": 3`) || etagOf(t, n, "d1") == etag {
		t.Errorf("on a log of its own again: %s", got)
	}
	n.Must(t, "twin", "patch", "d1", `{"properties":{"desired":{"rate":5}}}`)
}

// readFunc is an io.Reader.
type readFunc func([]byte) (int, error)

func (f readFunc) Read(p []byte) (int, error) { return f(p) }

// interruptRestore restores a backup into a Kafka, and cancels the restore when it has created the
// topics and reads the first entry.
func interruptRestore(t *testing.T, file, kafka string, log *eventlog.Log) {
	t.Helper()
	from, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var in *backupfile.Reader // nil while the header is read
	in, err = backupfile.NewReader(readFunc(func(p []byte) (int, error) {
		if in != nil && ctx.Err() == nil {
			hubtest.Eventually(t, "the topics of the restore", func() bool {
				_, err := log.Topic(ctx, eventlog.NamesOf("gemello").State)
				return err == nil
			})
			cancel()
		}
		return from.Read(p[:1]) // so that no entry is read ahead
	}))
	if err != nil {
		t.Fatal(err)
	}
	target := plannedTarget(t, file, 0)
	target.Kafka = config.Default()
	target.Kafka.Log.Kafka = []string{kafka}
	if err := target.Restore(ctx, in, nil); err == nil || ctx.Err() == nil {
		t.Fatalf("a restore that is interrupted ended with %v", err)
	}
}

func TestARestoreIntoAKafkaIsWholeOrNothing(t *testing.T) {
	t.Parallel()
	kafka, log := cmdtest.StartSharedLog(t)
	dir := t.TempDir()
	n := cmdtest.StartNode(t, filepath.Join(dir, "alone"))
	n.Must(t, "device", "create", "d1")
	file := filepath.Join(dir, "hub.backup")
	n.Must(t, "backup", file)
	n.Stop()
	names := eventlog.NamesOf("gemello")

	interruptRestore(t, file, kafka, log)
	for _, name := range []string{names.Settings, names.State, names.DeviceLog} {
		// The client remembers for a moment what it was told last.
		hubtest.Eventually(t, "the end of topic "+name, func() bool {
			_, err := log.Topic(t.Context(), name)
			return errors.Is(err, eventlog.ErrNoTopic)
		})
	}

	// One that was killed left what keeps nodes away.
	if err := log.EnsureTopics(t.Context(), eventlog.HubTopics("gemello", 2, eventlog.HubTopicOptions{})...); err != nil {
		t.Fatal(err)
	}
	s, err := settings.Open(t.Context(), log, names.Settings)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Put(t.Context(), settings.Entry{Key: settings.Restoring, Value: []byte("{}")}); err != nil {
		t.Fatal(err)
	}
	gossip, _ := cmdtest.FreeAddresses(t)
	for _, more := range [][]string{{"2"}, {"2", "--adopt"}, {"3"}, {"2", "--cluster.listen", gossip}} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"serve", "--data", t.TempDir(), "--kafka", kafka, "--logging.level", "error",
			"--listeners.mqtts", "127.0.0.1:0", "--listeners.https=", "--listeners.admin", "127.0.0.1:0", "--log.partitions"}, more...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "restore", "gemello.", "delete the topics")
	}
}

func TestRestoreIntoAKafkaRefusesWhatItCannotUse(t *testing.T) {
	file := filepath.Join(t.TempDir(), "none")
	for _, tc := range []struct {
		args  []string
		parts []string
	}{
		{nil, []string{"--data", "--kafka"}},
		{[]string{"--data", "x", "--log.replication", "3"}, []string{"--log.replication", "requires --kafka"}},
		{[]string{"--data", "x", "--config", "hub.yaml"}, []string{"--config", "requires --kafka"}},
		{[]string{"--kafka", "nowhere"}, []string{"log.kafka", "HOST:PORT"}},
		{[]string{"--kafka", ""}, []string{"log.kafka", "host:port"}},
		{[]string{"--kafka", "127.0.0.1:9", "--log.sasl.mechanism", "X"}, []string{"log.sasl.mechanism"}},
		{[]string{"--kafka", "127.0.0.1:9"}, []string{file}},
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"restore", file}, tc.args...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, tc.parts...)
	}
}
