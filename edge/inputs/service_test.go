package inputs

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/edge/forward"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

type rig struct {
	*testing.T
	*Service
	options Options
	term    *eventlog.Term
	stop    func()
	aged    atomic.Bool // messages with a TTL have expired
}

func newRig(t *testing.T, o Options) *rig {
	t.Parallel()
	r := &rig{T: t}
	o.Log, _ = logtest.Start(t, logtest.Options{})
	o.Hub, o.DeviceID = "h1", "gw"
	if o.MaxBytes == 0 {
		o.MaxBytes = 1 << 30
	}
	o.ExpiresIn = func(m *forward.Message) time.Duration {
		switch {
		case m.TTL == 0:
			return math.MaxInt64
		case r.aged.Load():
			return 0
		}
		return time.Millisecond
	}
	var err error
	r.term, err = o.Log.NewTerm(t.Context(), o.Hub, eventlog.TermOptions{})
	r.check(err)
	t.Cleanup(r.term.Close)
	r.options = o
	r.start()
	return r
}

func (r *rig) check(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *rig) start() {
	s := New(r.options)
	s.tidyEvery, s.abandonDelay = 5*time.Millisecond, 5*time.Millisecond
	s.maxIdle = 2
	ctx, cancel := context.WithCancel(r.Context())
	var running sync.WaitGroup
	running.Go(func() { s.Run(ctx) })
	r.Service, r.stop = s, func() { cancel(); running.Wait() }
	r.Cleanup(r.stop)
}

func (r *rig) topic(module string) string { return forward.InputTopic(r.options.Hub, module, "in") }

// route stores the messages from to to-1 in the input "in" of a module. Their bodies are their numbers.
func (r *rig) route(module string, from, to int, headers ...string) {
	r.Helper()
	r.check(r.options.Log.EnsureTopics(r.Context(), eventlog.EdgeStoreTopic(r.topic(module))))
	r.Refresh()
	h := []eventlog.Header{{Key: "accepted", Value: []byte("1")}}
	for i := 0; i < len(headers); i += 2 {
		h = append(h, eventlog.Header{Key: headers[i], Value: []byte(headers[i+1])})
	}
	var records []eventlog.Record
	for n := from; n < to; n++ {
		records = append(records, eventlog.Record{Topic: r.topic(module), Key: []byte("d1"), Value: fmt.Appendf(nil, "%04d", n), Headers: h})
	}
	r.check(r.term.Commit(r.Context(), records))
}

func (r *rig) await(what string, holds func() bool) {
	r.Helper()
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(time.Minute); !holds(); <-tick.C {
		if time.Now().After(deadline) {
			r.Fatalf("timed out waiting for %s; the inputs are %+v", what, r.Status())
		}
	}
}

func (r *rig) input(module string) Input {
	for _, in := range r.Status() {
		if in.Module == module {
			return in
		}
	}
	return Input{}
}

func (r *rig) logStart(module string) int64 {
	ranges, err := r.options.Log.Offsets(r.Context(), r.topic(module))
	r.check(err)
	return ranges[0].Start
}

// client is the session of a module.
type client struct {
	ingest.Session
	r     *rig
	ready func(bool)
	got   chan received
}

type received struct {
	ingest.Input
	done func(device.Outcome)
}

func (c *client) WatchInputs(ready func(bool)) { c.ready = ready }

func (c *client) Input(m ingest.Input, done func(device.Outcome)) bool {
	c.got <- received{m, done}
	return true
}

type admitAll struct{}

func (admitAll) Connect(context.Context, ingest.Credentials, ingest.Session) (ingest.Link, error) {
	return nil, nil
}

func (r *rig) connect(deviceID, module string) *client {
	c := &client{r: r, got: make(chan received, 2*maxFlight)}
	_, err := r.Wrap(admitAll{}).Connect(r.Context(), ingest.Credentials{DeviceID: deviceID, ModuleID: module}, c)
	r.check(err)
	if c.ready != nil {
		c.ready(true)
	}
	return c
}

