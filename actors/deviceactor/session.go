package deviceactor

import (
	"context"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

const (
	featureMethods = ingest.FeatureMethods
	featureCount   = ingest.Features
)

// isCurrent reports whether a session is the actor's current session.
func (d *deviceActor) isCurrent(session string) bool {
	return d.current != nil && d.current.Session == session
}

// attach makes the connection the session; the one before it is closed (azure-iot-wire
// 2.1). The connection has verified the credential against the identity; if that has changed
// since, it has to do so again.
func (d *deviceActor) attach(m *attach) *attachReply {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	info, err := d.system.lookup(ctx, d.ref)
	if err != nil {
		return &attachReply{Err: d.system.codec.Pack(err)}
	}
	if info.Identity.ETag != m.ETag || info.Identity.Status != m.Status {
		return &attachReply{Outdated: true}
	}

	if d.current != nil {
		if d.current.Session != m.Session { // else the answer to an earlier attempt was lost
			d.tell(&closeSession{ClosedTakenOver})
		}
		d.endSession()
	}

	d.current = m
	return &attachReply{Beginning: d.beginSession(info)}
}

// detach ends the current session. The late end of a replaced connection changes nothing.
func (d *deviceActor) detach(m *detach) {
	if !d.isCurrent(m.Session) {
		return
	}

	if m.Expiry != nil {
		d.session.expiry = *m.Expiry
	}
	d.endSession()
	d.session.disconnectedAt = m.At
}

// feature notes what the client of the current session has subscribed to.
func (d *deviceActor) feature(m *featureChange) {
	if !d.isCurrent(m.Session) || m.Feature >= featureCount {
		d.unknown(m.Session)
		return
	}
	if m.Change < d.change {
		return // an announcement was newer
	}

	d.change = m.Change
	d.features[m.Feature] = m.On
	d.filters = m.Filters

	// A generic filter may match the topic of any waiting call or command.
	hasFilters := d.filters != nil
	if hasFilters || (m.On && m.Feature == featureMethods) {
		d.sendWaiting()
	}
	if hasFilters || (m.On && m.Feature == ingest.FeatureCommands) {
		d.fetchCommands()
	}
}

// endSession forgets the current session, which has ended or is about to.
func (d *deviceActor) endSession() {
	d.current = nil
	d.offset = 0
	d.features = [featureCount]bool{}
	d.filters = nil
	d.change = 0

	d.commands = commandFlow{}
	d.session.disconnectedAt = d.system.now()
	d.methods.sessionEnded()
}

// recorded notes where in the log a connection has begun. The actor says which connection
// is the current one; if the log has them in another order, the current one is noted again.
func (d *deviceActor) recorded(m *recorded) {
	if d.isCurrent(m.Session) {
		d.offset = m.Offset
		d.fetchCommands() // if it was noted again, the core had taken them back
	} else {
		d.newest = max(d.newest, m.Offset)
		d.unknown(m.Session)
	}

	replacedInLog := d.offset > 0 && d.offset < d.newest
	if d.current != nil && replacedInLog {
		d.newest = 0
		d.tell(&recordAgain{})
	}
}

// unknown is called when something is told of a session that is not the current one. If it
// is alive, its process was not heard when it told the sessions of the partition.
func (d *deviceActor) unknown(session string) {
	if d.system.owners != nil {
		d.system.tellSession(d.ref, session, &resumeAgain{})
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
