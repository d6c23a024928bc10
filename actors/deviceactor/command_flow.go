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
	f := &d.commands
	if d.current == nil || !d.features[ingest.FeatureCommands] && d.filters == nil {
		return
	}
	now, window := d.system.now(), d.commandWindow()
	if (f.fetching || f.unsettled >= window) && now.Sub(f.fetchedAt) < d.system.commandLock/2 {
		f.more = true
		return
	}
	if f.unsettled >= window {
		f.unsettled = 0
	}
	f.fetching, f.more, f.fetchedAt = true, false, now
	sys, ref, session, filters := d.system, d.ref, d.current.Session, d.filters
	room := int64(window - f.unsettled)
	if filters == nil {
		sys.receiveCommands(ref, session, room, device.Receiver{})
		return
	}
	to := device.Receiver{OnlyTopics: !d.features[ingest.FeatureCommands]}
	go func() { // the actor must not wait for the core; the read ends with the node
		ctx, cancel := context.WithTimeout(sys.ctx, registry.RequestTimeout)
		defer cancel()
		var err error
		if to.Topics, err = sys.matchingTopics(ctx, ref, filters); err != nil || to.OnlyTopics && len(to.Topics) == 0 {
			sys.send(ref.String(), &commandsReceived{Session: session, Err: sys.codec.Pack(err)})
			return
		}
		sys.send(ref.String(), &topicsMatched{session, room, to})
	}()
}

// topicsMatched tells the actor which topics in the queue a session has subscribed to.
type topicsMatched struct {
	session string
	room    int64
	to      device.Receiver
}

func (*topicsMatched) toItself() {}

// topicsMatched continues a fetch, unless the session has ended meanwhile. A receive for that session could
// follow the record of the next connection, which would then wait for the commands until their locks end.
func (d *deviceActor) topicsMatched(m *topicsMatched) {
	if d.current != nil && d.current.Session == m.session {
		d.system.receiveCommands(d.ref, m.session, m.room, m.to)
	}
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

func (d *deviceActor) commandsReceived(m *commandsReceived) {
	f := &d.commands
	if d.current == nil || d.current.Session != m.Session {
		// The core has taken them back, or will when their locks end.
		if sys, entity := d.system, d.ref.String(); sys.owners != nil && m.Tries < maxUnknownTries && sys.IsGathering(sys.registry.PartitionOf(d.ref.Device)) {
			again := *m
			again.Tries++
			time.AfterFunc(unknownRetry, func() { sys.send(entity, &again) })
		}
		return
	}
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
	sys, entity := d.system, d.ref.String()
	if !d.commands.failing {
		sys.logger.Warn("cannot fetch a device's cloud-to-device messages; trying again", "device", entity, "err", err)
	}
	d.commands.failing = true
	if !d.commands.retrying {
		d.commands.retrying = true
		time.AfterFunc(refetchDelay, func() { sys.send(entity, &fetchAgain{}) })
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
	if d.current == nil || d.current.Session != m.Session {
		return
	}
	f := &d.commands
	f.unsettled = max(0, f.unsettled-1)
	if f.more && f.unsettled <= d.commandWindow()/2 {
		d.fetchCommands()
	}
}
