package intake

import (
	"context"
	"errors"
	"runtime"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

const (
	// An ordinary call takes a fraction of slowCall. A sender whose slower calls take more than one part in
	// senderShare of a core, beyond senderCredit, uses the slow lane. After a slow call has exceeded a limit,
	// its sender uses that lane for failedFor. An exception costs only its own message.
	slowCall     = 2 * time.Millisecond
	senderShare  = 20
	senderCredit = time.Second
	failedFor    = time.Minute
	// The slow lane may use one part in slowShare of a core, and may be slowCredit ahead of that rate.
	slowShare  = 10
	slowCredit = 2 * time.Second
	// laneTimeout is how long a message waits for the slow lane before its decoder is skipped.
	laneTimeout = 20 * time.Second
)

var errSkipped = errors.New("the hub has skipped the decoder, because this device's recent messages made it run too long")

// decoders runs the JavaScript decoders of all types.
//
// Ordinary calls share one place for each core. A sender whose calls are slow moves to the slow lane, which
// runs one call at a time, and rests long enough to stay within its share of the CPU. So a decoder that
// loops on some messages delays only the devices that send them.
type decoders struct {
	o      *Options
	places chan struct{}
	lane   chan struct{} // has an element while the slow lane is in use
	// rested is when the slow lane has made up for its calls. Only the holder of the lane uses it.
	rested time.Time
}

func newDecoders(o *Options) *decoders {
	return &decoders{o: o, places: make(chan struct{}, runtime.GOMAXPROCS(0)), lane: make(chan struct{}, 1)}
}

// calls implements [sql.Functions] for the messages of one sender.
type calls struct {
	*decoders
	ctx           context.Context
	sender        *sender
	relayed, wait bool
	// err says why the messages must not be appended now.
	err error
}

func (c *calls) Call(call *sql.UserCall) (windows.Value, error) {
	if !c.wait {
		c.err = registry.ErrWouldWait
		return windows.Value{}, c.err
	}
	now, _ := c.o.Now()
	if failing := now.UnixNano() < c.sender.failingUntil.Load(); failing || now.Add(senderCredit).UnixNano() < c.sender.rested.Load() {
		// A bridge or a gateway carries the messages of other devices too, so a loop must not hold it up.
		return c.inSlowLane(call, !failing || !c.relayed)
	}
	c.places <- struct{}{} // the calls that hold the places have a time limit
	defer func() { <-c.places }()
	v, _, err := c.run(call)
	return v, err
}

func (c *calls) run(call *sql.UserCall) (windows.Value, time.Duration, error) {
	v, took, err := c.o.Run(call)
	if took >= slowCall {
		now, _ := c.o.Now()
		rested := max(c.sender.rested.Load(), now.UnixNano()) + int64(senderShare*took)
		if _, exceeded := errors.AsType[*sql.Runaway](err); exceeded {
			c.sender.failingUntil.Store(now.Add(failedFor).UnixNano())
		}
		c.sender.rested.Store(min(rested, now.Add(failedFor).UnixNano()))
	}
	return v, took, err
}

// inSlowLane skips the call if the lane is busy or resting, and the caller is not patient.
func (c *calls) inSlowLane(call *sql.UserCall, patient bool) (windows.Value, error) {
	var timeout time.Duration
	if patient {
		timeout = laneTimeout
	}
	ctx, cancel := context.WithTimeout(c.ctx, timeout)
	defer cancel()
	select {
	case c.lane <- struct{}{}: // a free lane is taken even without patience
	default:
		select {
		case c.lane <- struct{}{}:
		case <-ctx.Done():
			return c.skip()
		}
	}
	defer func() { <-c.lane }()
	now, _ := c.o.Now()
	if c.rested.Before(now) {
		c.rested = now
	}
	if rest := c.rested.Sub(now) - slowCredit; rest > timeout || rest > 0 && !c.o.Sleep(ctx, rest) {
		return c.skip()
	}
	v, took, err := c.run(call)
	c.rested = c.rested.Add(slowShare * took)
	return v, err
}

// skip stores the message without readings, unless its connection has ended and the device will send it again.
func (c *calls) skip() (windows.Value, error) {
	c.err = c.ctx.Err()
	return windows.Value{}, errSkipped
}
