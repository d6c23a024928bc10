package deviceactor

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// How a twin's changes reach the device.
//
// The devices core stores the twin, and applies each patch in log order. The actor keeps no copy. Its part
// is that a connected client gets every version of the desired properties once, and in order:
//
//  1. The core sends the actor a notice with the patch and its version, and the actor tells the connection.
//  2. The connection remembers the newest version that it has sent, and drops a repeated patch.
//  3. When the partition moves, the connection announces that version. The new actor sends the patches that
//     were held meanwhile. If one is missing, the actor closes the connection.

// tellDesired sends a change of the desired properties to the current connection.
func (d *deviceActor) tellDesired(m partition.Notice) {
	d.tell(&desiredChanged{Version: m.Version, Patch: m.Patch})
}

// deliverDesired passes a change on to a client, unless the client has it. A new owner repeats some changes.
func (c *Connections) deliverDesired(ref device.Ref, id string, client Client, m *desiredChanged) {
	var sent int64
	c.change(ref, id, func(s *sessionAt) {
		sent = s.Desired
		s.Desired = max(sent, m.Version)
	})

	if m.Version > sent {
		client.DesiredChanged(m.Version, m.Patch)
	}
}

// desiredGap describes the versions of the desired properties that a resumed session may have missed.
type desiredGap struct {
	session     string
	has, newest int64
	held        []partition.Notice
}

func (*desiredGap) toItself() {}

// tellMissed sends the changes of desired properties that the client lacks. If they are
// not known any more it has to connect again, and reads the twin then.
func (d *deviceActor) tellMissed(m *desiredGap) {
	if !d.isCurrent(m.session) {
		return
	}

	at := m.has
	for _, notice := range m.held {
		if notice.Version == at+1 {
			d.tellDesired(notice)
			at++
		}
	}

	if at < m.newest {
		d.system.logger.Debug("a client missed changes to its twin and must reconnect", "device", d.ref.String(), "has", m.has, "newest", m.newest)
		d.tell(&closeSession{ClosedMoved})
	}
}
