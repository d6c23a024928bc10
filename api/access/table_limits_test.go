package access

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestTheStoredFormOfALogin(t *testing.T) {
	c := newCluster(t)
	a := c.node()
	a.add("s", signIn{Login: true, User: PersonName("https://id.test", "1", "ana"), Credential: "rule@1893553445000", Expires: c.time.Add(time.Hour)})
	c.flush(a)
	want := `{"format":1,"signIns":{"s":{"login":true,"user":"sso:ana:b7a3449af134f434","credential":"rule@1893553445000",` +
		`"expires":"2030-01-02T04:04:05Z","used":"2030-01-02T03:04:05Z"}}}`
	if string(c.value) != want {
		t.Errorf("stored as %s", c.value)
	}
	c.time = c.time.Add(59 * time.Minute)
	c.want(c.node(), "s", true) // although it is idle
	c.time = c.time.Add(time.Minute)
	c.want(c.node(), "s", false)
}

func TestPeopleCannotPushLocalUsersOutOfAFullTable(t *testing.T) {
	c := newCluster(t)
	a := c.node()
	for i := range maxPerUser {
		a.add(fmt.Sprint("local ", i), signIn{User: "admin"})
	}
	for i := range maxSignIns {
		id := fmt.Sprintf("%032d", i)
		s := signIn{Login: true, User: PersonName("issuer", id, strings.Repeat("x", 100)), Credential: "0123456789abcdef@1893553445000"}
		a.entries[id] = &entry{signIn: s, expires: sessionFor, used: time.Duration(i + 1)}
	}
	c.time = c.time.Add(time.Second)
	a.add("newest", signIn{User: PersonName("issuer", "newest")})
	c.flush(a)
	if len(a.entries) != maxSignIns || len(c.value) > 700<<10 {
		t.Errorf("%d entries take %d bytes", len(a.entries), len(c.value))
	}
	for i := range maxPerUser {
		c.want(a, fmt.Sprint("local ", i), true)
	}
	c.want(a, "newest", true)
	c.want(a, fmt.Sprintf("%032d", 0), false)
}
