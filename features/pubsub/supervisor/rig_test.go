package supervisor

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const logTopic, stateTopic = "hub.mqtt-log", "hub.mqtt-state"

// rig is a log on which tests start supervisors.
type rig struct {
	*testing.T
	log   *eventlog.Log
	ahead atomic.Int64 // of the supervisors' clock
}

// withEachLog runs a test with the embedded log, and with a log that is reached over Kafka's protocol.
func withEachLog(t *testing.T, test func(*rig)) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	for _, kind := range []string{"embedded", "remote"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			r := &rig{T: t}
			r.log, _ = logtest.Start(t, logtest.Options{Remote: kind == "remote"})
			test(r)
		})
	}
}

func (r *rig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *rig) eventually(what string, holds func() bool) {
	r.Helper()
	ticker, late := time.NewTicker(2*time.Millisecond), time.After(2*time.Minute)
	defer ticker.Stop()
	for !holds() {
		select {
		case <-ticker.C:
		case <-late:
			r.Fatalf("timed out waiting for %s", what)
		}
	}
}

func (r *rig) end(topic string) int64 {
	r.Helper()
	bounds, err := r.log.PartitionOffsets(r.Context(), topic, 0)
	r.must(err)
	return bounds.High
}

// node is a running Supervisor.
type node struct {
	*Supervisor
	rig   *rig
	leads atomic.Bool
	asked atomic.Int64 // how often the Supervisor has asked whether it leads
	halt  func()
}

func (r *rig) start(process string, leads bool, changes ...func(*Options)) *node {
	n := &node{rig: r}
	n.leads.Store(leads)
	o := Options{
		Hub: "hub", LogTopic: eventlog.MQTTLogTopic("hub", time.Hour, 1<<30), Claim: func(context.Context) error { return nil },
		Router:  router.Options{Log: r.log, Now: func() time.Time { return time.Now().Add(time.Duration(r.ahead.Load())) }},
		Limits:  state.Limits{RetainedBytes: state.DefaultLimit, SessionBytes: state.DefaultLimit},
		Process: process, Runs: func(string) bool { return true }, Leads: func() bool { n.asked.Add(1); return n.leads.Load() },
		Tick: 5 * time.Millisecond,
	}
	for _, change := range changes {
		change(&o)
	}
	n.Supervisor = Start(o)
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { n.Sweep(ctx) })
	n.halt = func() { cancel(); wg.Wait(); n.Close() }
	r.Cleanup(n.halt)
	return n
}

// kill stops a node without its last save.
func (n *node) kill() {
	n.leads.Store(false)
	n.halt()
}

// ticks waits until the node has had some turns to write.
func (n *node) ticks() {
	n.rig.Helper()
	from := n.asked.Load()
	n.rig.eventually("ticks", func() bool { return n.asked.Load() > from+30 })
}

func (n *node) ready() *node {
	n.rig.Helper()
	n.rig.eventually("a router", func() bool { return n.Router() != nil })
	return n
}

// publish takes messages of the form "topic=payload".
func (n *node) publish(retain bool, messages ...string) {
	n.rig.Helper()
	var all []bus.Message
	for _, text := range messages {
		topic, payload, _ := strings.Cut(text, "=")
		all = append(all, bus.Message{Topic: topic, Payload: []byte(payload), QoS: 1, Retain: retain})
	}
	n.rig.must(n.ready().Publish(n.rig.Context(), bus.Principal{Kind: bus.Sink, Name: "test"}, all))
}

// retain publishes retained messages, and waits until they are saved.
func (n *node) retain(messages ...string) {
	n.rig.Helper()
	n.publish(true, messages...)
	n.rig.eventually("the save", func() bool { return n.AwaitSaved(n.rig.Context()) == nil })
}

func (n *node) wantRetained(want ...string) {
	n.rig.Helper()
	n.rig.eventually("the retained messages "+strings.Join(want, " "), func() bool {
		r := n.Router()
		if r == nil || r.CatchUp(n.rig.Context()) != nil {
			return false
		}
		var got []string
		r.View(func(st *state.State) {
			for m := range st.AllRetained() {
				got = append(got, m.Topic+"="+string(m.Payload))
			}
		})
		return slices.Equal(got, want)
	})
}
