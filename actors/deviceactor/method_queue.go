package deviceactor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/share"
)

// methodsPerDevice bounds the calls of one device, waiting for it or under way.
// It is below the device actor's mailbox, so that their answers fit.
const methodsPerDevice = 64

// newMethodPool returns the pool for the payloads of all calls that this node holds.
func newMethodPool(r *share.Registry) *share.Pool {
	return r.New(share.Options{
		Name: "method-calls", What: "direct method calls", Bytes: true, Size: 64 << 20, Reserved: 8 << 20, Largest: device.MaxMethodPayload + methodOverhead,
	})
}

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
	sender, root := ctx.Sender(), ctx.ActorSystem().Root
	c := &methodCall{MethodCall: m.Call, rid: d.system.nextRID(), began: d.system.now(), reply: func(r methodEnd) {
		root.Send(sender, &invoked{Status: r.status, Payload: r.payload, Err: d.system.codec.Pack(r.err), Stalled: r.stalled})
	}}
	q := &d.methods
	if len(q.calls) >= methodsPerDevice {
		c.reply(methodEnd{err: fmt.Errorf("%w: device %s already has %d direct method calls in progress; wait for a call to finish", device.ErrBusy, d.ref, methodsPerDevice)})
		return
	}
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
	wait := c.ConnectTimeout
	if d.awaitsTurn(c) {
		wait += c.ResponseTimeout / 2
	}
	if d.system.owners != nil && d.system.IsGathering(d.system.registry.PartitionOf(d.ref.Device)) {
		wait = max(wait, gatherWithin) // it may be connected, and this process doesn't know yet
	}
	if wait <= 0 {
		c.reply(methodEnd{err: d.whyNotCallable(c)})
		return
	}
	d.system.underWay.begin(p, c)
	q.add(c)
	q.waiting = append(q.waiting, c)
	d.startTimer(c, wait)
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
	c.sent, c.Payload = true, nil
	d.startTimer(c, c.timeToRespond(d.system.now()))
	return true
}

