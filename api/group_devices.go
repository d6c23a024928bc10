package api

import (
	"context"

	"github.com/gemello/gemello/api/ingroup"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/query"
)

// GroupDevices is [Hub.Identities] and [Hub.Statistics] for the devices that match a condition.
type GroupDevices interface {
	IdentitiesWhere(ctx context.Context, condition query.Expr, after string, limit int) ([]device.Entry, error)
	StatisticsWhere(ctx context.Context, condition query.Expr) (device.Statistics, error)
}

// View returns what the user of a call can see. It is nil, which shows everything, unless the user is limited.
func (a *Admin) View(ctx context.Context, c *rest.Call) *ingroup.View {
	return ingroup.NewView(c.Group, func(deviceID string) (bool, error) {
		if a.o.Groups == nil {
			return false, rest.ErrNotYet
		}
		return a.o.Groups.Has(ctx, c.Group, deviceID)
	})
}

// identities returns a page of the devices that the user can see.
func (a *Admin) identities(ctx context.Context, c *rest.Call, after string, limit int) ([]device.Entry, error) {
	switch {
	case c.Group == nil:
		return a.o.Hub.Identities(ctx, after, limit)
	case a.o.GroupDevices == nil:
		return nil, rest.ErrNotYet
	}
	entries, err := a.o.GroupDevices.IdentitiesWhere(ctx, c.Group.Condition().Where, after, limit)
	view := a.View(ctx, c)
	for i := 0; err == nil && i < len(entries); i++ {
		err = view.HideParents(&entries[i].Identity)
	}
	return entries, err
}

// countDevices counts the devices of a group, or all devices if g is nil.
func (a *Admin) countDevices(ctx context.Context, g *group.Group) (device.Statistics, error) {
	switch {
	case g == nil:
		return a.o.Hub.Statistics(ctx)
	case a.o.GroupDevices == nil:
		return device.Statistics{}, rest.ErrNotYet
	}
	return a.o.GroupDevices.StatisticsWhere(ctx, g.Condition().Where)
}

// statusOfGroup returns the part of a status that does not depend on other devices, with the group's counts.
func (a *Admin) statusOfGroup(ctx context.Context, g *group.Group, whole *Status) Status {
	s := Status{
		Version: whole.Version, Node: whole.Node, Hub: whole.Hub, Started: whole.Started, Hostnames: whole.Hostnames, Listeners: whole.Listeners,
		GenericMQTT: whole.GenericMQTT, Edge: whole.Edge,
	}
	if whole.Devices != nil { // otherwise a partition is out of reach
		if n, err := a.countDevices(ctx, g); err == nil {
			s.Devices = &DeviceCounts{Total: n.Total, Disabled: n.Disabled, Connected: n.Connected}
			return s
		}
	}
	s.Unknown = map[string]string{"devices": "a partition did not respond; try again shortly"}
	return s
}

// replyTwin answers with a twin as the user can see it.
func (a *Admin) replyTwin(ctx context.Context, c *rest.Call, d device.Document) error {
	if err := a.View(ctx, c).HideOthers(&d); err != nil {
		return err
	}
	return replyTwin(c, d)
}

// QueriesOf returns the queries that answer the user of a call, or nil if the node serves none.
func (a *Admin) QueriesOf(c *rest.Call) Queries {
	if c.Group == nil || a.o.Queries == nil {
		return a.o.Queries
	}
	return groupQueries{a.o.Queries, func(ctx context.Context) *ingroup.View { return a.View(ctx, c) }}
}

type groupQueries struct {
	Queries
	view func(context.Context) *ingroup.View
}

func (g groupQueries) Query(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error) {
	view := g.view(ctx)
	limited, err := view.Restrict(q)
	if err != nil {
		return query.Page{}, err
	}
	page, err := g.Queries.Query(ctx, limited, from, limit)
	for i := 0; err == nil && i < len(page.Rows); i++ {
		page.Rows[i], err = view.Row(q, page.Rows[i])
	}
	if err != nil {
		return query.Page{}, err
	}
	page.Plan.Access = []query.Access{} // what a scan has read counts the other devices
	return page, nil
}

// liveOf returns the live queries for the user of a call, or nil if the node serves none.
func (a *Admin) liveOf(c *rest.Call) LiveQueries {
	switch {
	case c.Group == nil:
		return a.o.Live
	case a.o.Live == nil || a.o.Groups == nil:
		return nil
	}
	return groupLive{a.o.Live, a.o.Groups, c.Group}
}

type groupLive struct {
	all    LiveQueries
	finder group.Finder
	group  *group.Group
}

func (g groupLive) Follow(ctx context.Context, q *query.Query, after []device.LogPosition) (LiveQuery, error) {
	return ingroup.Follow(ctx, ingroup.LiveOptions{
		Query: q, Group: g.group, Finder: g.finder, Resumed: len(after) > 0,
		Start: func(ctx context.Context, q *query.Query) (ingroup.LiveQuery, error) { return g.all.Follow(ctx, q, nil) },
	})
}
