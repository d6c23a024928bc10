package deviceactor

import (
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
)

// sessionState is the persistent session of a device after the records that this node has
// appended. The core may not have applied them yet, so a client that reconnects at once gets
// its session from here. It is gone when the actor was passivated; by then the core has it.
type sessionState struct {
	generation     string // of the identity; another one begins anew
	expiry         uint32 // 0: it ends with its connection
	subscriptions  string
	disconnectedAt time.Time // when its last connection ended
}

// beginSession decides what the current connection goes on with.
func (d *deviceActor) beginSession(known deviceInfo) Beginning {
	old := d.session
	if old.generation == "" || old.generation != known.Identity.GenerationID {
		old = d.system.storedSession(known)
	}

	persistent := old.expiry > 0
	lifetime := device.PersistentSession{Expiry: old.expiry}

	var b Beginning
	switch {
	case !persistent: // the earlier session ended with its connection
	case lifetime.Expired(old.disconnectedAt, d.system.now()), d.current.Clean:
		b.Ends = true
	default:
		b.Resumed = true
		b.Subscriptions = old.subscriptions
		b.Ends = d.current.Expiry == 0 // the session goes on, but only for this connection
	}

	d.session = sessionState{generation: known.Identity.GenerationID, expiry: d.current.Expiry, subscriptions: b.Subscriptions}
	return b
}

// storedSession is the session as the partition has it. A connection whose end
// nobody noted was cut by the end of a process: that counts from this one's start.
func (sys *System) storedSession(known deviceInfo) sessionState {
	s := sessionState{disconnectedAt: known.Presence.Updated}
	if known.Persistent != nil {
		s.expiry = known.Persistent.Expiry
		s.subscriptions = known.Persistent.Subscriptions
	}
	if ms, ok := host.LifeStart(sys.process); ok && known.Presence.Connected {
		s.disconnectedAt = time.UnixMilli(int64(ms))
	}
	return s
}

func (d *deviceActor) subscriptionsChanged(m *subscriptionsChanged) error {
	if !d.isCurrent(m.Session) {
		return devices.ErrSession
	}
	d.session.subscriptions = m.Subscriptions
	return nil
}

// subscriptionsUnknown has the next connection read the session from the partition.
func (d *deviceActor) subscriptionsUnknown(m *subscriptionsUnknown) {
	if d.isCurrent(m.Session) {
		d.session.generation = ""
	}
}
