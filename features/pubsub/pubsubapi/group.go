package pubsubapi

import (
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// reportTimeout limits how long a node waits for the members of a group that another node asks about.
const reportTimeout = 2 * time.Second

// groupQuery limits a clientQuery to the devices of a group, and the sessions of the user who asks.
type groupQuery struct {
	Condition string `json:"condition"`
	User      string `json:"user"`

	members group.Members // on this node
}

// limitTo limits the query to what the user of a call can see.
func (q *clientQuery) limitTo(c *rest.Call) {
	if c.Group != nil {
		q.Group = &groupQuery{Condition: c.Group.String(), User: c.User.Name}
	}
}

// withMembers calls read while this node knows the members of the query's group, if there is a group.
func (o *Options) withMembers(ctx context.Context, q *clientQuery, read func() error) error {
	if q.Group == nil {
		return read()
	}
	var err error
	if q.Group.members, err = group.Watch(ctx, o.Groups, q.Group.Condition); err != nil {
		return err
	}
	defer q.Group.members.Close()
	if err := read(); err != nil {
		return err
	}
	return q.Group.members.Err() // the list would lack devices
}

func (g *groupQuery) has(key state.Key) bool {
	if key.Kind == bus.Device {
		return g.members.Has(device.ParseRef(key.Name).Device)
	}
	return key.Who() == bus.Principal{Kind: bus.User, Name: g.User}
}

// hides reports whether a stored session belongs to a device outside the group, such as an earlier device
// with a member's ID. The query may be nil.
func (g *groupQuery) hides(s *state.Session) bool {
	return g != nil && s.Kind == bus.Device && !group.Owns(g.members, device.ParseRef(s.Name).Device, group.CreationOf(s.Generation))
}

// hideBacklogs clears the backlogs of a limited user's own sessions, which include the messages of all devices.
func hideBacklogs(clients []Client) {
	for i := range clients {
		if clients[i].Kind == bus.User.String() {
			clients[i].Backlog = 0
		}
	}
}

// permitClient refuses a limited user the session of a device outside the group, as if it did not exist.
func (h *handlers) permitClient(ctx context.Context, c *rest.Call, key state.Key) error {
	if c.Group == nil || key.Kind != bus.Device {
		return nil
	}
	has, err := h.Groups.Has(ctx, c.Group, device.ParseRef(key.Name).Device)
	if err == nil && !has {
		err = noSession(key)
	}
	return err
}

// permitTopic refuses a limited user a topic that does not belong to the group.
func (h *handlers) permitTopic(ctx context.Context, c *rest.Call, topic string) error {
	if c.Group == nil {
		return nil
	}
	grant, err := h.Rights.ForRequest(ctx, c.User)
	if err != nil {
		return unavailable(err)
	}
	defer grant.Release()
	if !grant.MayPublish(topic) {
		return fmt.Errorf("%w: you are limited to a group of devices, and can publish only to a topic that those devices alone may use, such as cmnd/DEVICE/POWER", rest.ErrForbidden)
	}
	return nil
}

// clearable returns which retained messages the user of a call may clear. The caller must call release.
func (h *handlers) clearable(ctx context.Context, c *rest.Call) (may func(*bus.Message) bool, release func(), err error) {
	if c.Group == nil {
		return func(*bus.Message) bool { return true }, func() {}, nil
	}
	grant, err := h.Rights.ForRequest(ctx, c.User)
	if err != nil {
		return nil, nil, unavailable(err)
	}
	// Clearing publishes an empty message, which the topic's subscribers get.
	return func(m *bus.Message) bool {
		return (m.From == principalOf(c) || grant.MayRead(m)) && grant.MayPublish(m.Topic)
	}, grant.Release, nil
}
