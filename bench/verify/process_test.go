package verify

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/gemello/gemello/internal/nodelist"
)

func TestNodesStayOutOfTheUsersListOfRunningNodes(t *testing.T) {
	if env := ProcessOptions(&Options{}, "a").Env; !slices.Contains(env, nodelist.Off) {
		t.Errorf("the environment of a node lacks %s", nodelist.Off)
	}
}

func TestEachProcessHasValidAddressesOfItsOwn(t *testing.T) {
	taken := map[netip.Addr]bool{}
	for pid := range 10_000 {
		for n := range 4 {
			address, err := netip.ParseAddr(loopbackOf(pid, n))
			if err != nil || taken[address] {
				t.Fatalf("address %d of process %d is invalid or taken: %s", n, pid, loopbackOf(pid, n))
			}
			taken[address] = true
		}
	}
}
