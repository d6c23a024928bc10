package settings

import (
	"context"
	"crypto/rand"
	"os"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m,
		goleak.IgnoreAnyFunction("github.com/cockroachdb/pebble/v2.(*cleanupManager).mainLoop"),
		goleak.IgnoreAnyFunction("github.com/cockroachdb/pebble/v2/internal/genericcache.(*shard[...]).releaseLoop"))
}

// hubLog is a log with a settings topic of the test's own.
type hubLog struct {
	*eventlog.Log
	hub   string
	topic string
}

// within returns a context that ends a test that hangs.
func within(t testing.TB) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// newLog connects to the real Kafka at GEMELLO_KAFKA, or to an embedded log of the test.
func newLog(t testing.TB) *hubLog {
	t.Helper()
	kafka := os.Getenv("GEMELLO_KAFKA")
	o := eventlog.Options{Seeds: []string{kafka}}
	if kafka == "" {
		o = eventlog.Options{Server: logtest.Serve(t, logtest.Options{})}
	}
	log, err := eventlog.Open(within(t), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Close)
	hub := "t" + strings.ToLower(rand.Text()[:8])
	l := &hubLog{log, hub, hub + ".settings"}
	if err := log.EnsureTopics(within(t), eventlog.TopicSpec{Name: l.topic, Partitions: 1, Compacted: true}); err != nil {
		t.Fatal(err)
	}
	return l
}

// node opens the settings as a node does that starts now, and follows them.
func node(t testing.TB, log *hubLog) *Settings {
	t.Helper()
	s, err := Open(within(t), log.Log, log.topic)
	if err != nil {
		t.Fatal(err)
	}
	s.Audit = func(context.Context, ...device.SettingChange) error { return nil }
	reader, err := log.NewReader(eventlog.ReaderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.Follow(ctx, reader) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		reader.Close()
	})
	return s
}

func put(t testing.TB, s *Settings, key, value string) {
	t.Helper()
	if err := s.Put(within(t), Entry{Key: key, Value: []byte(value)}); err != nil {
		t.Fatal(err)
	}
}
