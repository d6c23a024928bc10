package cluster

import (
	"cmp"
	"errors"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/prometheus/client_golang/prometheus"
)

// Options of a Cluster. Partitions and DeviceProps are required.
type Options struct {
	// Members is how many processes the hub has, for a metric; nil: this one alone.
	Members func() int

	// Partitions gives the partition of a device id; a negative number means that
	// the id is not valid. It is called from many goroutines.
	Partitions func(deviceID string) int32

	// DeviceProps makes the actor of a device. It and the props' producer run once
	// an activation, outside all locks, and must return soon. A mailbox in
	// the props must take *actor.PoisonPill at any time, and answers a request it
	// has no room for with an error that has a method Busy() bool. Dispatcher and
	// guardian of the props are replaced.
	//
	// An actor with a method Idle() bool is asked before it is passivated, from its
	// own goroutine, and stays when it answers false. It should, as long as it
	// holds a live session. Requests that wait for its answer keep it as well.
	//
	// An actor that is a [Parker] may be parked between two messages, and gets no
	// *actor.Stopping then. The next message goes to a new actor with the same state.
	DeviceProps func(deviceID string) *actor.Props

	// IdleTimeout is how long after its last message an actor is passivated;
	// 0 means 5 minutes. The sweep runs four times in that time.
	IdleTimeout time.Duration

	// RequestTimeout bounds requests whose context has no deadline; 0 means 30 s.
	RequestTimeout time.Duration

	// MaxActivations limits the device actors of this node, running or parked; 0 means
	// 200,000. At the limit, the actors that were idle longest make room. Until there is
	// room, a Request for another device fails with ErrFull. Send ignores the limit,
	// because it carries the news of sessions that a node has admitted already. After a
	// failover, those sessions need their actors even on a full node.
	MaxActivations int

	// MaxRunning is the number of running actors above which actors are parked; 0 means 256.
	MaxRunning int

	// MaxHeld bounds the messages held for one device while its actor starts or
	// stops; 0 means 128.
	MaxHeld int

	// Now is the clock for idle times; nil means time.Now.
	Now func() time.Time

	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil: metrics are kept but not exported
}

func (o Options) withDefaults() (Options, error) {
	var missing []error
	if o.Partitions == nil {
		missing = append(missing, errors.New("internal error: the option Partitions is required; set it to the log's partitioner"))
	}
	if o.DeviceProps == nil {
		missing = append(missing, errors.New("the option DeviceProps is required; set it to the function that creates device actors"))
	}
	if o.IdleTimeout < 0 || o.RequestTimeout < 0 || o.MaxActivations < 0 || o.MaxRunning < 0 || o.MaxHeld < 0 {
		missing = append(missing, errors.New("the options IdleTimeout, RequestTimeout, MaxActivations, MaxRunning and MaxHeld must not be negative; use 0 for the default"))
	}
	o.IdleTimeout = cmp.Or(o.IdleTimeout, 5*time.Minute)
	o.RequestTimeout = cmp.Or(o.RequestTimeout, 30*time.Second)
	o.MaxActivations = cmp.Or(o.MaxActivations, 200_000)
	o.MaxRunning = cmp.Or(o.MaxRunning, 256)
	o.MaxHeld = cmp.Or(o.MaxHeld, 128)
	if o.Members == nil {
		o.Members = func() int { return 1 }
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return o, errors.Join(missing...)
}