// startTimer starts the time-out of the call's present step.
func (d *deviceActor) startTimer(c *methodCall, after time.Duration) {
	if c.timer != nil {
		c.timer.Stop()
	}
	sys, id, timeout := d.system, d.ref.String(), &methodTimeout{c.rid, c.sent}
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

// methodUndelivered ends a call that the gateway of the session could not pass on.
func (d *deviceActor) methodUndelivered(m *undelivered) {
	if c := d.methods.calls[m.RID]; c != nil {
		d.endCall(c, methodEnd{err: device.ErrNotOnline})
	}
}

// methodTimedOut ends a call whose time is over.
func (d *deviceActor) methodTimedOut(m *methodTimeout) {
	c := d.methods.calls[m.rid]
	if c == nil || c.sent != m.sent {
		return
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
	if delete(q.calls, c.rid); len(q.calls) == 0 {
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

// Callable reports whether a call of a method would be sent at once, on an MQTT topic unless topic is
// empty. The error is device.ErrNotFound, ErrModuleNotFound, or that of asking.
func (c *Caller) Callable(ctx context.Context, ref device.Ref, topic string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, registry.RequestTimeout)
	defer cancel()
	r, err := ask[*callableReply](ctx, c.system, ref, &callable{topic})
	if err != nil {
		return false, fmt.Errorf("%w: %w", device.ErrUnavailable, err)
	}
	if r.Yes {
		return true, nil
	}
	_, err = c.SealedIdentity(ctx, ref)
	return false, err
}

// InvokeMethod has a device or module run a method and returns its answer. The errors are
// those of MethodCall.Check, device.ErrNotFound, ErrNotOnline, ErrConnection,
// ErrNoAnswer, ErrBadAnswer, or device.ErrBusy and device.ErrUnavailable. When ctx ends first
// the device may have run the method all the same.
func (c *Caller) InvokeMethod(ctx context.Context, ref device.Ref, call device.MethodCall) (device.MethodResult, error) {
	start := c.system.now()
	c.system.metrics.inFlight.Inc()
	r, err := c.invokeMethod(ctx, ref, call)
	c.system.metrics.inFlight.Dec()
	c.system.metrics.calls.WithLabelValues(methodResult(err)).Inc()
	if err != nil {
		return device.MethodResult{}, fmt.Errorf("the direct method call to device %s failed: %w", ref, err)
	}
	c.system.metrics.seconds.Observe(c.system.now().Sub(start).Seconds())
	return r, nil
}

func (c *Caller) invokeMethod(ctx context.Context, ref device.Ref, call device.MethodCall) (device.MethodResult, error) {
	none := device.MethodResult{}
	if err := call.Check(); err != nil {
		return none, err
	}
	if call.Topic != "" {
		if err := c.topicsReady(); err != nil {
			return none, err
		}
	}
	if err := c.CheckCall(ctx, ref, "", false); err != nil {
		return none, err
	}
	memory, err := c.methodBytes.Take(share.FromContext(ctx), int64(len(call.Payload)+methodOverhead))
	if err != nil {
		return none, fmt.Errorf("%w: %w", device.ErrBusy, err)
	}
	defer memory.Release()
	if call.ConnectTimeout > 0 {
		// Nobody waits for a device that does not exist.
		if _, err := c.SealedIdentity(ctx, ref); err != nil {
			return none, err
		}
	}
	r, err := c.askToInvoke(ctx, ref, call)
	if err == nil && r.Stalled {
		r, err = c.invokeAfterStall(ctx, ref, call, r)
	}
	if err != nil {
		return none, err
	}
	failed := c.system.codec.Unpack(r.Err)
	if errors.Is(failed, device.ErrNotOnline) && call.ConnectTimeout <= 0 {
		if _, err := c.SealedIdentity(ctx, ref); err != nil {
			return none, err
		}
	}
	if failed != nil {
		return none, failed
	}
	if call.Topic != "" && len(r.Payload) <= device.MaxMethodPayload {
		r.Payload = device.TopicResponse(r.Payload)
	}
	return device.ReadMethodResult(r.Status, r.Payload)
}

// askToInvoke hands a call to the device's actor and waits for the end of the call.
func (c *Caller) askToInvoke(ctx context.Context, ref device.Ref, call device.MethodCall) (*invoked, error) {
	// The actor keeps the time; this is for the case that its messages are lost.
	limit, cancel := context.WithTimeout(ctx, call.ConnectTimeout+call.ResponseTimeout+methodGrace)
	defer cancel()
	r, err := ask[*invoked](limit, c.system, ref, &invoke{call})
	switch {
	case err == nil:
		return r, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, context.DeadlineExceeded):
		return nil, device.ErrNoAnswer
	case isBusy(err):
		return nil, fmt.Errorf("%w: the device has too many pending operations; try again later", device.ErrBusy)
	}
	return nil, fmt.Errorf("%w: %w", device.ErrUnavailable, err)
}

// stallPause separates the attempts to send a call whose partition does not commit.
const stallPause = 50 * time.Millisecond

// invokeAfterStall waits up to moveWithin for the partition's next commit, then sends a call that
// the actor refused with the reply r. It returns the last refusal if no commit comes.
//
// The caller waits, not the actor, because the partition may move meanwhile and the call must
// then go to the new owner. A refused call never reached the device, so no method runs twice.
func (c *Caller) invokeAfterStall(ctx context.Context, ref device.Ref, call device.MethodCall, r *invoked) (*invoked, error) {
	wait, cancel := context.WithTimeout(ctx, c.system.moveWithin)
	defer cancel()
	for r.Stalled && pause.For(wait, stallPause) {
		// A core answers reads only while its commits are recent, so this read returns after the next one.
		_, err := c.SealedIdentity(wait, ref)
		if errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound) {
			return nil, err
		}
		if err != nil {
			continue
		}
		if r, err = c.askToInvoke(ctx, ref, call); err != nil {
			return nil, err
		}
	}
	if r.Stalled && ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return r, nil
}

// MaxMethodTime is the longest that a call of a method may take.
const MaxMethodTime = device.MaxConnectTimeout + device.MaxResponseTimeout + methodGrace

// methodGrace is how much later than the device actor its caller gives up.
const methodGrace = 5 * time.Second

// MethodResponse is a device's answer to a method.
func (c *Connections) MethodResponse(ref device.Ref, rid string, status int, payload []byte) {
	if len(payload) > device.MaxMethodPayload {
		payload = payload[:device.MaxMethodPayload+1] // enough to be refused
	}
	c.system.send(ref.String(), &methodAnswer{rid, status, payload})
}

// nextRID makes the id of a call, which no earlier call of this or another life
// of a node is likely to have had: a device may answer after a restart.
func (sys *System) nextRID() string {
	return strconv.FormatUint(sys.methodBase+sys.methodSeq.Add(1), 36)
}

// methodResult is the label of a call's end.
func methodResult(err error) string {
	for _, r := range [...]struct {
		err  error
		name string
	}{
		{device.ErrNotOnline, "not_online"}, {device.ErrConnection, "connection_closed"}, {device.ErrNoAnswer, "no_answer"},
		{device.ErrBadAnswer, "bad_answer"}, {device.ErrNotFound, "not_found"}, {device.ErrModuleNotFound, "not_found"}, {device.ErrBusy, "busy"},
		{device.ErrArgument, "invalid"}, {device.ErrFormat, "invalid"}, {device.ErrTooLarge, "invalid"},
		{context.Canceled, "canceled"}, {context.DeadlineExceeded, "canceled"},
	} {
		if errors.Is(err, r.err) {
			return r.name
		}
	}
	if err != nil {
		return "unavailable"
	}
	return "answered"
}
