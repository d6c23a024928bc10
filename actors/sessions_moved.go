package actors

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

// sessionAt is what the actor of a device knows of a connection of another process, so that
// the next owner of the partition can go on with it.
type sessionAt struct {
	Ref      device.Ref
	Session  string
	Offset   int64 // of the record that it has begun; 0: not known yet
	ETag     string
	Status   device.Status
	Expiry   uint32
	Commands int
	Features [featureCount]bool
	Changes  int   // of Features so far
	Desired  int64 // version of the newest desired properties that the client was sent

	attached bool // an actor has taken the session
	closed   bool // and has ended it
}

// sessionsAt are the sessions of a process whose devices are in one partition. It tells
// them to the new owner of the partition, and to the same one when their link was broken.
type sessionsAt struct {
	Process  string
	Sessions []sessionAt
	Last     bool // no more follow
}

// Bounds of telling sessions.
const (
	sessionsAtOnce = 256
	gatherWithin   = 10 * time.Second // the owner knows all sessions then, or their process is gone
	maxHeld        = 16 << 10         // notices of a partition whose sessions are not all known
)

// announce tells the owner of a partition the sessions that this process has there, until
// the owner has taken them or the partition has moved on.
func (c *connections) announce(p int32) {
	n := c.node
	c.mu.Lock()
	defer c.mu.Unlock()
	if cancel := c.telling[p]; cancel != nil {
		cancel()
	}
	ctx, cancel := context.WithCancel(n.ctx)
	c.telling[p] = cancel
	go func() {
		defer cancel()
		for ctx.Err() == nil {
			err := c.tellAll(ctx, p)
			if err == nil {
				return
			}
			n.logger.Debug("cannot report device connections to a partition's owner", "partition", p, "err", err)
			pause.For(ctx, 200*time.Millisecond)
		}
	}()
}

func (c *connections) tellAll(ctx context.Context, p int32) error {
	var all []sessionAt
	c.mu.Lock()
	for _, k := range c.of {
		if k.known.attached && c.node.PartitionOf(k.ref.Device) == p {
			all = append(all, k.known)
		}
	}
	c.mu.Unlock()
	for {
		part := all[:min(len(all), sessionsAtOnce)]
		all = all[len(part):]
		if _, err := c.node.owners.Ask(ctx, p, &sessionsAt{c.node.life, part, len(all) == 0}); err != nil {
			return err
		}
		if len(all) == 0 {
			return nil
		}
	}
}

// getConnected reads what a new owner compares sessions with.
type getConnected struct{ Refs []device.Ref }

type connectedDevice struct {
	Known     bool
	ETag      string
	Status    device.Status
	Connected bool
	Session   string // of the newest connection in the log
	Desired   int64
}

type connectedDevices struct {
	Next    int64 // position of the core
	Devices []connectedDevice
}

func (q getConnected) Serve(c *devices.Core) (connectedDevices, error) {
	all := connectedDevices{c.Position(), make([]connectedDevice, len(q.Refs))}
	for i, ref := range q.Refs {
		info, err := getDeviceInfo{ref}.Serve(c)
		if errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound) {
			continue
		}
		if err != nil {
			return all, err
		}
		all.Devices[i] = connectedDevice{true, info.Identity.ETag, info.Identity.Status, info.Presence.Connected, info.Session, info.Desired}
	}
	return all, nil
}

// resume has a device's actor go on with a session that it doesn't know.
type resume struct {
	sessionAt
	known   connectedDevice
	applied bool               // the core has applied the record of the session
	missed  []partition.Notice // since the owner has the partition
}

func (*resume) toItself() {}

// resumeSessions takes the sessions of a process.
func (n *Node) resumeSessions(ctx context.Context, p int32, m *sessionsAt) error {
	refs := make([]device.Ref, len(m.Sessions))
	for i := range m.Sessions {
		refs[i] = m.Sessions[i].Ref
	}
	known, err := registry.Ask(ctx, n.Registry, p, getConnected{refs})
	if err != nil {
		return err
	}
	if len(known.Devices) != len(refs) {
		return fmt.Errorf("cannot check the device connections: the partition returned %d results for %d connections: %w", len(known.Devices), len(refs), device.ErrUnavailable)
	}
	for i, s := range m.Sessions {
		r := &resume{sessionAt: s, known: known.Devices[i], applied: s.Offset > 0 && s.Offset < known.Next, missed: n.owners.held(p, s.Ref)}
		n.sendHere(s.Ref.String(), r, 0)
	}
	if m.Last {
		n.owners.gathered(p, m.Process)
	}
	return nil
}

