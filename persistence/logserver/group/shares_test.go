package group

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/internal/share"
)

// bytes returns the memory that is charged for the members of all groups.
func (c *Coordinator) bytes() int { return int(c.memory.Usage(0).Used) }

func TestGroupsAreShared(t *testing.T) {
	c, now := New(Options{MaxGroups: 160}), time.Unix(1, 0)
	joinAll := func(h share.Holder) (joined int) {
		for ; ; joined++ {
			req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
			req.Group, req.RebalanceTimeoutMillis = fmt.Sprint(h.Name, joined), 1000
			req.SubscribedTopicNames, req.Topics = []string{"t"}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
			if c.ConsumerHeartbeat(now, Client{Holder: h}, req).ErrorCode != 0 {
				return joined
			}
		}
	}
	if ana, bob, root := joinAll(share.User("ana")), joinAll(share.User("bob")), joinAll(share.Admin("root")); ana != 140 || bob != 16 || root != 14 {
		t.Errorf("ana, bob and the admin have %d, %d and %d groups, want 140, 16 and 14", ana, bob, root)
	}
	for _, name := range c.names() {
		c.Expel(now, name)
	}
	if groups := c.places.Usage(0).Used; groups != 0 || c.bytes() != 0 {
		t.Errorf("%d groups and %d bytes are left", groups, c.bytes())
	}
	for key, value := range c.Unsaved() {
		if value != nil {
			t.Errorf("%v is still stored", key)
		}
	}
}
