package amqp

import (
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

var _ ingest.InputSession = (*deviceSession)(nil)

// WatchInputs implements ingest.InputSession.
func (d *deviceSession) WatchInputs(ready func(on bool)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.inputsReady = ready
}

// giveInputs makes a link the one on which a module receives its inputs. Only an edge gateway sends
// anything on the link.
func (d *deviceSession) giveInputs(l *peer.Link) {
	// switchTo replaces the current link, which ends the deliveries on that link.
	switchTo := func(next *peer.Link) {
		if d.inputs != nil && d.inputsReady != nil {
			d.inputsReady(false)
		}
		d.inputs = next
	}
	d.mu.Lock()
	switchTo(l)
	d.mu.Unlock()
	ready := func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.inputs == l && d.inputsReady != nil {
			d.inputsReady(true)
		}
	}
	ended := func() {
		d.mu.Lock()
		if d.inputs == l {
			switchTo(nil)
		}
		d.mu.Unlock()
		d.detached(l)
	}
	if !l.Give(peer.Outbound{Ready: ready, Closed: ended}) {
		ended()
	}
}

// Input implements ingest.InputSession.
func (d *deviceSession) Input(in ingest.Input, done func(device.Outcome)) bool {
	d.mu.Lock()
	l := d.inputs
	d.mu.Unlock()
	if l == nil {
		return false
	}
	m := fromBag(in.Properties, "/devices/"+d.id.device+"/modules/"+d.id.module+"/inputs/"+in.Name, in.Body)
	for i, a := range m.Annotations {
		// Azure's SDKs look for the sender under these names.
		if name, _ := a.Key.(codec.Symbol); name == "connection-device-id" || name == "connection-module-id" {
			m.Annotations[i].Key = "iothub-" + name
		}
	}
	m.Annotations = append(m.Annotations, codec.Pair{Key: codec.Symbol("x-opt-input-name"), Value: in.Name})
	return l.Send(peer.Message{Payload: m.Append(nil), Done: func(s codec.State) { done(outcome(s)) }})
}
