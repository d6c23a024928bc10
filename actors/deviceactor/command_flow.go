package deviceactor

import (
	"context"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// commandFlow is the flow control of commands to the current session. Each command is
// locked by a record of the device log before it is sent. It is owned by the device actor
// and can be rebuilt from the queue.
type commandFlow struct {
	fetching  bool      // a receive is in flight
	more      bool      // the queue may have more commands
	failing   bool      // the last receive has failed
	retrying  bool      // a fetchAgain is due
	unsettled int       // commands that were sent and not settled
	fetchedAt time.Time // when the newest receive was sent
}

// commandWindow is how many commands a session is given before it settles some, unless
// its client takes less.
const commandWindow = 16

// commandWindow is that of the current session.
func (d *deviceActor) commandWindow() int {
	if n := d.current.Commands; n > 0 {
		return min(n, commandWindow)
	}
	return commandWindow
}

// commandsReceived is the core's answer to a receive. The partition may have moved since, and
// then the new owner's actor passes the commands on: they are locked for the session.
type commandsReceived struct {
	Session  string
	Commands []device.Delivery
	Waiting  int // commands that are left in the queue for this session
	Err      *wire.Error
	Tries    int // for which the session was not known yet
}

// Size is what the actor's mailbox counts.
func (m *commandsReceived) Size() int {
	size := methodOverhead
	for i := range m.Commands {
		size += len(m.Commands[i].Body) + len(m.Commands[i].Bag)
	}
	return size
}

// A new owner may not know the session yet that commands are for.
const (
	unknownRetry    = 500 * time.Millisecond
	maxUnknownTries = int(gatherWithin / unknownRetry)
)

// fetchCommands fetches as many commands as the window allows, unless a receive is in
// flight. A full window, or a receive without a reply, blocks no longer than half the time
// of a lock: commands that a client does not settle return to the queue.
func (d *deviceActor) fetchCommands() {
	subscribed := d.features[ingest.FeatureCommands] || d.filters != nil
	if d.current == nil || !subscribed {
		return
	}

	f := &d.commands
	now := d.system.now()
	window := d.commandWindow()
	full := f.unsettled >= window
	overdue := now.Sub(f.fetchedAt) >= d.system.commandLock/2
	if (f.fetching || full) && !overdue {
		f.more = true
		return
	}

	if full {
		f.unsettled = 0
	}
	f.fetching = true
	f.more = false
	f.fetchedAt = now

	room := int64(window - f.unsettled)
	if d.filters == nil {
		d.system.receiveCommands(d.ref, d.current.Session, room, device.Receiver{})
		return
	}

	// The actor must not wait for the core. The read ends with the node.
	to := device.Receiver{OnlyTopics: !d.features[ingest.FeatureCommands]}
	go d.system.matchTopics(d.ref, d.filters, &topicsMatched{session: d.current.Session, room: room, to: to})
}

// receiveCommands has the core lock up to room commands for a session, and sends them to its actor.
func (sys *System) receiveCommands(ref device.Ref, session string, room int64, to device.Receiver) {
	ctx, cancel := context.WithTimeout(sys.ctx, registry.RequestTimeout)
	h := append(devices.ReceiveHeaders(ref, device.Audit{Actor: "device:" + ref.String()}, room, sys.commandLock),
		partition.Header{Key: device.HeaderSession, Value: []byte(session)})
	body, h := devices.ForReceiver(h, to)

	sys.registry.Submit(ctx, device.KindReceive, ref.Device, body, h, func(r partition.Reply) {
		cancel()
		sys.send(ref.String(), &commandsReceived{Session: session, Commands: r.Commands, Waiting: r.Count, Err: sys.codec.Pack(r.Err)})
	})
}

// commandsReceived sends the commands that the core has locked to the current connection.
func (d *deviceActor) commandsReceived(m *commandsReceived) {
	if !d.isCurrent(m.Session) {
		// Unless the session is still to be announced, the core has taken the commands back, or will
		// when their locks end.
		if m.Tries < maxUnknownTries && d.mayHaveUnknownSession() {
			again := *m
			again.Tries++
			d.system.sendAfter(unknownRetry, d.ref.String(), &again)
		}
		return
	}

	f := &d.commands
	f.fetching = false
	if err := d.system.codec.Unpack(m.Err); err != nil {
		d.fetchLater(err)
		return
	}

	f.failing = false
	f.unsettled += len(m.Commands)
	f.more = f.more || m.Waiting > 0
	for i := range m.Commands {
		c := &m.Commands[i]
		d.tell(&ingest.Command{
			Lock: c.Lock, Topic: c.Topic, Bag: c.Bag, Body: c.Body, Packet: c.Packet, Again: c.Again,
			Sequence: c.Sequence, Enqueued: c.Enqueued, Deliveries: c.Deliveries,
		})
	}

	if f.more {
		d.fetchCommands()
	}
}

// refetchDelay is the pause after a receive that has failed.
const refetchDelay = time.Second

// fetchAgain repeats a receive that has failed.
type fetchAgain struct{}

func (*fetchAgain) toItself() {}

// fetchLater schedules another receive. A failed receive may have locked nothing, and then no lock would
// time out to announce the commands again.
func (d *deviceActor) fetchLater(err error) {
	entity := d.ref.String()
	if !d.commands.failing {
		d.system.logger.Warn("cannot fetch a device's cloud-to-device messages; trying again", "device", entity, "err", err)
	}
	d.commands.failing = true

	if !d.commands.retrying {
		d.commands.retrying = true
		d.system.sendAfter(refetchDelay, entity, &fetchAgain{})
	}
}

func (d *deviceActor) fetchAgain() {
	if d.commands.retrying {
		d.commands.retrying = false
		d.fetchCommands()
	}
}

// commandSettled makes room for further commands.
func (d *deviceActor) commandSettled(m *commandSettled) {
	if !d.isCurrent(m.Session) {
		return
	}

	f := &d.commands
	f.unsettled = max(0, f.unsettled-1)
	if f.more && f.unsettled <= d.commandWindow()/2 {
		d.fetchCommands()
	}
}
