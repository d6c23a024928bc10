package actors

import (
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/cluster/peers"
)

func TestAnUpgradeWaitsForEveryNodeThatMayRunAnEarlierBuild(t *testing.T) {
	a := peers.Member{Process: "a-02", Node: "a", Formats: peers.ReleasedFormats, Level: LevelChanges}
	b := peers.Member{Process: "node-b-02", Node: "node-b", Formats: peers.ReleasedFormats, Level: LevelChanges}
	old := peers.Member{Process: "node-b-01", Node: "node-b", Formats: peers.ReleasedFormats, Level: LevelChanges - 1}
	for name, c := range map[string]struct {
		view       fleetView
		now, later []string // awaited at once, and after absentFor
	}{
		"all are upgraded":         {fleetView{[]peers.Member{a, b}, []string{"a-02", "node-b-02"}, []string{"a-02", "node-b-01"}}, nil, nil},
		"a member is old":          {fleetView{[]peers.Member{a, old}, []string{"a-02"}, nil}, []string{"node-b"}, []string{"node-b"}},
		"an owner is cut off":      {fleetView{[]peers.Member{a}, []string{"node-b-01"}, nil}, []string{"node-b"}, []string{"node-b"}},
		"a node is down, or moved": {fleetView{[]peers.Member{a}, []string{"a-02"}, []string{"node-b-01"}}, []string{"node-b"}, nil},
	} {
		var u upgrade
		start := time.Unix(1000, 0)
		for _, step := range []struct {
			after time.Duration
			want  []string
		}{{0, c.now}, {absentFor - time.Second, c.now}, {absentFor, c.later}} {
			if got := u.awaited(&c.view, start.Add(step.after)); !slices.Equal(got, step.want) {
				t.Errorf("%s, after %v: waits for %v, want %v", name, step.after, got, step.want)
			}
		}
	}
}
