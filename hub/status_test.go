package hub

import (
	"testing"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/api"
)

func TestTheLastNodeStaysReadyWhileItTakesOver(t *testing.T) {
	for _, c := range []struct {
		state                      string
		others, hadOthers, unready bool
	}{
		{"recovering", false, false, true}, // it starts alone
		{"recovering", true, true, false},
		{"starting", false, true, false},
		{"recovering", false, true, false},
		{"catching up", false, true, false},
		{"waiting", false, true, true},
		{"waiting", true, true, false},
	} {
		got := coreComponent(&host.Status{Kind: host.KindDevices, State: c.state}, c.others, c.hadOthers)
		if got.Critical != c.unready || got.State == api.Available {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}
