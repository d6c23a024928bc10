package hub

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/disk"
)

// awaitDisk waits until the disk of a node is as wanted.
func awaitDisk(t *testing.T, n *wiretest.Node, want api.Condition) api.Component {
	t.Helper()
	for deadline := time.Now().Add(60 * time.Second); ; <-time.After(20 * time.Millisecond) {
		status, _ := n.Health()
		disk := n.Component("disk")
		if disk.State == want && status == want {
			return disk
		}
		if time.Now().After(deadline) {
			t.Fatalf("status %s, disk %+v, want %s", status, disk, want)
		}
	}
}

func TestANodeOutlivesFullDisks(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel() // it mostly waits for the checks of the disk
	steer := filepath.Join(t.TempDir(), "free")
	n := startTestNode(t, Options{Config: wiretest.Config(t.TempDir()), FreeFile: steer})
	if memory := n.Component("memory"); memory.State != api.Available {
		t.Errorf("memory is %+v", memory)
	}
	n.Must("PUT", "/devices/before", `{"deviceId":"before"}`)
	for round := range 2 {
		if err := os.WriteFile(steer, []byte("0"), 0o600); err != nil {
			t.Fatal(err)
		}
		disk := awaitDisk(t, n, api.Unavailable)
		// The log looks at the disk by itself, as often as the health page.
		status, answer := http.StatusOK, ""
		for i := 0; status < 300; i++ {
			if i == 1000 {
				t.Fatal("devices are made on a full disk")
			}
			id := fmt.Sprintf("refused-%d-%d", round, i)
			status, answer = n.Admin("PUT", "/devices/"+id, fmt.Sprintf(`{"deviceId":%q}`, id))
		}
		for _, said := range []string{disk.Cause, answer} {
			if !strings.Contains(said, "is full: 0 KiB free, 64 MiB needed") {
				t.Errorf("%q does not say what the disk lacks", said)
			}
		}
		if err := os.Remove(steer); err != nil {
			t.Fatal(err)
		}
		awaitDisk(t, n, api.Available)
		n.Must("GET", "/devices/before", "")
	}
	n.Must("PUT", "/devices/after", `{"deviceId":"after"}`)
	if err := os.WriteFile(steer, []byte("0"), 0o600); err != nil {
		t.Fatal(err)
	}
	awaitDisk(t, n, api.Unavailable)
	n.Stop() // needs no room
}

func TestTheOtherNodesKnowOfAFullDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	steer := filepath.Join(t.TempDir(), "free")
	cfg := wiretest.Config(t.TempDir())
	cfg.Log.Kafka, cfg.Cluster.Listen = []string{sharedLog(t)}, "127.0.0.1:0"
	n := startTestNode(t, Options{Config: cfg, FreeFile: steer})
	full := func() bool {
		var c api.ClusterStatus
		if err := json.Unmarshal([]byte(n.Must("GET", "/cluster", "")), &c); err != nil || len(c.Members) != 1 {
			t.Fatalf("%+v, %v", c, err)
		}
		return c.Members[0].Full
	}
	if full() {
		t.Error("the disk is full before it is")
	}
	if err := os.WriteFile(steer, []byte("0"), 0o600); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "word of a full disk", full)
	if err := os.Remove(steer); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "word of room on the disk", func() bool { return !full() })
}

func TestANodeAmongOthersTakesClientsOnAFullDisk(t *testing.T) {
	steer := filepath.Join(t.TempDir(), "free")
	data, err := datadir.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer data.Close()
	d, err := newNodeDisk(data, steer)
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		free   string
		others bool
		want   api.Condition
	}{{"0", true, api.Degraded}, {"0", false, api.Unavailable}, {"1000000000", true, api.Available}} {
		if err := os.WriteFile(steer, []byte(tc.free), 0o600); err != nil {
			t.Fatal(err)
		}
		hubtest.Eventually(t, fmt.Sprintf("a disk that is %s, others %v", tc.want, tc.others), func() bool {
			c := d.components(tc.others)[0]
			return c.State == tc.want && c.Critical != tc.others
		})
	}
}

