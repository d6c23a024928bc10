package pubsubapi

import (
	"testing"
	"time"

	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// onlyPump is a group whose only device was created at the Unix millisecond 20.
type onlyPump struct{ group.Members }

func (onlyPump) Created(id string) (time.Time, bool) { return time.UnixMilli(20), id == "pump" }

func TestTheStoredSessionOfAnEarlierDeviceIsHidden(t *testing.T) {
	g := &groupQuery{members: onlyPump{}}
	for _, c := range []struct {
		name, generation string
		hidden           bool
	}{{"pump", "19-1", true}, {"pump/m", "19-2", true}, {"pump", "20-3", false}, {"pump/m", "21-4", false}, {"other", "21-5", true}} {
		var s state.Session
		s.Kind, s.Name, s.Generation = bus.Device, c.name, c.generation
		if got := g.hides(&s); got != c.hidden {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