// resume makes a session the current one, unless the log has a newer connection.
func (d *deviceActor) resume(m *resume) {
	n := d.node
	newer := m.applied && m.known.Connected && m.known.Session != m.Session && n.alive(m.known.Session)
	if d.current != nil && d.current.Session != m.Session {
		newer = newer || d.offset > m.Offset && m.Offset > 0
		if !newer {
			d.tell(&closeSession{ClosedTakenOver})
			d.endSession()
		}
	}
	if newer {
		n.tellSession(d.ref, m.Session, &closeSession{ClosedTakenOver})
		return
	}
	if d.current == nil {
		d.current = &attach{Session: m.Session, ETag: m.ETag, Status: m.Status, Expiry: m.Expiry, Commands: m.Commands}
		d.session = &sessionState{expiry: m.Expiry} // the next connection reads the rest from the partition
	}
	d.offset = m.Offset
	if m.Changes >= d.change {
		d.features, d.change = m.Features, m.Changes
	}
	if !m.known.Known || m.known.ETag != m.ETag || m.known.Status != m.Status {
		d.tell(&identityChanged{})
	}
	if m.applied && (!m.known.Connected || m.known.Session != m.Session) {
		d.tell(&recordAgain{})
	}
	d.tellMissed(m)
	d.sendWaiting()
	d.fetchCommands()
}

// tellMissed sends the changes of desired properties that the client lacks. If they are
// not known any more it has to connect again, and reads the twin then.
func (d *deviceActor) tellMissed(m *resume) {
	at := m.Desired
	for _, notice := range m.missed {
		if notice.Version == at+1 {
			d.tell(&desiredChanged{notice.Version, notice.Patch})
			at++
		}
	}
	if at < m.known.Desired {
		d.node.logger.Debug("a client missed changes to its twin and must reconnect", "device", d.ref.String(), "has", m.Desired, "newest", m.known.Desired)
		d.tell(&closeSession{ClosedMoved})
	}
}

// recorded notes where in the log a connection has begun. The actor says which connection
// is the current one; if the log has them in another order, the current one is noted again.
func (d *deviceActor) recorded(m *recorded) {
	if d.current != nil && d.current.Session == m.Session {
		d.offset = m.Offset
		d.fetchCommands() // if it was noted again, the core had taken them back
	} else {
		d.newest = max(d.newest, m.Offset)
		d.unknown(m.Session)
	}
	if d.current != nil && d.offset > 0 && d.offset < d.newest {
		d.newest = 0
		d.tell(&recordAgain{})
	}
}

// unknown is called when something is told of a session that is not the current one. If it
// is alive, its gateway was not heard when it told the sessions of the partition.
func (d *deviceActor) unknown(session string) {
	if d.node.owners != nil {
		d.node.tellSession(d.ref, session, &resumeAgain{})
	}
}

// announceOne tells the owner of a partition about a session that it doesn't know.
func (c *connections) announceOne(id string) {
	k := c.get(id)
	if k == nil || c.node.owners == nil {
		return
	}
	var s sessionAt
	c.change(id, func(known *sessionAt) { s = *known })
	if !s.attached {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(c.node.ctx, moveWithin)
		defer cancel()
		if _, err := c.node.owners.Ask(ctx, c.node.PartitionOf(k.ref.Device), &sessionsAt{Process: c.node.life, Sessions: []sessionAt{s}}); err != nil {
			c.node.logger.Debug("cannot report a device connection to a partition's owner", "device", k.ref.String(), "err", err)
		}
	}()
}

// alive reports whether the process of a session is a member.
func (n *Node) alive(session string) bool {
	return n.owners == nil || n.owners.live(registry.ProcessOf(session))
}

// has reports whether this process has the partition of a device.
func (n *Node) has(ref device.Ref) bool {
	return n.owners == nil || n.owners.Here(n.PartitionOf(ref.Device))
}

// tellSession sends what an actor has to say to the gateway of a session. It is false when
// the client can't be reached.
func (n *Node) tellSession(ref device.Ref, session string, m any) bool {
	process := registry.ProcessOf(session)
	if n.owners == nil || process == n.life {
		return n.connections.deliver(session, n.sent(m))
	}
	b, err := n.codec.Encode(m)
	if err != nil {
		return false
	}
	p := n.PartitionOf(ref.Device)
	_, claim := n.owners.ownerNow(p)
	return n.postProcess(process, p, claim, &toSession{ref.String(), session, b}) == nil
}

// forward gives a connection what an actor of another process tells it, and tells the actor
// when that was for nothing.
func (c *connections) forward(t *toSession) {
	m, err := c.node.codec.Decode(t.Message)
	if err != nil || c.deliver(t.Session, m) {
		return
	}
	if c.get(t.Session) == nil {
		c.node.send(t.Entity, &detach{Session: t.Session, At: c.node.now()})
		return
	}
	if call, ok := m.(*methodRequest); ok {
		c.node.send(t.Entity, &undelivered{call.RID})
	}
}
