package deviceactor

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/gemello/gemello/device"
)

// methodsPerDevice bounds the calls of one device, waiting for it or under way.
// It is below the device actor's mailbox, so that their answers fit.
const methodsPerDevice = 64

// methodOverhead is what a call counts for beside its payload, in bytes.
const methodOverhead = 512

// methodTimeout says that a call has timed out: while it waited for a session, or once it
// was sent, for the device's answer.
type methodTimeout struct {
	rid  string
	sent bool
}

func (*methodTimeout) toItself() {}

// methodCall is one call in a device actor.
type methodCall struct {
	device.MethodCall
	rid   string
	began time.Time
	sent  bool // to the session; else it waits for one
	timer *time.Timer
	reply func(methodEnd)
}

// methodEnd is the device's answer or why there is none.
type methodEnd struct {
	status  int
	payload []byte
	err     error
	stalled bool // see invoked.Stalled
}

// methodQueue holds the calls of one device. It is owned by the actor's goroutine.
type methodQueue struct {
	calls   map[string]*methodCall // by rid
	waiting []*methodCall          // those of calls that were not sent, in order
}

// invoke takes a call: it is sent at once when the client has subscribed, waits
// when it may, and is refused otherwise.
func (d *deviceActor) invoke(ctx actor.Context, m *invoke) {
	sender := ctx.Sender()
	root := ctx.ActorSystem().Root
	c := &methodCall{MethodCall: m.Call, rid: d.system.nextRID(), began: d.system.now(), reply: func(r methodEnd) {
		root.Send(sender, &invoked{Status: r.status, Payload: r.payload, Err: d.system.codec.Pack(r.err), Stalled: r.stalled})
	}}

	q := &d.methods
	if len(q.calls) >= methodsPerDevice {
		c.reply(methodEnd{err: fmt.Errorf("%w: device %s already has %d direct method calls in progress; wait for a call to finish", device.ErrBusy, d.ref, methodsPerDevice)})
		return
	}

	// An owner that cannot commit may have been replaced without knowing it.
	p := d.system.registry.PartitionOf(d.ref.Device)
	if !d.system.registry.MayAnswer(p) {
		c.reply(methodEnd{stalled: true, err: fmt.Errorf("%w: the direct method was not sent because the node that serves the device (partition %d) cannot write to the event log", device.ErrUnavailable, p)})
		return
	}

	if d.sendMethod(c) {
		d.system.underWay.begin(p, c)
		q.add(c)
		return
	}

	wait := d.timeToWait(c)
	if wait <= 0 {
		c.reply(methodEnd{err: d.whyNotCallable(c)})
		return
	}

	d.system.underWay.begin(p, c)
	q.add(c)
	q.waiting = append(q.waiting, c)
	d.startTimer(c, wait)
}

// timeToWait returns how long a call that cannot be sent yet may stay in the queue.
func (d *deviceActor) timeToWait(c *methodCall) time.Duration {
	wait := c.ConnectTimeout
	if d.awaitsTurn(c) {
		wait += c.ResponseTimeout / 2
	}
	if d.mayHaveUnknownSession() {
		wait = max(wait, gatherWithin)
	}
	return wait
}

// notSubscribedError is device.ErrNotOnline for a connected device. Azure has one error code for both cases.
type notSubscribedError struct{}

func (notSubscribedError) Error() string {
	return "the device is connected, but not subscribed to direct methods; register a method handler on the device, or subscribe to the MQTT topic $iothub/methods/POST/#"
}

func (notSubscribedError) Unwrap() error { return device.ErrNotOnline }

// whyNotCallable returns the error for a call that could not be sent.
func (d *deviceActor) whyNotCallable(c *methodCall) error {
	if c.Topic != "" {
		return d.whyNotPublished(c)
	}
	if d.current != nil && !d.features[featureMethods] {
		return notSubscribedError{}
	}
	return device.ErrNotOnline
}

func (q *methodQueue) add(c *methodCall) {
	if q.calls == nil {
		q.calls = make(map[string]*methodCall)
	}
	q.calls[c.rid] = c
}

// sendMethod hands a call to the session.
func (d *deviceActor) sendMethod(c *methodCall) bool {
	if !d.subscribed(c.Topic) || d.awaitsTurn(c) || !d.tell(c.request()) {
		return false
	}

	c.sent = true
	c.Payload = nil
	d.startTimer(c, c.timeToRespond(d.system.now()))
	return true
}

// startTimer starts the time-out of the call's present step.
func (d *deviceActor) startTimer(c *methodCall, after time.Duration) {
	if c.timer != nil {
		c.timer.Stop()
	}

	sys := d.system
	id := d.ref.String()
	timeout := &methodTimeout{rid: c.rid, sent: c.sent}
	c.timer = time.AfterFunc(after, func() { sys.send(id, timeout) })
}

// sendWaiting sends what has waited for the client to subscribe, or for its turn.
func (d *deviceActor) sendWaiting() {
	q := &d.methods
	q.waiting = slices.DeleteFunc(q.waiting, d.sendMethod)
}

// methodAnswered takes the device's answer. One that comes too late finds no call.
func (d *deviceActor) methodAnswered(m *methodAnswer) {
	c := d.methods.calls[m.RID]
	if c == nil || !c.sent {
		d.system.metrics.dropped.WithLabelValues("late").Inc()
		return
	}
	d.endCall(c, methodEnd{status: m.Status, payload: m.Payload})
}

// methodUndelivered ends a call that the connection could not pass on.
func (d *deviceActor) methodUndelivered(m *undelivered) {
	if c := d.methods.calls[m.RID]; c != nil {
		d.endCall(c, methodEnd{err: device.ErrNotOnline})
	}
}

// methodTimedOut ends a call whose time is over.
func (d *deviceActor) methodTimedOut(m *methodTimeout) {
	c := d.methods.calls[m.rid]
	if c == nil || c.sent != m.sent {
		return // the call has ended or was sent while the timeout was on its way
	}

	err := device.ErrNoAnswer
	if !c.sent {
		err = d.whyNotCallable(c)
	}
	d.endCall(c, methodEnd{err: err})
}

// endCall ends a call, and sends the next call that waits for the same response topic.
func (d *deviceActor) endCall(c *methodCall, r methodEnd) {
	d.methods.end(c, r)
	if c.sent && c.Topic != "" {
		d.sendWaiting()
	}
}

func (q *methodQueue) end(c *methodCall, r methodEnd) {
	if c.timer != nil {
		c.timer.Stop()
	}

	delete(q.calls, c.rid)
	if len(q.calls) == 0 {
		q.calls = nil // an empty map keeps its storage, and most devices are idle
	}
	if !c.sent {
		q.waiting = slices.DeleteFunc(q.waiting, func(w *methodCall) bool { return w == c })
	}

	c.reply(r)
}

// sessionEnded fails the calls that the session will not answer any more.
func (q *methodQueue) sessionEnded() {
	for _, c := range q.calls {
		if c.sent {
			q.end(c, methodEnd{err: device.ErrConnection})
		}
	}
}

// stop fails all calls: the actor ends.
func (q *methodQueue) stop() {
	for _, c := range q.calls {
		q.end(c, methodEnd{err: device.ErrUnavailable})
	}
}

// nextRID makes the id of a call, which no earlier call of this or another life
// of a node is likely to have had: a device may answer after a restart.
func (sys *System) nextRID() string {
	return strconv.FormatUint(sys.methodBase+sys.methodSeq.Add(1), 36)
}
