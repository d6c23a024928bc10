package replay

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// retained is a broker that lags: it has only the payloads from before the connection, by topic.
type retained map[string]string

func (r retained) Retains(m *bus.Message) bool { return r[m.Topic] == string(m.Payload) }

// bridge sends to a filter whose broker retains 1 on the topics a and b.
type bridge struct {
	*Filter
	now time.Duration
}

func connect() *bridge { return &bridge{New(time.Hour), time.Hour} }

// repeats sends a message after a pause. The text is TOPIC=PAYLOAD, and any of the words dup, plain
// (not retained) and props.
func (b *bridge) repeats(pause time.Duration, text string) bool {
	b.now += pause
	b.Arrived(b.now)
	defer b.Worked(b.now)

	topic, payload, _ := strings.Cut(strings.Fields(text)[0], "=")
	m := bus.Message{Topic: topic, Payload: []byte(payload), Retain: !strings.Contains(text, "plain")}
	if strings.Contains(text, "props") {
		m.Properties = []byte{1, 1}
	}
	return b.Repeats(&m, strings.Contains(text, "dup"), retained{"a": "1", "b": "1"})
}

func TestOnlyTheRetainedMessageIsARepeat(t *testing.T) {
	for _, c := range []struct{ name, sent, stored string }{
		{name: "a copy from each attempt", sent: "a=1,b=1,a=1,b=1,a=1"},
		{name: "a change while away", sent: "a=1,b=1,a=2,a=2,b=1,a=2", stored: "a=2"},
		{name: "a change and its reversal", sent: "a=2,a=1,a=1", stored: "a=2,a=1"},
		{name: "a new topic", sent: "c=1,c=1", stored: "c=1"},
		{name: "a cleared topic", sent: "a=,a=1", stored: "a=,a=1"},
		{name: "messages that are not retained", sent: "a=1 plain,a=2 plain,a=1", stored: "a=1 plain,a=2 plain"},
		{name: "an unacknowledged message", sent: "a=1 dup,a=1", stored: "a=1 dup"},
		{name: "other properties", sent: "a=2,a=2 props,a=2 props", stored: "a=2,a=2 props"},
	} {
		var stored []string
		b := connect()
		for text := range strings.SplitSeq(c.sent, ",") {
			if !b.repeats(time.Millisecond, text) {
				stored = append(stored, text)
			}
		}
		if got := strings.Join(stored, ","); got != c.stored {
			t.Errorf("%s: %q is stored, want %q", c.name, got, c.stored)
		}
	}
}

func TestTheReplayEndsWhenTheBridgeHasKeptTheHubWaiting(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		name        string
		trip, pause time.Duration // before the first burst, and before each later burst
		burst       int
		endsAfter   time.Duration
	}{
		{name: "a quiet bridge", trip: ms, pause: 2500 * ms, burst: 1000, endsAfter: 2 * time.Second},
		{name: "steady traffic", trip: ms, pause: 20 * ms, burst: 1, endsAfter: 2 * time.Second},
		{name: "steady traffic from afar", trip: 100 * ms, pause: 100 * ms, burst: 1, endsAfter: 2 * time.Second},
		{name: "a backlog from afar", trip: 600 * ms, pause: 600 * ms, burst: 20, endsAfter: longest},
		{name: "a bridge that never rests", trip: ms, pause: ms, burst: 20, endsAfter: longest},
	} {
		b := connect()
		pause := c.trip
		for sent := 1; b.now < 2*time.Hour && b.repeats(pause, "a=1"); sent++ {
			pause = 0
			if sent%c.burst == 0 {
				pause = c.pause
			}
		}
		if took := b.now - time.Hour; took < c.endsAfter || took > c.endsAfter+time.Second {
			t.Errorf("%s: the replay ends after %v, want about %v", c.name, took, c.endsAfter)
		}
		if b.repeats(0, "b=1") {
			t.Errorf("%s: the replay has begun again", c.name)
		}
	}
}

func TestASlowHubDoesNotEndTheReplay(t *testing.T) {
	b := connect()
	b.repeats(time.Millisecond, "a=1")
	b.now += 10 * time.Second
	b.Worked(b.now)
	if !b.repeats(time.Millisecond, "b=1") {
		t.Error("the time before the acknowledgement counts against the bridge")
	}
}

func TestTooManyChangesEndTheReplay(t *testing.T) {
	b := connect()
	for i := range maxChanged + 1 {
		b.repeats(0, fmt.Sprintf("t%d=1", i))
	}
	if b.repeats(0, "a=1") || b.changed != nil {
		t.Error("the filter grows without a limit")
	}
}
