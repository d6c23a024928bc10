package logserver

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/logserver/access"
)

// joinWithData joins a group with member data of a size, and returns the error code.
func joinWithData(w *wire, group string, size int) int16 {
	req := kmsg.NewPtrJoinGroupRequest()
	req.Group, req.ProtocolType, req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = group, "app", 1_800_000, 1_800_000
	req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: make([]byte, size)}}
	return ask[*kmsg.JoinGroupResponse](w, req, 1).ErrorCode
}

func TestGroupMembersTakeAShareAndLeaveWithTheirUser(t *testing.T) {
	pools := &share.Registry{}
	s := start(t, Options{MaxGroupBytes: 2 << 20, Pools: pools})
	bob := viewer(t, "bob")
	s.SetAccounts("hub", []access.Account{viewer(t, "ana"), bob})
	ana := signedIn(t, s, "ana", "secret")
	for i, want := range []int16{0, 0, kerr.GroupMaxSizeReached.Code, kerr.GroupMaxSizeReached.Code} {
		if got := joinWithData(ana, fmt.Sprint("ana-", i), 500_000); got != want {
			t.Errorf("join %d of ana: error code %d, want %d", i, got, want)
		}
	}
	if got := joinWithData(signedIn(t, s, "bob", "secret"), "bob-0", 500_000); got != 0 {
		t.Errorf("the join of bob: error code %d", got)
	}
	s.SetAccounts("hub", []access.Account{bob})
	if groups, members := s.groups.counts(); groups != 1 || members != 1 || !s.groups.active("bob-0") {
		t.Errorf("%d groups with %d members are left, want only the group of bob", groups, members)
	}
	eventually(t, "the places of ana to be free", func() bool {
		for _, u := range pools.Usage(2) {
			for _, h := range u.Top {
				if h.Holder != share.User("bob") {
					return false
				}
			}
		}
		return true
	})
}

func TestConnectionsAreShared(t *testing.T) {
	s := start(t, Options{
		MaxConnections: 16, Users: []User{{"ana", "secret"}, {"bob", "secret"}, {"root", "secret"}},
		Grants: map[string][]access.Grant{"ana": {{May: access.Read, Prefix: "a"}}, "bob": {{May: access.Read, Prefix: "b"}}},
	})
	for range ordinaryConnections {
		signedIn(t, s, "ana", "secret")
	}
	if resp := login256(t, dial(t, s), "ana", "secret"); resp.ErrorCode == 0 {
		t.Error("ana has more connections than her share")
	}
	for range 20 { // strangers who never sign in
		ask[*kmsg.ApiVersionsResponse](dial(t, s), kmsg.NewPtrApiVersionsRequest(), 0)
	}
	signedIn(t, s, "bob", "secret")
	signedIn(t, s, "root", "secret")
	for h, want := range map[share.Holder]int64{share.User("ana"): ordinaryConnections, share.User("bob"): 1, share.Admin("root"): 1} {
		if got := s.pools.connections.Held(h); got != want {
			t.Errorf("%s has %d connections, want %d", h, got, want)
		}
	}
}