// damageLog changes a text wherever the files of a log have it.
func damageLog(t *testing.T, data, text string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(data, "log", "db", "*"))
	if err != nil {
		t.Fatal(err)
	}
	damaged := 0
	for _, name := range files {
		b, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Contains(b, []byte(text)) || strings.HasSuffix(name, ".log") {
			continue
		}
		if err := os.WriteFile(name, bytes.ReplaceAll(b, []byte(text), []byte(strings.Repeat("?", len(text)))), 0o600); err != nil {
			t.Fatal(err)
		}
		damaged++
	}
	if damaged == 0 {
		t.Fatalf("none of %q has %q", files, text)
	}
}

// What is damaged hides behind all that still works, until somebody reads it.
func TestHealthTellsOfADamagedLog(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	data := filepath.Join(t.TempDir(), "data")
	client := func(n *wiretest.Node, o ...kgo.Opt) *kgo.Client {
		c, err := kgo.NewClient(append(o, kgo.SeedBrokers(n.Info.Kafka...), kgo.ProducerBatchCompression(kgo.NoCompression()))...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	n := startTestNode(t, Options{Config: wiretest.Config(data)})
	writer := client(n)
	if _, err := kadm.NewClient(writer).CreateTopic(t.Context(), 1, 1, nil, "mine"); err != nil {
		t.Fatal(err)
	}
	for i := range 5 { // the last shares no block with what the hub needs to start
		value := fmt.Sprintf("record %d of the log%s", i, strings.Repeat(".", 100<<10))
		if err := writer.ProduceSync(t.Context(), &kgo.Record{Topic: "mine", Value: []byte(value)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	n.Stop()
	n = startTestNode(t, Options{Config: wiretest.Config(data)}) // which moves records from the write-ahead log to files
	n.Stop()
	damageLog(t, data, "record 4 of the log")
	n = startTestNode(t, Options{Config: wiretest.Config(data)})
	reader := client(n, kgo.ConsumeTopics("mine"))
	read, cancel := context.WithCancel(t.Context())
	defer cancel()
	go reader.PollFetches(read)
	hubtest.Eventually(t, "word of the damage", func() bool { return n.Component("log").State == api.Degraded })
	if c := n.Component("log"); !strings.Contains(c.Cause, "gemello log verify --data "+filepath.Join(data, "log")) {
		t.Errorf("%+v", c)
	}
}

// A node that can't read its settings ends and says what to do.
func TestANodeDoesNotWaitForDamagedSettings(t *testing.T) {
	t.Parallel()
	data := filepath.Join(t.TempDir(), "data")
	c := wiretest.Config(data)
	c.Log.Compression = "none"
	n := startTestNode(t, Options{Config: c})
	n.Must("PUT", "/pipelines/copy", fmt.Sprintf(`{"query":%q}`, "SELECT * INTO copies FROM devices -- "+strings.Repeat("a remark of some length ", 100)))
	n.Stop()
	startTestNode(t, Options{Config: wiretest.Config(data)}).Stop() // which moves records from the write-ahead log to files
	damageLog(t, data, "a remark of some length")
	ctx, cancel := context.WithTimeout(t.Context(), hubtest.Patience)
	defer cancel()
	err := Serve(ctx, Options{Config: wiretest.Config(data)})
	if err == nil || !strings.Contains(err.Error(), "gemello log verify --data "+filepath.Join(data, "log")) {
		t.Errorf("it ended with %v", err)
	}
}

// The log is elsewhere then, and its server answers for its own disk.
func TestANodeWithoutALogLooksAtItsOwnDisk(t *testing.T) {
	data, err := datadir.Open(filepath.Join(t.TempDir(), "data"))
	if err != nil {
		t.Fatal(err)
	}
	defer data.Close()
	steer := configtest.File(t, "free", "1000")
	d, err := newNodeDisk(data, steer)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Trouble(); err == nil || !strings.Contains(err.Error(), "32 MiB needed") {
		t.Errorf("on a full disk: %v", err)
	}
	if err := os.Remove(steer); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "room", func() bool { return d.Trouble() == nil })
	if err := os.RemoveAll(data.Path); err != nil {
		t.Fatal(err)
	}
	if err := d.Trouble(); !errors.Is(err, disk.ErrGone) {
		t.Errorf("in a directory that is gone: %v", err)
	}
}
