package group

import (
	"time"

	"github.com/gemello/gemello/internal/share"
)

// A group and the memory of its members are charged to the client that joined the group while it
// was empty. Charging each member to its own client would be more exact, but only one user can join
// a group of an account, and the leader chooses the size of the other members' assignments anyway.

// ordinaryGroups is how many groups a client may always have, if there is room for them.
const ordinaryGroups = 16

func newPools(o Options) (places, memory *share.Pool) {
	groups, bytes := int64(o.MaxGroups), int64(o.MaxBytes)
	places = o.Pools.New(share.Options{Name: "kafka-groups", What: "consumer groups", Size: groups, Reserved: groups / 16, Largest: ordinaryGroups})
	memory = o.Pools.New(share.Options{
		Name: "kafka-group-members", What: "members of consumer groups", Bytes: true, Size: bytes, Reserved: bytes / 16, Largest: maxSubscription,
	})
	return places, memory
}

// takePlace takes the place of one group, and drops empty groups if that is necessary. It returns
// nil if the holder has used its share.
func (c *Coordinator) takePlace(h share.Holder) *share.Lease {
	place := c.places.Open(h)
	for !place.TryGrow(1) {
		if !c.evict() {
			c.opts.Refused(place.Grow(1))
			return nil
		}
	}
	return place
}

// vacate drops an empty group that is charged to another holder than the one who is about to join.
func (c *Coordinator) vacate(name string, h share.Holder) {
	if e := c.groups[name]; e != nil && e.idle() && e.place.Holder() != h {
		c.drop(e)
	}
}

// fits reports whether the members of a group may take n more bytes.
func (c *Coordinator) fits(name string, n int) bool {
	memory := c.groups[name].memory
	if err := memory.Grow(int64(n)); err != nil {
		c.opts.Refused(err)
		return false
	}
	memory.Shrink(int64(n))
	return true
}

// charge adds n bytes to those of a group's members; n may be negative.
func (c *Coordinator) charge(name string, n int) {
	memory := c.groups[name].memory
	memory.Resize(memory.Places() + int64(n))
}

// Expel removes all members of a group, and returns the responses to their waiting requests.
func (c *Coordinator) Expel(now time.Time, name string) []Reply {
	e := c.groups[name]
	if e == nil {
		return nil
	}
	switch g := e.group.(type) {
	case *classic:
		for len(g.members) > 0 {
			g.expel(g.members[0])
		}
	case *consumer:
		for _, m := range g.members {
			g.fence(m, now)
		}
	}
	c.drop(e)
	return c.take()
}
