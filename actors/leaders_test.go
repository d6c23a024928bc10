package actors

import (
	"testing"

	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/cluster/peers"
)

func TestANodeStandsInOnlyForAnOwnerWithoutABroker(t *testing.T) {
	members := []peers.Member{
		{Process: "e", Broker: true}, {Process: "a"}, {Process: "b", Broker: true, Leaving: true},
		{Process: "c", Broker: true, NoLog: true}, {Process: "d", Broker: true},
	}
	for owner, want := range map[string]string{"a": "d", "e": "", "": "", "dead": ""} {
		if got := standInLeader(members, owner); got != want {
			t.Errorf("with the owner %q, %q stands in, want %q", owner, got, want)
		}
	}
}

func TestAClusterIsMixedWhileANodeMayHaveNoLeases(t *testing.T) {
	old := peers.Member{Process: "old", Weight: 1, Numbers: true, Sinks: true, Graphs: true, Provisions: true, Edge: true, Activity: true, Latest: true, Alarms: true, MQTT: true, Identity: true, Updates: true}
	self := old
	self.Process, self.Level = "self", new(Node).level()
	for _, c := range []struct {
		members []peers.Member
		owner   string
		want    lead.View
	}{
		{[]peers.Member{self}, "self", lead.View{HasChair: true}},
		{[]peers.Member{self}, "", lead.View{}},
		{[]peers.Member{self}, "unknown", lead.View{Mixed: true}},
		{[]peers.Member{self, old}, "old", lead.View{Mixed: true}},
		{[]peers.Member{self, old}, "self", lead.View{Mixed: true, HasChair: true}},
	} {
		if got := viewOfMembers(c.members, "self", c.owner); got != c.want {
			t.Errorf("with %d members and the owner %q, the view is %+v, want %+v", len(c.members), c.owner, got, c.want)
		}
	}
}
