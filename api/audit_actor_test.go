package api

import "testing"

func TestAuditFindsAPersonWithoutTheID(t *testing.T) {
	const person = "sso:ana:1f0c5a7e93b2d846"
	for _, c := range []struct {
		actor, filter string
		want          bool
	}{
		{person, "", true},
		{person, person, true},
		{person, "sso:ana", true},
		{person, "sso:an", false},
		{person, "sso:ana:0000000000000000", false},
		{person, "ana", false}, // a local user
		{"device:a:b", "device:a", false},
	} {
		if got := matchesActor(c.actor, c.filter); got != c.want {
			t.Errorf("matchesActor(%q, %q) = %v, want %v", c.actor, c.filter, got, c.want)
		}
	}
}
