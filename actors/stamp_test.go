package actors_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/eventlog"
)

// TestRowsAreStampedByALogWhoseClockIsAnother: a log refuses rows from more than an hour
// ahead of its clock, which nobody but a node with a wrong clock writes.
func TestRowsAreStampedByALogWhoseClockIsAnother(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "tele", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	clock := nodetime.New(nodetime.Options{Now: func() time.Time { return nodetime.Set(time.Now(), 8*24*time.Hour) }})
	log, err := eventlog.Open(t.Context(), eventlog.Options{Seeds: []string{h.addr}, Clock: clock})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	h.startWith(func(o *actors.Options) { o.Log = log })
	defer h.stop()
	h.apply("counts", "SELECT deviceId, n INTO counts FROM tele")
	row := func(n int) map[string]any { return map[string]any{"deviceId": "d", "n": n} }
	h.produce("tele", row(1))
	h.rows("counts", 1)

	// The log's clock is set back by 3 days while the node runs.
	log.Stamped(time.Now().Add(3*24*time.Hour), clock.Now())
	h.produce("tele", row(2))
	if got := fmt.Sprint(h.rows("counts", 2)); got != "[map[deviceId:d n:1] map[deviceId:d n:2]]" {
		t.Error(got)
	}
	if s, _, err := h.node.Pipeline(t.Context(), "counts"); err != nil || s.State != "running" {
		t.Errorf("the pipeline is %s (%s), %v", s.State, s.Cause, err)
	}
}

// When the log's clock is set back, the commits of many cores are refused, and the first core corrects the clock.
func TestARefusedTimestampCountsAsWrongAfterAnotherCoreHasCorrectedTheClock(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	at, stamp := h.log.Now()
	for ahead, want := range map[time.Duration]bool{72 * time.Hour: true, 0: false} {
		refusal := &eventlog.SinkError{Topic: "counts", Err: kerr.InvalidTimestamp, Stamp: stamp.Add(ahead), StampedAt: at}
		if got := h.node.CorrectClock(t.Context(), refusal); got != want {
			t.Errorf("for a timestamp that was %v ahead, CorrectClock returns %t", ahead, got)
		}
	}
}
