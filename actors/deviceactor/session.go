package deviceactor

import (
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
	d.session.disconnectedAt = d.system.now()
	d.methods.sessionEnded()
}

// Ready tells the device's actor what the session's client has subscribed to. It
// does not block.
func (c *Connections) Ready(ref device.Ref, session string, f ingest.Feature, on bool) {
	change := 0
	var filters *mqtttopic.Set
	c.change(ref, session, func(s *sessionAt) {
		if f < featureCount {
			s.Features[f] = on
		}
		s.Changes++
		change, filters = s.Changes, s.Filters
	})
	c.system.send(ref.String(), &featureChange{session, f, on, change, filters})
}
