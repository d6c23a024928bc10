package deviceactor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/mqtttopic"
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
	Filters  *mqtttopic.Set // generic MQTT subscriptions; nil without any
	Changes  int            // of Features and Filters so far
	Desired  int64          // version of the newest desired properties that the client was sent
	Features [featureCount]bool

	attached bool // an actor has taken the session
	closed   bool // and has ended it
}

// Announcement are the sessions of a process whose devices are in one partition. It tells
// them to the new owner of the partition, and to the same one when their link was broken.
type Announcement struct {
	Process  string
	Sessions []sessionAt
	Last     bool // no more follow
}

// Bounds of telling sessions.
const (
	sessionsAtOnce = 256
	gatherWithin   = 10 * time.Second // how long a new owner waits for the next batch of sessions
	maxHeld        = 16 << 10         // notices of a partition whose sessions are not all known
)

// AnnounceSessions tells the owner of a partition the sessions that this process has there, until
// the owner has taken them or the partition has moved on.
func (c *Connections) AnnounceSessions(p int32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cancel := c.telling[p]; cancel != nil {
		cancel()
	}
	ctx, cancel := context.WithCancel(c.system.ctx)
	c.telling[p] = cancel
	go func() {
		defer cancel()
		for ctx.Err() == nil {
			err := c.SendSessions(ctx, p)
			if err == nil {
				return
			}
			c.system.logger.Debug("cannot report device connections to a partition's owner", "partition", p, "err", err)
			pause.For(ctx, 200*time.Millisecond)
		}
	}()
}

// SendSessions sends one batch at a time, so the owner's core serves other requests in between.
func (c *Connections) SendSessions(ctx context.Context, p int32) error {
	all := c.sessionIDs(p)
	for {
		batch := all[:min(len(all), sessionsAtOnce)]
		_, err := c.system.owners.Ask(ctx, p, &Announcement{c.system.process, c.describe(p, batch), len(batch) == len(all)})
		if (isBusy(err) || errors.Is(err, device.ErrBusy)) && pause.For(ctx, resendDelay) {
			continue // starting over would make a busy owner busier, and might never reach the end
		}
		if all = all[len(batch):]; err != nil || len(all) == 0 {
			return err
		}
	}
}

// getConnected reads what a new owner compares sessions with.
type getConnected struct{ Refs []device.Ref }

