package actors_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/routing"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
)

// receiver is a webhook that refuses some messages and fails now and then.
type receiver struct {
	mu    sync.Mutex
	posts int
	got   map[string]int // by place in the log
}

func (r *receiver) Post(_ context.Context, w devices.Webhook, batch []routing.Message) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.posts++
	if r.posts%3 == 1 {
		return errors.New("not now")
	}
	for i := range batch {
		if bytes.Contains(batch[i].Value, []byte(`"n":13}`)) {
			return fmt.Errorf("%w: unlucky", sinks.ErrRefused)
		}
	}
	for i := range batch {
		for _, h := range batch[i].Headers {
			if h.Key == "gemello-log-position" {
				r.got[string(h.Value)]++
			}
		}
	}
	return nil
}

func (r *receiver) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.got)
}

// A webhook whose topic was deleted says so, and goes on with the topic that the
// node makes again, from its beginning.
func TestAWebhookOutlivesItsTopic(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel() // it mostly waits
	h := newHarness(t)
	hook := &receiver{got: map[string]int{}}
	n, err := actors.Start(t.Context(), actors.Options{
		Log: h.log, Cluster: joinCluster, Hub: "hub", Data: h.dir, Partitions: 1,
		CommitEvery: 20 * time.Millisecond, IdleTick: 20 * time.Millisecond,
		Webhooks: routing.WebhookOptions{Sender: hook, MaxWait: 10 * time.Millisecond},
	}, false)
	if err != nil {
		t.Fatal(err)
	}
	h.node = n
	defer h.stop()
	if err := n.ChangeRouting(t.Context(), "put", "routes/x", device.Audit{}, func(r *devices.Routing) error {
		r.Webhooks = []devices.Webhook{{Name: "hook", URL: "https://example.com"}}
		r.Routes = []devices.Route{{Name: "all", Source: devices.SourceTelemetry, Endpoints: []string{"webhook:hook"}}}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	send := func(from, to int) {
		for i := from; i < to; i++ {
			h.produce("hub.device-log", map[string]any{"deviceId": "d", "n": i})
		}
	}
	status := func() routing.WebhookStatus {
		s, err := n.RoutingStatus(t.Context())
		if err != nil || len(s.Webhooks) != 1 {
			t.Fatalf("%+v, %v", s, err)
		}
		return s.Webhooks[0]
	}
	send(100, 110)
	h.eventually("first messages posted", func() bool { return hook.count() == 10 })
	release := n.HoldReconcile() // or the topic may be back before the webhook misses it
	defer release()
	if err := h.log.DeleteTopics(t.Context(), "hub.webhook.hook"); err != nil {
		t.Fatal(err)
	}
	h.eventually("the cause", func() bool { s := status(); return s.State == "retrying" && s.Cause != "" })
	release()
	h.eventually("no cause any more", func() bool { s := status(); return s.State == "idle" && s.Cause == "" })
	send(200, 203)
	h.eventually("later messages posted", func() bool { return hook.count() == 13 })
}

// Messages reach each endpoint of their routes once over a restart; what a
// webhook refuses is a dead letter and holds up nothing.
func TestMessagesReachTheEndpointsOfTheirRoutes(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	hook := &receiver{got: map[string]int{}}
	start := func() {
		n, err := actors.Start(t.Context(), actors.Options{
			Log: h.log, Cluster: joinCluster, Hub: "hub", Data: h.dir, Partitions: 2,
			CommitEvery: 20 * time.Millisecond, IdleTick: 20 * time.Millisecond,
			Webhooks: routing.WebhookOptions{Sender: hook, MaxWait: 10 * time.Millisecond},
		}, false)
		if err != nil {
			t.Fatal(err)
		}
		h.node = n
	}
	start()
	err := h.node.ChangeRouting(t.Context(), "put", "routes/x", device.Audit{}, func(r *devices.Routing) error {
		r.Webhooks = []devices.Webhook{{Name: "hook", URL: "https://example.com"}}
		r.Routes = []devices.Route{
			{Name: "all", Source: devices.SourceTelemetry, Endpoints: []string{"topic:copies", "webhook:hook"}},
			{Name: "built in", Source: devices.SourceTelemetry, Endpoints: []string{"events"}},
		}
		return nil
	})
	if !errors.Is(err, devices.ErrRouting) {
		t.Fatalf("a name with a blank: %v", err)
	}
	if err := h.node.ChangeRouting(t.Context(), "put", "routes/x", device.Audit{}, func(r *devices.Routing) error {
		r.Webhooks = []devices.Webhook{{Name: "hook", URL: "https://example.com"}}
		r.Routes = []devices.Route{
			{Name: "all", Source: devices.SourceTelemetry, Endpoints: []string{"topic:copies", "webhook:hook"}},
			{Name: "builtin", Source: devices.SourceTelemetry, Endpoints: []string{"events"}},
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	const messages = 40
	var rows []map[string]any
	want := map[float64]bool{}
	for i := range messages {
		rows = append(rows, map[string]any{"deviceId": fmt.Sprintf("d%d", i%4), "n": i})
		want[float64(i)] = true
	}
	h.produce("hub.device-log", rows[:messages/2]...)
	h.eventually("first half posted", func() bool { return hook.count() == messages/2-1 })
	h.stop()
	start()
	defer h.stop()
	h.produce("hub.device-log", rows[messages/2:]...)
	h.eventually("all posted", func() bool { return hook.count() == messages-1 })
	for _, topic := range []string{"copies", "hub.events"} {
		got := map[float64]bool{}
		for _, row := range h.rows(topic, messages) {
			n := row["n"].(float64)
			if got[n] {
				t.Errorf("%s has message %v twice", topic, n)
			}
			got[n] = true
		}
		if !maps.Equal(got, want) {
			t.Errorf("%s has %v", topic, slices.Sorted(maps.Keys(got)))
		}
	}
	dead := h.rows("hub.dead-letter", 1)
	if dead[0]["reason"] != partition.ReasonWebhook || dead[0]["payload"] != `{"deviceId":"d1","n":13}` {
		t.Errorf("dead letter %v", dead[0])
	}
}

// As with the results of pipelines, a topic that was deleted is left so, and used again once it
// is there.
func TestADeletedTopicOfARouteIsUsedAgainOnceItIsThere(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	route := func(names ...string) { // which has the node look at the topics of all routes
		t.Helper()
		if err := h.node.ChangeRouting(t.Context(), "put", "routes/x", device.Audit{}, func(r *devices.Routing) error {
			r.Routes = nil
			for _, name := range names {
				r.Routes = append(r.Routes, devices.Route{Name: name, Source: devices.SourceTelemetry, Endpoints: []string{"topic:" + name}})
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	suspended := func(want bool) {
		t.Helper()
		h.eventually(fmt.Sprintf("suspended is %t", want), func() bool {
			s, err := h.node.RoutingStatus(t.Context())
			return err == nil && (s.Suspended["topic:copies"] != "") == want
		})
	}
	route("copies")
	h.node.Reconcile(t.Context()) // a topic counts as deleted only if the node has seen it
	h.produce("hub.device-log", map[string]any{"deviceId": "d", "n": 1})
	h.rows("copies", 1)
	if err := h.log.DeleteTopics(t.Context(), "copies"); err != nil {
		t.Fatal(err)
	}
	h.produce("hub.device-log", map[string]any{"deviceId": "d", "n": 2})
	suspended(true)
	if err := h.node.ApplyPipelines(t.Context(), device.Audit{}, pipelines.Definition{
		Name: "p", Query: "SELECT n INTO p FROM devices", Late: pipelines.DefaultLate, Early: pipelines.DefaultEarly}); err != nil {
		t.Fatal(err)
	}
	h.eventually("the pipeline", func() bool {
		s, _, err := h.node.Pipeline(t.Context(), "p")
		return err == nil && s.State == "running"
	})
	if _, err := h.log.Topic(t.Context(), "copies"); err == nil {
		t.Fatal("the topic was made again")
	}
	suspended(true)
	if err := h.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "copies", Partitions: 2}); err != nil {
		t.Fatal(err)
	}
	h.node.Reconcile(t.Context())
	suspended(false)
	h.produce("hub.device-log", map[string]any{"deviceId": "d", "n": 3})
	if got := h.rows("copies", 1); got[0]["n"] != 3.0 {
		t.Errorf("%v", got)
	}
	if err := h.log.DeleteTopics(t.Context(), "copies"); err != nil {
		t.Fatal(err)
	}
	route("copies") // as it is
	if _, err := h.log.Topic(t.Context(), "copies"); err != nil {
		t.Errorf("the routes were applied again: %v", err)
	}
}
