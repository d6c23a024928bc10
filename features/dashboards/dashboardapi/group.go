package dashboardapi

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/features/dashboards/panels"
	"github.com/gemello/gemello/internal/users"
)

// idsPerLookup keeps a query for devices with the longest IDs within the limit of a query's text.
const idsPerLookup = 50

// viewer is the user of a request.
type viewer struct {
	users.User
	// The following are set only for a limited user.
	group   panels.Group
	members group.Members
}

// viewerOf returns the user of a call. The caller must close the result.
func (h *handler) viewerOf(ctx context.Context, c *rest.Call) (viewer, error) {
	if !c.User.Limited() {
		return viewer{User: c.User}, nil
	}
	members, err := group.Watch(ctx, h.Sources.Groups, c.Group.String())
	if err != nil {
		return viewer{}, err
	}
	who := viewer{c.User, panels.Group{Group: c.Group, Epoch: members.Epoch(), Size: members.Len()}, members}
	if err := members.Err(); err != nil {
		who.close()
		return viewer{}, err
	}
	return who, nil
}

func (v viewer) close() {
	if v.members != nil {
		v.members.Close()
	}
}

// otherDevices has the IDs of the devices that a dashboard names, but that do not exist for a user.
type otherDevices map[string]bool

// othersIn looks up the names in a dashboard that are not in the user's group.
func (h *handler) othersIn(ctx context.Context, who viewer, d *definition.Dashboard) (otherDevices, error) {
	if who.members == nil {
		return nil, nil
	}
	names := slices.DeleteFunc(slices.Compact(slices.Sorted(d.AllNames())), func(name string) bool {
		return device.Ref{Device: name}.Valid() != nil || who.members.Has(name)
	})
	others := otherDevices{}
	for chunk := range slices.Chunk(names, idsPerLookup) {
		if err := h.addExisting(ctx, chunk, others); err != nil {
			return nil, fmt.Errorf("cannot find out which parts of the dashboard you may see: %w", err)
		}
	}
	return others, nil
}

// addExisting adds those of the IDs that belong to a device.
func (h *handler) addExisting(ctx context.Context, ids []string, to otherDevices) error {
	q, err := query.Parse("SELECT deviceId FROM devices WHERE deviceId IN ['']")
	if err != nil {
		return err
	}
	in, _ := q.Where.(*query.In)
	in.List = nil
	for _, id := range ids {
		in.List = append(in.List, query.OfString(id))
	}
	for next := new(query.Cursor); next != nil; {
		page, err := h.Sources.Fleet.Query(ctx, q, *next, len(ids)+1)
		if err != nil {
			return err
		}
		for _, row := range page.Rows {
			var found struct{ DeviceID string }
			if err := json.Unmarshal(row, &found); err != nil {
				return err
			}
			to[found.DeviceID] = true
		}
		next = page.Next
	}
	return nil
}

// in reports whether one of the names is that of another device.
func (o otherDevices) in(names iter.Seq[string]) bool {
	if len(o) == 0 {
		return false
	}
	for name := range names {
		if o[name] {
			return true
		}
	}
	return false
}

// without returns a variable whose values and default name no other device.
func (o otherDevices) without(v definition.Variable) definition.Variable {
	isOther := func(value any) bool { return o.in(definition.ValueNames(value)) }
	if v.Values = slices.DeleteFunc(slices.Clone(v.Values), isOther); isOther(v.Default) {
		v.Default = nil
	}
	return v
}
