package access

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

// cluster is the clock and the Store that several tables share.
type cluster struct {
	Store
	t      *testing.T
	time   time.Time
	value  []byte
	writes int
	down   bool
}

func newCluster(t *testing.T) *cluster {
	return &cluster{t: t, time: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)}
}

func (c *cluster) SignIns() []byte { return c.value }

func (c *cluster) StoreSignIns(_ context.Context, value func() []byte) error {
	if c.down {
		return errors.New("the log is down")
	}
	c.value = value()
	c.writes++
	return nil
}

func (c *cluster) node() *table { return newTable(c, func() time.Time { return c.time }) }

func (c *cluster) flush(nodes ...*table) {
	c.t.Helper()
	for _, n := range nodes {
		if err := n.flush(c.t.Context()); (err != nil) != c.down {
			c.t.Fatal(err)
		}
	}
}

func (c *cluster) want(n *table, id string, live bool) {
	c.t.Helper()
	if _, ok := n.session(id); ok != live {
		c.t.Errorf("session %s is live: %v", id, ok)
	}
}

func TestTheStoredFormOfSignIns(t *testing.T) {
	c := newCluster(t)
	a := c.node()
	a.add("c", signIn{Code: true, User: "ana", Credential: "id"})
	a.redeem("c", "s")
	a.add("s", signIn{User: "ana", Credential: "id"})
	c.flush(a)
	want := `{"format":1,"signIns":{` +
		`"c":{"code":true,"user":"ana","credential":"id","expires":"2030-01-02T03:14:05Z","used":"2030-01-02T03:04:05Z","session":"s"},` +
		`"s":{"user":"ana","credential":"id","expires":"2030-01-02T15:04:05Z","used":"2030-01-02T03:04:05Z"}}}`
	if string(c.value) != want {
		t.Errorf("stored as %s", c.value)
	}
	c.want(c.node(), "c", false) // a code is not a session
}

func TestNodesShareSessionsAndSignOuts(t *testing.T) {
	c := newCluster(t)
	a, b := c.node(), c.node()
	a.add("1", signIn{User: "ana"})
	b.add("2", signIn{User: "bob"})
	c.flush(a, b)
	c.want(b, "1", true)
	c.want(a, "2", true)
	b.remove("1")
	a.add("3", signIn{User: "ana"})
	c.flush(a, b, a)
	for _, n := range []*table{a, b, c.node()} {
		c.want(n, "1", false)
		c.want(n, "2", true)
		c.want(n, "3", true)
	}
}

func TestChangesWaitForTheLog(t *testing.T) {
	c := newCluster(t)
	a, b := c.node(), c.node()
	a.add("old", signIn{User: "ana"})
	c.flush(a)
	c.down = true
	a.add("new", signIn{User: "ana"})
	a.remove("old")
	c.flush(a)
	c.want(a, "new", true)
	c.down = false
	b.add("other", signIn{User: "bob"})
	c.flush(b)
	c.want(a, "old", false)
	c.flush(a)
	c.want(b, "new", true)
	c.want(b, "old", false)
}

func TestUseOnOneNodeKeepsASessionAliveOnAll(t *testing.T) {
	c := newCluster(t)
	a, b := c.node(), c.node()
	a.add("s", signIn{User: "ana"})
	for range 2 * 3600 {
		c.time = c.time.Add(500 * time.Millisecond)
		a.use("s")
		c.flush(a, b)
	}
	c.want(b, "s", true)
	if c.writes > 65 {
		t.Errorf("an hour of use took %d writes", c.writes)
	}
	c.writes = 0
	for range 30 {
		c.time = c.time.Add(time.Minute)
		c.flush(a, b)
	}
	for _, n := range []*table{a, b, c.node()} {
		c.want(n, "s", false)
	}
	if c.writes > 1 {
		t.Errorf("an idle session took %d writes", c.writes)
	}
}

func TestOnlyOneNodeRedeemsACode(t *testing.T) {
	c := newCluster(t)
	a, b := c.node(), c.node()
	a.add("c", signIn{Code: true, User: "ana"})
	c.flush(a)
	a.redeem("c", "on a")
	b.redeem("c", "on b")
	c.flush(b, a)
	_, onA := a.redeem("c", "on a")
	_, onB := b.redeem("c", "on b")
	if onA != codeUsed || onB != codeGood {
		t.Errorf("the code is %d on a and %d on b", onA, onB)
	}
}

func TestAUserWithTooManySessionsLosesTheLongestIdle(t *testing.T) {
	c := newCluster(t)
	a := c.node()
	a.add("bob", signIn{User: "bob"})
	for i := range maxPerUser + 1 {
		c.time = c.time.Add(time.Second)
		a.use("0")
		a.add(fmt.Sprint(i), signIn{User: "ana"})
	}
	c.flush(a)
	for id, live := range map[string]bool{"bob": true, "0": true, "1": false, "2": true, "64": true} {
		c.want(c.node(), id, live)
	}
}

func TestAllSignInsFitIntoOneRecord(t *testing.T) {
	c := newCluster(t)
	a := c.node()
	for i := range maxSignIns + 50 {
		id := fmt.Sprintf("%032d", i)
		a.entries[id] = &entry{signIn: signIn{Code: true, User: fmt.Sprintf("%064d", i%100), Credential: id, Session: id}, expires: codeFor}
	}
	c.flush(a)
	if len(a.entries) != maxSignIns || len(c.value) > 700<<10 {
		t.Errorf("%d entries take %d bytes", len(a.entries), len(c.value))
	}
}
