package tryout

import "github.com/gemello/gemello/device"

// gateways says which gateway forwards the messages of a device today, because the history does not.
type gateways struct {
	ofSensor func(deviceID string) string // may be nil
	parents  map[string]string            // the scope of each child device's parent
	edges    map[string]string            // the IDs of the edge devices, by their scopes
}

func (g *gateways) add(id *device.Identity) {
	if id.IoTEdge {
		g.edges[id.DeviceScope] = id.DeviceID
	} else if scopes := id.Scopes(); len(scopes) > 0 {
		g.parents[id.DeviceID] = scopes[0]
	}
}

// of returns the gateway of a device, or "".
func (g *gateways) of(deviceID string) string {
	if scope, isChild := g.parents[deviceID]; isChild {
		return g.edges[scope]
	}
	if g.ofSensor == nil {
		return ""
	}
	return g.ofSensor(deviceID)
}
