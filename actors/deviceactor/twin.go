package deviceactor

import (
	"github.com/gemello/gemello/actors/partition"
)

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
