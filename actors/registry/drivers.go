package registry

import (
	"context"
	"errors"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Drivers read telemetry before it is appended, for the devices that have a type. Every protocol, bridge
// and gateway appends through the registry, so all of them are treated alike.
type Drivers interface {
	// Active reports whether the hub has a type. It is called for each message, and must be quick.
	Active() bool
	// Read returns the readings of some messages of one sender, or nil if the sender has no type. Unless
	// wait is set, Read returns ErrWouldWait instead of doing anything slow. For several
	// messages, Read can also return ErrReadSingly.
	Read(ctx context.Context, m *Telemetry, contents []Content, wait bool) (Readings, error)
	// TwinChanged is called before a device learns that its connection or its reported properties are accepted.
	TwinChanged(device.Ref)
}

// Readings is the result of [Drivers.Read].
type Readings interface {
	// Of returns the readings of the message with an index. They stay valid after Release.
	Of(i int) device.Readings
	// Release ends the use of the result. Only messages that were appended count in the statistics.
	Release(appended bool)
}

// ErrWouldWait means that the caller must repeat a call on a goroutine that may wait.
var ErrWouldWait = errors.New("the drivers would have to wait")

// MaxHeldReadings bounds the bytes of readings that a connection holds outside the appender, apart from
// those of one message. Readings can be hundreds of times larger than their message.
const MaxHeldReadings = 2 << 20

// ErrReadSingly means that some messages together exceed [MaxHeldReadings].
var ErrReadSingly = errors.New("the drivers must read these messages one at a time")

// Channel says how telemetry has reached the node.
type Channel uint8

// The channels of telemetry.
const (
	// Session is a connection of the sender to this node.
	Session Channel = iota
	// Sessionless is a single request. The sender may just have changed its twin through another node.
	Sessionless
	// Relay is a bridge or a gateway. Other devices wait while one message is delayed.
	Relay
)

// SetDrivers sets the drivers, or removes them if d is nil.
func (reg *Registry) SetDrivers(d Drivers) { reg.drivers.Store(&d) }

// activeDrivers returns nil if the hub has no types.
func (reg *Registry) activeDrivers() Drivers {
	if d := reg.drivers.Load(); d != nil && *d != nil && (*d).Active() {
		return *d
	}
	return nil
}

func (reg *Registry) twinChanged(ref device.Ref) {
	if d := reg.activeDrivers(); d != nil {
		d.TwinChanged(ref)
	}
}

// appendReadings appends the header with the readings of one message, if its sender has a type.
func (reg *Registry) appendReadings(ctx context.Context, h []eventlog.Header, m *Telemetry) ([]eventlog.Header, error) {
	d := reg.activeDrivers()
	if d == nil {
		return h, nil
	}
	sender := *m // so that only a hub with types allocates it
	read, err := d.Read(ctx, &sender, []Content{{Body: m.Body, Bag: m.Bag}}, true)
	if read == nil {
		return h, err
	}
	defer read.Release(true)
	return append(h, eventlog.Header{Key: device.HeaderReadings, Value: read.Of(0)}), nil
}

// ChangedTwins is the answer of [Registry.TwinsChangedSince].
type ChangedTwins struct {
	Keys     []string // of device.Ref
	Known    bool     // if false, any twin may have changed
	Position int64    // for the next call
}

// TwinsChangedSince returns the twins of a partition that may have changed since the position of an earlier answer.
func (reg *Registry) TwinsChangedSince(ctx context.Context, p int32, position int64) (ChangedTwins, error) {
	return Ask(ctx, reg, p, getChangedTwins{position})
}

type getChangedTwins struct{ Since int64 }

func (q getChangedTwins) Serve(c *devices.Core) (ChangedTwins, error) {
	keys, known := c.ChangedSince(q.Since)
	return ChangedTwins{keys, known, c.Position()}, nil
}
