//go:build lives

package lives

import (
	"slices"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// moveDevice gives a device another site from now on.
type moveDevice struct {
	Device string `required:"true" oneof:"m1 m2 m3 s1 s2"`
	Site   string `required:"true"`
}

func (moveDevice) pick(d *dice) []action {
	actions := []action{moveDevice{Device: d.meter(), Site: d.site()}}

	// The old site may have been a mistake, which the owner also corrects in the past.
	if slices.Contains(d.pipelines, model.Sites) && d.chance(3) {
		actions = append(actions, repair{Name: model.Sites, Back: d.repairRange(), Twins: "present"})
	}
	return actions
}

func (a moveDevice) do(l *life) {
	if _, exists := l.model.Devices[a.Device]; !exists {
		return
	}

	l.endTrouble()
	l.confirmReadings()
	l.run(gemello("twin", "patch", a.Device, jsonOf(object{"tags": object{"site": a.Site}})))
	l.model.MoveDevice(a.Device, a.Site, time.Now())
}