func (c *client) next() (received, int) {
	c.r.Helper()
	select {
	case m := <-c.got:
		n, _ := strconv.Atoi(string(m.Body))
		return m, n
	case <-time.After(time.Minute):
		c.r.Fatalf("no message arrived; the inputs are %+v", c.r.Status())
		panic("unreachable")
	}
}

func (c *client) expect(want int) received {
	c.r.Helper()
	m, n := c.next()
	if n != want {
		c.r.Fatalf("got message %d, want %d", n, want)
	}
	return m
}

func TestAMessageKeepsItsPropertiesAndNamesItsSender(t *testing.T) {
	r := newRig(t, Options{})
	r.route("m", 0, 1, device.HeaderModule, "sensor", device.HeaderBag, "k=a%20b&%24.cdid=forged&%24.on=out&%24.mid=7")
	if c := r.connect("child", "m"); c.ready != nil {
		t.Error("the module of another device gets the inputs")
	}
	got := r.connect("gw", "m").expect(0)
	want := []ingest.Property{{Key: "k", Value: "a b"}, {Key: "$.mid", Value: "7"}, {Key: "$.cdid", Value: "d1"}, {Key: "$.cmid", Value: "sensor"}}
	if got.Name != "in" || !reflect.DeepEqual(got.Properties, want) {
		t.Errorf("got %+v", got.Input)
	}
}

