package mqtt

import (
	"testing"
	"time"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Retains says that every topic retains the payload "old".
func (s *fakeSession) Retains(m *bus.Message) bool { return string(m.Payload) == "old" }

func TestABridgesRepeatReachesSubscribersButIsNoTelemetry(t *testing.T) {
	const state, retained = "$SYS/broker/connection/pi.hub/state", 2 | 1
	for _, c := range []struct {
		name    string
		hello   hello
		repeats float64
	}{
		{name: "MQTT 3.1.1", hello: hello{level: bridgeBit | level311}, repeats: 2},
		{name: "try_private false", hello: hello{level: level311, will: state}, repeats: 2},
		{name: "MQTT 5", hello: hello{level: level5, will: state}, repeats: 2},
		{name: "no bridge", hello: hello{level: level311, will: "d/lwt"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := startBroker(t)
			client, link, session := f.device(c.hello)
			client.Level = c.hello.level &^ bridgeBit
			for i, body := range []string{"old", "old", "new"} {
				client.publish(retained, "d/t", uint16(i+1), body)
				client.Acked(uint16(i + 1))
			}
			for _, m := range f.shared(session, 3) {
				if !m.Retain {
					t.Errorf("subscribers get %+v", m)
				}
			}

			f.clock.advance(time.Minute)
			client.publish(retained, "d/t", 4, "new")
			client.Acked(4)

			for range 4 - int(c.repeats) {
				take(f.fixture, link.published, "telemetry")
			}
			if got := f.metric("bridge_repeats_total"); got != c.repeats || len(link.published) > 0 {
				t.Errorf("%v repeats are counted, and %d messages too many are stored", got, len(link.published))
			}
		})
	}
}

func TestClearingARetainedMessageReachesSubscribersButIsNoTelemetry(t *testing.T) {
	const retained = 2 | 1
	f := startBroker(t)
	client, link, session := f.device(hello{})
	for i, body := range []string{"", "next"} {
		client.publish(retained, "d/t", uint16(i+1), body)
		client.Acked(uint16(i + 1))
	}

	if m := f.shared(session, 2)[0]; !m.Retain || len(m.Payload) > 0 {
		t.Errorf("subscribers get %+v", m)
	}
	if m := take(f.fixture, link.published, "telemetry"); string(m.Body) != "next" {
		t.Errorf("the first telemetry is %q", m.Body)
	}
}

func TestWithoutABrokerNeitherAMessageNorAWillThatClearsIsTelemetry(t *testing.T) {
	const retained, retainedWill = 2 | 1, 0x20
	f := startGeneric(t)
	client, _ := f.connect(hello{will: "d/lwt", flags: retainedWill})
	link := f.link()
	client.publish(retained, "d/t", 1, "")
	client.Acked(1)
	client.Conn.Close()

	if will := take(f, link.ended, "end").will; will != nil || len(link.published) > 0 {
		t.Errorf("the will is %+v, and %d messages are stored", will, len(link.published))
	}
}
