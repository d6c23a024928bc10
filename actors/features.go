package actors

import (
	"errors"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

const (
	featureMethods = ingest.FeatureMethods
	featureCount   = ingest.Features
)

// feature notes what the client of the current session has subscribed to.
func (d *deviceActor) feature(m *featureChange) {
	if d.current == nil || d.current.Session != m.Session || m.Feature >= featureCount {
		d.unknown(m.Session)
		return
	}
	if m.Change < d.change {
		return // an announcement was newer
	}
	d.change = m.Change
	d.features[m.Feature] = m.On
	d.filters = m.Filters
	if m.On && m.Feature == featureMethods || d.filters != nil {
		d.sendWaiting()
	}
	if m.On && m.Feature == ingest.FeatureCommands || d.filters != nil {
		d.fetchCommands()
	}
}

// endSession forgets the current session, which has ended or is about to.
func (d *deviceActor) endSession() {
	d.offset, d.change = 0, 0
	d.current = nil
	d.features, d.filters = [featureCount]bool{}, nil
	d.commands = commandFlow{}
	d.session.disconnectedAt = d.node.now()
	d.methods.sessionEnded()
}

// Ready tells the device's actor what the session's client has subscribed to. It
// does not block.
func (n *Node) Ready(ref device.Ref, session string, f ingest.Feature, on bool) {
	change := 0
	var filters *mqtttopic.Set
	n.connections.change(ref, session, func(s *sessionAt) {
		if f < featureCount {
			s.Features[f] = on
		}
		s.Changes++
		change, filters = s.Changes, s.Filters
	})
	n.send(ref.String(), &featureChange{session, f, on, change, filters})
}

// Messages that must not get lost are sent again while a mailbox is full.
const (
	resendDelay = 20 * time.Millisecond
	maxResends  = 100
)

// ownMessage is one that an actor sends to itself: it never leaves the process.
type ownMessage interface{ toItself() }

// sendHere sends a message to the actor of an entity in this process, again and again while
// its mailbox is full. tries is how often that was done already.
func (n *Node) sendHere(entity string, msg any, tries int) {
	if _, own := msg.(ownMessage); !own {
		msg = n.sent(msg)
	}
	err := n.cluster.Send(entity, msg)
	switch {
	case err == nil:
	case isBusy(err) && tries < maxResends:
		time.AfterFunc(resendDelay, func() { n.sendHere(entity, msg, tries+1) })
	default:
		n.CountRefused()
	}
}

// isBusy recognises a full queue, whichever package declares the error.
func isBusy(err error) bool {
	var b interface{ Busy() bool }
	return errors.As(err, &b) && b.Busy()
}
