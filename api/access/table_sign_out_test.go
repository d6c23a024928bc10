package access

import (
	"context"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
)

func (c *cluster) ChangeSignIns(ctx context.Context, _ device.SettingChange, value func() []byte) error {
	return c.StoreSignIns(ctx, value)
}

func (c *cluster) signOut(n *table, owner string) {
	c.t.Helper()
	if err := n.signOut(c.t.Context(), owner, device.SettingChange{}); (err != nil) != c.down {
		c.t.Fatal(err)
	}
}

func TestASignOutAlsoEndsWhatIsNotStoredYet(t *testing.T) {
	c := newCluster(t)
	a, b := c.node(), c.node()
	for _, round := range []string{"1", "2"} {
		b.add("stored"+round, signIn{User: "ana"})
		b.add("code"+round, signIn{User: "ana", Code: true})
		c.flush(b)
		b.add("cut off"+round, signIn{User: "ana"})
		b.add("bob"+round, signIn{User: "bob"})
		c.time = c.time.Add(time.Minute)
		b.add("derived"+round, signIn{User: "ana", parent: "stored" + round})
		c.signOut(a, "ana")
		b.add("late"+round, signIn{User: "ana", parent: "stored" + round})
		b.add("redeemed"+round, signIn{User: "ana", parent: "code" + round})
		b.add("again"+round, signIn{User: "ana"})
		c.flush(b, a)
		for _, n := range []*table{a, b, c.node()} {
			for id, live := range map[string]bool{"stored": false, "cut off": false, "derived": false, "late": false, "redeemed": false, "bob": true, "again": true} {
				c.want(n, id+round, live)
			}
			if _, state := n.redeem("code"+round, "new"); state != codeUsed {
				t.Errorf("the link has the state %d", state)
			}
		}
	}
	c.down = true
	c.signOut(a, "bob") // must fail
}

func TestTheStoredFormOfASignOut(t *testing.T) {
	c := newCluster(t)
	a := c.node()
	c.signOut(a, "forgotten")
	c.time = c.time.Add(24 * time.Hour)
	a.add("s", signIn{User: "bob", Began: c.time, Address: "192.0.2.1"})
	c.signOut(a, "ana")
	c.signOut(a, "ana")
	want := `{"format":1,"signIns":{"s":{"user":"bob","credential":"","expires":"2030-01-03T15:04:05Z","used":"2030-01-03T03:04:05Z",` +
		`"began":"2030-01-03T03:04:05Z","address":"192.0.2.1"}},"signOuts":{"ana":1893639845001}}`
	if string(c.value) != want {
		t.Errorf("stored as %s", c.value)
	}
}