// Each session must begin with the oldest unacknowledged message, however the earlier sessions have
// answered and ended.
func TestMessagesStayUntilTheyAreAcknowledged(t *testing.T) {
	r := newRig(t, Options{})
	const total = 300
	for n := 0; n < total; n += 50 {
		r.route("m", n, n+50)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for oldest := 0; oldest < total; {
		c := r.connect("gw", "m")
		var got []received
		for n := oldest; n < min(total, oldest+maxFlight); n++ {
			got = append(got, c.expect(n))
		}
		answered := make([]bool, len(got)+1)
		for _, i := range random.Perm(len(got))[:max(1, len(got)-random.IntN(3))] {
			got[i].done(device.OutcomeComplete)
			answered[i] = true
		}
		for i := 0; answered[i]; i++ {
			oldest++
		}
		if c.ready(false); random.IntN(4) == 0 {
			r.stop()
			r.start()
		}
	}
	r.await("the deletion of all messages", func() bool { return r.logStart("m") >= total && r.input("m").Waiting == 0 })
}

func TestAbandonedMessagesComeAgainAndRejectedOnesDoNot(t *testing.T) {
	metrics := prometheus.NewRegistry()
	r := newRig(t, Options{Registerer: metrics})
	r.route("m", 0, 2)
	c := r.connect("gw", "m")
	first, second := c.expect(0), c.expect(1)
	first.done(device.OutcomeAbandon)
	second.done(device.OutcomeReject)
	c.expect(0).done(device.OutcomeComplete)
	if in := r.input("m"); in.Delivered != 1 || in.Dropped["rejected"] != 1 || in.Waiting != 0 || in.WaitingBytes != 0 {
		t.Errorf("got %+v", in)
	}
	const want = `# HELP gemello_edge_input_delivered_total Messages of an input that the module has acknowledged.
# TYPE gemello_edge_input_delivered_total counter
gemello_edge_input_delivered_total{input="in",module="m"} 1
`
	r.check(testutil.GatherAndCompare(metrics, strings.NewReader(want), "gemello_edge_input_delivered_total"))
}

func TestExpiredMessagesAreDropped(t *testing.T) {
	r := newRig(t, Options{})
	r.route("m", 0, 5, "ttl", "1")
	r.route("m", 5, 6)
	r.route("m", 6, 8, "ttl", "1")
	r.route("m", 8, 9)
	r.await("the messages", func() bool { return r.input("m").Waiting == 9 })
	r.aged.Store(true)
	r.await("the oldest messages to expire without a reader", func() bool { return r.input("m").Dropped["expired"] == 5 })
	c := r.connect("gw", "m")
	c.expect(5).done(device.OutcomeComplete)
	c.expect(8).done(device.OutcomeComplete)
	r.await("the counts", func() bool { in := r.input("m"); return in.Dropped["expired"] == 7 && in.Delivered == 2 })
}

func TestAModuleThatNeverAnswersLosesOnlyItsOwnMessages(t *testing.T) {
	const limit, total = 20_000, 3000
	r := newRig(t, Options{MaxBytes: limit})
	r.route("late", 0, 100)
	stuck := r.connect("gw", "stuck")
	for n := 0; n < total; n += 500 {
		r.route("stuck", n, n+500)
	}
	var in Input
	r.await("the limit to hold", func() bool {
		late := r.input("late") // until its messages are counted, the other input keeps too many
		in = r.input("stuck")
		return late.Waiting == 100 && in.Waiting+in.Dropped["store_full"] == total && in.WaitingBytes+late.WaitingBytes <= limit && r.logStart("stuck") >= total-in.Waiting
	})
	if in.WaitingBytes < limit/2 || len(stuck.got) > maxFlight {
		t.Errorf("%+v, and %d messages were sent", in, len(stuck.got))
	}
	late := r.connect("gw", "late")
	for n := range 100 {
		late.expect(n).done(device.OutcomeComplete)
	}
	r.connect("gw", "stuck").expect(total - int(in.Waiting))
}

// A queue tidies at most once a second, so it must free its whole excess at once.
func TestInputsOfTheSameSizeShareTheLimit(t *testing.T) {
	s := New(Options{MaxBytes: 1000})
	for _, size := range []int64{5000, 100, 0, 5001, 400} {
		s.queues = append(s.queues, &queue{waitingBytes: size})
	}
	if level := s.levelLocked(); level != 300 {
		t.Errorf("an input may keep %d bytes, want 300", level)
	}
}

// fakePipeline reads every topic.
type fakePipeline struct {
	position, saved, needed atomic.Int64
	ended                   atomic.Bool
}

func (p *fakePipeline) Progress(string) (Progress, bool) {
	return Progress{p.position.Load(), p.saved.Load(), p.needed.Load()}, !p.ended.Load()
}

func (p *fakePipeline) Save(_ string, position int64) { p.saved.Store(position) }

func (p *fakePipeline) Overrun(context.Context, string) error {
	p.ended.Store(true)
	return nil
}

func TestThePipelinesInputIsKeptForItsWindowsWithinTheLimit(t *testing.T) {
	p := &fakePipeline{}
	r := newRig(t, Options{MaxBytes: 10_000, Pipelines: p})
	p.position.Store(100)
	p.saved.Store(50)
	p.needed.Store(20)
	r.route("m", 0, 100)
	r.await("the deletion of what no window needs", func() bool { return r.logStart("m") == 20 && r.input("m").Delivered == 100 })
	p.position.Store(501)
	r.route("m", 100, 500)
	r.await("the deletion of what the pipeline has saved", func() bool { return r.logStart("m") == 501 })
	if in := r.input("m"); p.ended.Load() || len(in.Dropped) > 0 {
		t.Fatalf("a pipeline that keeps up was ended or lost messages: %+v", in)
	}
	r.route("m", 500, 2000)
	r.await("the end of a pipeline that does not read", func() bool {
		in := r.input("m")
		return p.ended.Load() && in.WaitingBytes <= 10_000 && r.logStart("m") > 1300 && in.Delivered+in.Waiting+in.Dropped["store_full"] == 2000
	})
}

func TestWhatARemovedPipelineHasReadIsDeleted(t *testing.T) {
	p := &fakePipeline{}
	r := newRig(t, Options{Pipelines: p})
	p.position.Store(100)
	p.saved.Store(20)
	p.needed.Store(20)
	r.route("m", 0, 100)
	r.await("the pipeline to read its input", func() bool { return r.logStart("m") == 20 && r.input("m").Delivered == 100 })
	p.ended.Store(true)
	r.Refresh()
	r.await("the deletion of what the pipeline had kept", func() bool { return r.logStart("m") == 100 })
}
