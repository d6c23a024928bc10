package allow

import "testing"

func TestCheck(t *testing.T) {
	for _, value := range []string{"privileged", "binds:/srv", "devices:/dev/ttyUSB0", "capabilities:NET_ADMIN", "volumes:db", "host-network"} {
		if err := Check(value); err != nil {
			t.Errorf("%q: %v", value, err)
		}
	}
	for _, value := range []string{"", "all", "Binds", "binds:", "binds:srv", "privileged:true"} {
		if Check(value) == nil {
			t.Errorf("%q was accepted", value)
		}
	}
}

func TestPermits(t *testing.T) {
	l := List{"binds:/srv/", "capabilities:net_admin", HostNamespaces}
	for _, c := range []struct {
		kind, item string
		want       bool
	}{
		{Binds, "/srv", true}, {Binds, "/srv/link", false}, {Binds, "/srv/link/..", false}, {Binds, "", false}, {Volumes, "db", false},
		{Capabilities, "CAP_NET_ADMIN", true}, {Capabilities, "ALL", false}, {HostNetwork, "", true}, {Privileged, "", false},
	} {
		if got := l.Permits(c.kind, c.item); got != c.want {
			t.Errorf("%s %q: got %v", c.kind, c.item, got)
		}
	}
}
