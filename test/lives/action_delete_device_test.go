//go:build lives

package lives

import "time"

// deleteDevice deletes a device, and keeps its history.
type deleteDevice struct {
	Device string `required:"true" oneof:"m1 m2 m3 s1 s2"`
}

func (deleteDevice) pick(d *dice) []action {
	device := d.meter()
	actions := append([]action{deleteDevice{Device: device}}, d.sometimes(2, wait{})...)
	if !isSensor(device) && !d.chance(3) {
		actions = append(actions, createDevice{Device: device, Site: d.site()})
	}
	return actions
}

func (a deleteDevice) do(l *life) {
	if _, exists := l.model.Devices[a.Device]; !exists {
		return
	}

	l.endTrouble()
	l.confirmReadings()
	l.run(gemello("device", "delete", a.Device))
	l.model.DeleteDevice(a.Device)

	elapse(time.Second) // until all nodes know that a sensor is gone
}
