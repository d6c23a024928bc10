package hub

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/rawmqtt"
)

// A device that misbehaves is refused, cut and counted, and meanwhile others are
// connected, publish, are told of their twins, answer methods and get in anew.
// How much of their time it takes is what gemello bench flood measures.
func TestADeviceThatMisbehavesHurtsNobodyElse(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	// A rate that the tight loop exceeds on a busy machine too.
	node := newWireNode(t, func(c *config.Config) { c.Throttle.DeviceConnections = "20/min" })
	node.Device("victim")
	for _, tt := range []struct {
		kind string
		// act misbehaves once more over a connection of the device; it ends with the
		// connection at the latest.
		act     func(c *wiretest.Frames, i int) error
		counter string // where it is counted, with its label
		label   string
	}{
		{"lies about its topic", func(c *wiretest.Frames, i int) error {
			return c.Write(wiretest.PublishPacket(rawmqtt.QoS1, wiretest.EventsOf("victim"), uint16(i%65535+1), `{"spoofed":true}`))
		}, "gemello_mqtt_refused_total", "foreign_topic"},
		{"answers methods that it was not asked", func(c *wiretest.Frames, i int) error {
			return c.Write(wiretest.PublishPacket(rawmqtt.QoS0, fmt.Sprintf("%s200/?$rid=%d", methodAnswers, i), 0, `{}`))
		}, "gemello_mqtt_refused_total", "method_response_flood"},
		{"reconnects in a tight loop", func(c *wiretest.Frames, i int) error {
			c.Conn.Close()
			return context.Canceled
		}, "gemello_throttled_total", `class="connections"`},
		// The last one, for the sake of those who read the events topic.
		{"floods", func(c *wiretest.Frames, i int) error {
			return c.Write(wiretest.PublishPacket(rawmqtt.QoS0, wiretest.EventsOf(c.ID), 0, `{"n":1}`))
		}, "gemello_mqtt_received_bytes_total", ""},
	} {
		t.Run(tt.kind, func(t *testing.T) {
			n := node.As(t)
			id := fmt.Sprintf("bad-%d", len(tt.kind))
			n.Device(id)
			before := n.Metric(tt.counter, tt.label)
			calm := n.Connected("victim")
			calm.Subscribe(0, methodCalls, twinDesired)
			acts := misbehave(n, id, tt.act)
			for i := range 10 {
				calm.Publish(wiretest.EventsOf("victim"), fmt.Sprintf(`{"kind":%q,"n":%d}`, tt.kind, i))
				n.Want(200, "PATCH", "/twins/victim"+wiretest.ServiceVersion, fmt.Sprintf(`{"properties":{"desired":{"n":"%s %d"}}}`, tt.kind, i))
				called := invoke(n, "victim", `{"methodName":"m","payload":7}`)
				for range 2 { // the notification and the call, in either order
					if m := calm.Received(); ridOf(m.Topic) != "" {
						calm.Publish(methodAnswers+"200/?$rid="+ridOf(m.Topic), m.Body)
					}
				}
				if a := <-called; a.Body != `{"status":200,"payload":7}` {
					t.Fatalf("call %d: %d %s", i, a.Status, a.Body)
				}
			}
			calm.Leave()
			late := n.Connect(wiretest.Hello{ID: "victim"})
			late.Ping()
			late.Leave()
			hubtest.Eventually(t, tt.counter, func() bool { return n.Metric(tt.counter, tt.label) > before })
			if did := acts(); did == 0 {
				t.Error("nothing was done")
			}
			if tt.label != "foreign_topic" {
				return
			}
			for _, r := range eventsFrom(n, "victim") {
				if string(r.Value) == `{"spoofed":true}` {
					t.Fatal("the lie is on the events topic")
				}
			}
		})
	}
}

// misbehave acts as fast as it is let until it is told to stop; then it says how
// often it did.
func misbehave(n *wiretest.Client, id string, act func(c *wiretest.Frames, i int) error) (stop func() int) {
	ctx, cancel := context.WithCancel(n.T.Context())
	var wg sync.WaitGroup
	count := 0
	wg.Go(func() {
		for ctx.Err() == nil {
			c, err := n.Dial(wiretest.Hello{ID: id})
			if err != nil {
				continue
			}
			over := context.AfterFunc(ctx, func() { c.Conn.Close() })
			for ctx.Err() == nil && c.Code == 0 {
				count++
				if act(c, count) != nil {
					break
				}
			}
			over()
			c.Conn.Close()
			if c.Code == 0 {
				continue
			}
			select { // it was told to wait
			case <-ctx.Done():
			case <-time.After(time.Millisecond):
			}
		}
	})
	var once sync.Once
	end := func() int {
		once.Do(func() {
			cancel()
			wg.Wait()
		})
		return count
	}
	n.T.Cleanup(func() { end() })
	return end
}