type connectedDevice struct {
	Known      bool
	ETag       string
	Status     device.Status
	Connected  bool
	Session    string // of the newest connection in the log
	Desired    int64
	NoCommands bool // its queue is empty; earlier releases never say so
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
		all.Devices[i] = connectedDevice{true, info.Identity.ETag, info.Identity.Status, info.Presence.Connected, info.Session, info.Desired, info.Presence.Queued == 0}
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

// desiredGap describes the versions of the desired properties that a resumed session may have missed.
type desiredGap struct {
	session     string
	has, newest int64
	held        []partition.Notice
}

func (*desiredGap) toItself() {}

// ResumeSessions takes a batch of the sessions of a process. After an error, the process sends the batch
// again.
//
// The devices are read twice. The core's notices reach only the actors that exist, so a notice between
// the first read and the start of an actor is lost. The second read, which the core serves from its
// cache, finds those changes. Having each actor fetch its commands just in case would cost a record in
// the device log for every session.
func (sys *System) ResumeSessions(ctx context.Context, p int32, m *Announcement) error {
	known, err := sys.readConnected(ctx, p, m.Sessions)
	if err != nil {
		return err
	}
	for i, s := range m.Sessions {
		r := &resume{sessionAt: s, known: known.Devices[i], applied: s.Offset > 0 && s.Offset < known.Next, missed: sys.held(p, s.Ref)}
		if err := sys.mailboxes.Send(s.Ref.String(), r); err != nil {
			return fmt.Errorf("%w: %w", device.ErrBusy, err)
		}
	}
	later, err := sys.readConnected(ctx, p, m.Sessions)
	if err != nil {
		return err
	}
	for i, s := range m.Sessions {
		before, now := &known.Devices[i], &later.Devices[i]
		if now.ETag != before.ETag || now.Status != before.Status {
			err = errors.Join(err, sys.Notify(partition.Notice{Ref: s.Ref, Kind: partition.NoticeIdentity}))
		}
		if now.Desired > before.Desired {
			gap := &desiredGap{session: s.Session, has: before.Desired, newest: now.Desired, held: sys.held(p, s.Ref)}
			err = errors.Join(err, sys.mailboxes.Send(s.Ref.String(), gap))
		}
		if before.NoCommands && !now.NoCommands {
			err = errors.Join(err, sys.Notify(partition.Notice{Ref: s.Ref, Kind: partition.NoticeCommands}))
		}
	}
	if err != nil {
		return fmt.Errorf("%w: %w", device.ErrBusy, err)
	}
	if m.Last || len(m.Sessions) > 1 { // announceOne must not prolong the wait
		sys.gathered(p, m.Process, m.Last)
	}
	return nil
}

func (sys *System) readConnected(ctx context.Context, p int32, sessions []sessionAt) (connectedDevices, error) {
	refs := make([]device.Ref, len(sessions))
	for i := range sessions {
		refs[i] = sessions[i].Ref
	}
	known, err := registry.Ask(ctx, sys.registry, p, getConnected{refs})
	if err == nil && len(known.Devices) != len(refs) {
		err = fmt.Errorf("cannot check the device connections: the partition returned %d results for %d connections: %w", len(known.Devices), len(refs), device.ErrUnavailable)
	}
	return known, err
}

// resume makes a session the current one, unless the log has a newer connection.
func (d *deviceActor) resume(m *resume) {
	newer := m.applied && m.known.Connected && m.known.Session != m.Session && d.system.alive(m.known.Session)
	if d.current != nil && d.current.Session != m.Session {
		newer = newer || d.offset > m.Offset && m.Offset > 0
		if !newer {
			d.tell(&closeSession{ClosedTakenOver})
			d.endSession()
		}
	}
	if newer {
		d.system.tellSession(d.ref, m.Session, &closeSession{ClosedTakenOver})
		return
	}
	if d.current == nil {
		d.current = &attach{Session: m.Session, ETag: m.ETag, Status: m.Status, Expiry: m.Expiry, Commands: m.Commands}
		d.session = sessionState{expiry: m.Expiry} // the next connection reads the rest from the partition
	}
	d.offset = m.Offset
	if m.Changes >= d.change {
		d.features, d.filters, d.change = m.Features, m.Filters, m.Changes
	}
	if !m.known.Known || m.known.ETag != m.ETag || m.known.Status != m.Status {
		d.tell(&identityChanged{})
	}
	if m.applied && (!m.known.Connected || m.known.Session != m.Session) {
		d.tell(&recordAgain{})
	}
	// A change that was held while m was on its way must precede the notices behind m in the mailbox,
	// because a connection ignores a patch that is older than its last patch.
	held := slices.Concat(m.missed, d.system.held(d.system.registry.PartitionOf(d.ref.Device), d.ref))
	d.tellMissed(&desiredGap{session: m.Session, has: m.Desired, newest: m.known.Desired, held: held})
	d.sendWaiting()
	if !m.known.NoCommands {
		d.fetchCommands()
	}
}

// sessionOrphaned tells an actor that its device did not reconnect after the process of its session
// had died. That process sent no detach, so the actor would otherwise stay in memory forever.
type sessionOrphaned struct{}

// ReleaseOrphan lets the actor of a device end, after the process of its session has died.
func (sys *System) ReleaseOrphan(ref device.Ref) {
	if err := sys.mailboxes.Notify(ref.String(), &sessionOrphaned{}); err != nil {
		sys.registry.CountRefused()
	}
}

func (d *deviceActor) sessionOrphaned() {
	if d.current != nil && !d.system.alive(d.current.Session) {
		d.endSession()
	}
}

// tellMissed sends the changes of desired properties that the client lacks. If they are
// not known any more it has to connect again, and reads the twin then.
func (d *deviceActor) tellMissed(m *desiredGap) {
	if d.current == nil || d.current.Session != m.session {
		return
	}
	at := m.has
	for _, notice := range m.held {
		if notice.Version == at+1 {
			d.tell(&desiredChanged{notice.Version, notice.Patch})
			at++
		}
	}
	if at < m.newest {
		d.system.logger.Debug("a client missed changes to its twin and must reconnect", "device", d.ref.String(), "has", m.has, "newest", m.newest)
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
	if d.system.owners != nil {
		d.system.tellSession(d.ref, session, &resumeAgain{})
	}
}

// announceOne tells the owner of a partition about a session that it doesn't know.
func (c *Connections) announceOne(ref device.Ref, id string) {
	p := c.system.registry.PartitionOf(ref.Device)
	sessions := c.describe(p, []string{id})
	if len(sessions) == 0 || c.system.owners == nil {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(c.system.ctx, c.system.moveWithin)
		defer cancel()
		if _, err := c.system.owners.Ask(ctx, p, &Announcement{Process: c.system.process, Sessions: sessions}); err != nil {
			c.system.logger.Debug("cannot report a device connection to a partition's owner", "device", ref.String(), "err", err)
		}
	}()
}

// alive reports whether the process of a session is a member.
func (sys *System) alive(session string) bool {
	return sys.owners == nil || sys.owners.Live(registry.ProcessOf(session))
}

// has reports whether this process has the partition of a device.
func (sys *System) has(ref device.Ref) bool {
	return sys.owners == nil || sys.owners.Here(sys.registry.PartitionOf(ref.Device))
}
