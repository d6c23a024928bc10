package forward

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/edgebatch"
	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var today = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// machine has the clocks of a gateway's machine.
type machine struct {
	origin      time.Time // for a monotonic reading
	uptime      time.Duration
	wall, stamp time.Time
	boots       int
}

func newMachine(at time.Time) *machine { return &machine{origin: time.Now(), wall: at, stamp: at} }

func (m *machine) pass(d time.Duration) {
	m.uptime, m.wall, m.stamp = m.uptime+d, m.wall.Add(d), m.stamp.Add(d)
}

// reboot starts the machine with a wall clock. Stamps continue after the newest stamp in the log.
func (m *machine) reboot(wall time.Time) {
	if m.boots, m.uptime, m.wall = m.boots+1, 0, wall; wall.After(m.stamp) {
		m.stamp = wall
	} else {
		m.stamp = m.stamp.Add(time.Millisecond)
	}
}

func (m *machine) now() (at, stamp time.Time) {
	at = m.origin.Add(m.uptime)
	at = at.Add(-time.Duration(m.origin.Nanosecond()))
	return nodetime.Set(at, m.wall.Truncate(time.Second).Sub(at.Round(0).Truncate(time.Second))), m.stamp
}

func (m *machine) options(dir string) ClockOptions {
	return ClockOptions{Dir: dir, Now: m.now, Uptime: func() (string, time.Duration) { return strconv.Itoa(m.boots), m.uptime }}
}

// fakeHub takes each batch once, and fails the test if a repeat differs from the first attempt.
type fakeHub struct {
	t    *testing.T
	done chan struct{}

	mu       sync.Mutex
	attempts map[edgebatch.ID]string
	last     edgebatch.ID
	batches  []*edgebatch.Batch
	deaf     bool // batches do not arrive
	mute     bool // answers do not arrive
	refuses  bool // all messages become dead letters
}

func (h *fakeHub) Done() <-chan struct{} { return h.done }
func (h *fakeHub) Close(error)           {}

func (h *fakeHub) SendBatch(_ context.Context, payload []byte) ([]byte, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	b, err := edgebatch.Decode(payload)
	if err != nil {
		h.t.Error(err)
		return nil, err
	}
	content := fmt.Sprint(b.Previous, b.Messages)
	if first, seen := h.attempts[b.ID]; seen && (!b.Repeat || first != content) {
		h.t.Errorf("batch %s came again with Repeat %v as\n%.300s\nafter\n%.300s", b.ID, b.Repeat, content, first)
	}
	if h.attempts[b.ID] = content; h.deaf {
		return nil, errors.New("the link is cut")
	}
	if b.ID != h.last {
		h.last, h.batches = b.ID, append(h.batches, b)
	}
	if h.mute {
		return nil, errors.New("the link is cut")
	}
	if h.refuses {
		return edgebatch.Answer{ID: b.ID, Refused: len(b.Messages)}.Append(nil), nil
	}
	return edgebatch.Answer{ID: b.ID, Appended: len(b.Messages)}.Append(nil), nil
}

func (h *fakeHub) messages() (all []edgebatch.Message) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, b := range h.batches {
		all = append(all, b.Messages...)
	}
	return all
}

// rig runs the steps of a forwarder one at a time, on the test's goroutine.
type rig struct {
	*Forwarder
	t        *testing.T
	options  Options
	appender *eventlog.Appender
	machine  *machine
	hub      *fakeHub
	accepted int64
}

func newRig(t *testing.T, storeBytes int64) *rig {
	r := &rig{t: t, machine: newMachine(today), hub: &fakeHub{t: t, attempts: map[edgebatch.ID]string{}}}
	log, _ := logtest.Start(t, logtest.Options{})
	var err error
	r.appender, err = log.NewAppender(eventlog.AppenderOptions{})
	check(t, err)
	t.Cleanup(r.appender.Close)
	r.options = Options{
		Log: log, Hub: "gw1", Dir: t.TempDir(), StoreBytes: storeBytes,
		Linger: 1, RetryAfter: 1, SweepAfter: time.Hour, TidyAfter: time.Hour,
	}
	r.restart()
	t.Cleanup(func() { r.detach() })
	return r
}

// restart begins again from what is on disk, as after a crash.
func (r *rig) restart() {
	r.t.Helper()
	if r.Forwarder != nil {
		r.detach()
	}
	var err error
	r.options.Clock, err = OpenClock(r.machine.options(r.options.Dir))
	check(r.t, err)
	r.Forwarder, err = Open(r.t.Context(), r.options)
	check(r.t, err)
}

// store appends messages as the devices core does. Each body begins with the priority and a serial number.
func (r *rig) store(priority, n int, ttl time.Duration, bag string) {
	r.t.Helper()
	records := make([]eventlog.Record, n)
	for i := range records {
		headers := []eventlog.Header{
			{Key: device.HeaderBag, Value: []byte(bag)},
			{Key: devices.HeaderAccepted, Value: strconv.AppendInt(nil, r.machine.stamp.UnixMilli(), 10)},
		}
		if ttl > 0 {
			headers = append(headers, eventlog.Header{Key: devices.HeaderTTL, Value: strconv.AppendInt(nil, int64(ttl/time.Second), 10)})
		}
		records[i] = eventlog.Record{Topic: r.queues[priority].topic, Key: []byte("d1"), Headers: headers, Value: fmt.Appendf(nil, "%d %d %200s", priority, r.accepted, "")}
		r.accepted++
	}
	done := make(chan error, 1)
	r.appender.AppendAll(r.t.Context(), records, func(err error) { done <- err })
	check(r.t, <-done)
}

func parseBody(m *edgebatch.Message) (priority int, serial int64) {
	_, _ = fmt.Sscan(string(m.Body), &priority, &serial)
	return priority, serial
}

// turn runs one step, and the attempt that the step begins if the gateway is online.
func (r *rig) turn(online bool) {
	r.t.Helper()
	if r.link, r.retryAt, r.lastSend = nil, (time.Time{}), (time.Time{}); online {
		r.link = r.hub
	}
	check(r.t, r.step(r.t.Context()))
	if r.sending != nil {
		r.ended(<-r.attempts)
	}
	r.publish()
	s := r.Status()
	sum := s.Messages + s.Delivered
	for _, n := range s.Dropped {
		sum += n
	}
	if sum != r.accepted {
		r.t.Fatalf("%d messages were stored, but the status has %d: %+v", r.accepted, sum, s)
	}
}

func (r *rig) drain() Status {
	r.t.Helper()
	r.hub.deaf, r.hub.mute = false, false
	for r.turn(true); r.Status().Messages > 0; {
		r.turn(true)
	}
	return r.Status()
}

func (r *rig) sweepNow() {
	for i := range r.queues {
		r.queues[i].expires = time.Time{}
	}
	r.sweepAt = time.Now()
	r.turn(false)
}

// onDisk returns how many records the topics hold.
func (r *rig) onDisk() (n int64) {
	r.t.Helper()
	for i := range r.queues {
		ranges, err := r.options.Log.Offsets(r.t.Context(), r.queues[i].topic)
		check(r.t, err)
		n += ranges[0].High - ranges[0].Start
	}
	return n
}
