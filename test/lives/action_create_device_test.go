//go:build lives

package lives

import (
	"maps"
	"slices"
	"time"
)

// createDevice creates a meter whose ID is free.
type createDevice struct {
	Device string `required:"true" oneof:"m1 m2 m3"`
	Site   string `required:"true"`
}

func (createDevice) pick(d *dice) []action {
	return []action{createDevice{Device: oneOf(d, directMeters...), Site: d.site()}}
}

func (a createDevice) do(l *life) {
	if _, exists := l.model.Devices[a.Device]; exists {
		return
	}

	l.endTrouble()
	l.run(gemello("device", "create", a.Device, "--tags", jsonOf(object{"kind": "meter", "site": a.Site}),
		"--primary-key", deviceKey, "--secondary-key", deviceKey))
	l.model.CreateDevice(a.Device, a.Site, time.Now())
}

func (l *life) deviceIDs() []string { return slices.Sorted(maps.Keys(l.model.Devices)) }
