package deviceactor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/share"
)

// MaxMethodTime is the longest that a call of a method may take.
const MaxMethodTime = device.MaxConnectTimeout + device.MaxResponseTimeout + methodGrace

// methodGrace is how much later than the device actor its caller gives up.
const methodGrace = 5 * time.Second

// newMethodPool returns the pool for the payloads of all calls that this node holds.
func newMethodPool(r *share.Registry) *share.Pool {
	return r.New(share.Options{
		Name: "method-calls", What: "direct method calls", Bytes: true, Size: 64 << 20, Reserved: 8 << 20, Largest: device.MaxMethodPayload + methodOverhead,
	})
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
	if err := c.checkMethod(ctx, ref, &call); err != nil {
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
		// The actor cannot tell a device that is offline from one that does not exist.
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

// checkMethod refuses a call that is invalid, or that cannot reach the device.
func (c *Caller) checkMethod(ctx context.Context, ref device.Ref, call *device.MethodCall) error {
	if err := call.Check(); err != nil {
		return err
	}
	if call.Topic != "" {
		if err := c.topicsReady(); err != nil {
			return err
		}
	}
	return c.CheckCall(ctx, ref, "", false)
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
		if isNotFound(err) {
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
