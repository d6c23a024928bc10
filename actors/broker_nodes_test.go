package actors

import (
	"testing"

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
