package deviceactor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// resume has a device's actor go on with a session that it doesn't know.
type resume struct {
	sessionAt
	known   connectedDevice
	applied bool               // the core has applied the record of the session
	missed  []partition.Notice // since the owner has the partition
}

func (*resume) toItself() {}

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
		applied := s.Offset > 0 && s.Offset < known.Next
		r := &resume{sessionAt: s, known: known.Devices[i], applied: applied, missed: sys.held(p, s.Ref)}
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

// resume makes a session the current one, unless the log has a newer connection.
func (d *deviceActor) resume(m *resume) {
	if d.isReplaced(m) {
		d.system.tellSession(d.ref, m.Session, &closeSession{ClosedTakenOver})
		return
	}

	if d.current != nil && d.current.Session != m.Session {
		d.tell(&closeSession{ClosedTakenOver})
		d.endSession()
	}
	if d.current == nil {
		d.current = &attach{Session: m.Session, ETag: m.ETag, Status: m.Status, Expiry: m.Expiry, Commands: m.Commands}
		d.session = sessionState{expiry: m.Expiry} // the next connection reads the rest from the partition
	}

	d.offset = m.Offset
	if m.Changes >= d.change { // else a change has overtaken the announcement
		d.features = m.Features
		d.filters = m.Filters
		d.change = m.Changes
	}

	d.catchUp(m)
}

// isReplaced reports whether the device has a newer connection than an announced session.
func (d *deviceActor) isReplaced(m *resume) bool {
	// The core has applied the session's record, and then that of another connection. A connection to a
	// dead process does not count.
	laterInLog := m.applied && m.known.Connected && m.known.Session != m.Session
	if laterInLog && d.system.alive(m.known.Session) {
		return true
	}

	// The actor may know a later record than the core did. A session without a record has only just begun.
	hasOther := d.current != nil && d.current.Session != m.Session
	return hasOther && m.Offset > 0 && d.offset > m.Offset
}

// catchUp makes up for what a resumed session has missed while it had no actor.
func (d *deviceActor) catchUp(m *resume) {
	sameIdentity := m.known.Known && m.known.ETag == m.ETag && m.known.Status == m.Status
	if !sameIdentity {
		d.tell(&identityChanged{})
	}

	connectedInLog := m.known.Connected && m.known.Session == m.Session
	if m.applied && !connectedInLog {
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
