package actors

import (
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/cluster/peers"
)

func TestRulesWaitForEveryNodeThatMayRunAnEarlierBuild(t *testing.T) {
	a := peers.Member{Process: "a-02", Node: "a", Formats: formats, Numbers: true, Sinks: true, Graphs: true, Provisions: true, Edge: true, Activity: true, Latest: true, Alarms: true, MQTT: true, Identity: true, Updates: true, Level: LevelChanges}
	b := peers.Member{Process: "node-b-02", Node: "node-b", Formats: formats, Numbers: true, Sinks: true, Graphs: true, Provisions: true, Edge: true, Activity: true, Latest: true, Alarms: true, MQTT: true, Identity: true, Updates: true, Level: LevelChanges}
	unprotected := b
	unprotected.Level = 0
	alarmless := b
	alarmless.Alarms = false
	edgeless := peers.Member{Process: "node-b-01", Node: "node-b", Formats: formats, Numbers: true, Sinks: true, Graphs: true, Provisions: true}
	earlier := peers.Member{Process: "node-b-01", Node: "node-b", Formats: formats, Numbers: true, Sinks: true, Graphs: true}
	flat := peers.Member{Process: "node-b-01", Node: "node-b", Formats: formats, Numbers: true, Sinks: true}
	sinkless := peers.Member{Process: "node-b-01", Node: "node-b", Formats: formats, Numbers: true}
	old := peers.Member{Process: "node-b-01", Node: "node-b", Formats: 1}
	unnumbered := peers.Member{Process: "node-b-01", Node: "node-b", Formats: formats}
	for name, c := range map[string]struct {
		view       fleetView
		now, later []string // awaited at once, and after absentFor
	}{
		"all are upgraded":          {fleetView{[]peers.Member{a, b}, []string{"a-02", "node-b-02"}, []string{"a-02", "node-b-01"}}, nil, nil},
		"a member is old":           {fleetView{[]peers.Member{a, old}, []string{"a-02"}, nil}, []string{"node-b"}, []string{"node-b"}},
		"a member does not number":  {fleetView{[]peers.Member{a, unnumbered}, []string{"a-02"}, nil}, []string{"node-b"}, []string{"node-b"}},
		"a member has no sinks":     {fleetView{[]peers.Member{a, sinkless}, []string{"a-02"}, nil}, []string{"node-b"}, []string{"node-b"}},
		"a member has no graphs":    {fleetView{[]peers.Member{a, flat}, []string{"a-02"}, nil}, []string{"node-b"}, []string{"node-b"}},
		"a member cannot provision": {fleetView{[]peers.Member{a, earlier}, []string{"a-02"}, nil}, []string{"node-b"}, []string{"node-b"}},
		"a member takes no batches": {fleetView{[]peers.Member{a, edgeless}, []string{"a-02"}, nil}, []string{"node-b"}, []string{"node-b"}},
		"a member has no alarms":    {fleetView{[]peers.Member{a, alarmless}, []string{"a-02"}, nil}, []string{"node-b"}, []string{"node-b"}},
		"a member has only flags":   {fleetView{[]peers.Member{a, unprotected}, []string{"a-02"}, nil}, []string{"node-b"}, []string{"node-b"}},
		"an owner is cut off":       {fleetView{[]peers.Member{a}, []string{"node-b-01"}, nil}, []string{"node-b"}, []string{"node-b"}},
		"a node is down, or moved":  {fleetView{[]peers.Member{a}, []string{"a-02"}, []string{"node-b-01"}}, []string{"node-b"}, nil},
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

func TestAFeaturesGateWaitsForItsLevel(t *testing.T) {
	m := peers.Member{Node: "a", Formats: formats, Numbers: true, Sinks: true, Graphs: true, Provisions: true, Edge: true, Activity: true, Latest: true, Alarms: true, MQTT: true, Identity: true, Updates: true}
	if levelOf(m) != levelLeases-1 {
		t.Errorf("a build with all flags and no number has the level %d", levelOf(m))
	}
	u := upgrade{added: []Gate{{Level: LevelChanges + 1, What: "notes"}}}
	for level, want := range map[int]int{0: 1, LevelChanges: 1, LevelChanges + 1: 0, LevelChanges + 2: 0} {
		m.Level = level
		if got := u.awaited(&fleetView{members: []peers.Member{m}}, time.Time{}); len(got) != want {
			t.Errorf("with a node of the level %d, the gate waits for %v", level, got)
		}
	}
}
