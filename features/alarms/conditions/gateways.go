package conditions

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// sensorAuth is the auth header of a message that a sensor rule has taken from a gateway's connection.
const sensorAuth = "device;gateway"

// hearGateway reports the current message to the rules about silence as a sign of life of the gateway that has
// forwarded it. Such a gateway may never send a message of its own.
func (e *Evaluator) hearGateway() {
	if e.topic != "" || len(e.listeners) == 0 {
		return
	}

	gateway := e.gateway()
	if gateway == "" {
		return
	}
	for _, l := range e.listeners {
		if l[0].key.x == nil { // the key is the sender
			e.tracker.HeardGateway(l[0].tracked, gateway, e.record.Arrival)
		}
	}
}

// gateway returns the device that has forwarded the current message, or "".
func (e *Evaluator) gateway() string {
	if edge := e.record.Header(device.HeaderGateway); edge != nil {
		return partition.Text(edge)
	}

	// A sensor can also connect by itself. The history has no auth header, so there every message counts.
	auth := partition.Text(e.record.Header(device.HeaderAuth))
	if e.GatewayOf == nil || (auth != sensorAuth && auth != "") {
		return ""
	}
	return e.GatewayOf(partition.Text(e.record.Key))
}
