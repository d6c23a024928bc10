package edgeadmin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/users"
)

// Registry reads and changes identities.
type Registry interface {
	Identity(ctx context.Context, ref device.Ref) (device.Entry, error)
	PutIdentity(ctx context.Context, c device.Change) (device.Entry, error)
}

// Queries finds devices.
type Queries interface {
	Query(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error)
}

// Disabled describes a gateway that was disabled together with its children.
type Disabled struct {
	DeviceID string `json:"deviceId"`
	// Children counts the gateway's children, including those that were disabled before.
	Children int64 `json:"children"`
}

const (
	disableWorkers = 16
	disableTries   = 5 // while others change the same identity
)

type disabler struct {
	registry Registry
	queries  Queries
}

// DisableRoutes returns the route that disables a gateway together with its children.
func DisableRoutes(registry Registry, queries Queries) []rest.Route {
	return []rest.Route{{Method: http.MethodPost, Path: "devices/{device}/disable-gateway", Name: "disable_gateway", Right: users.Operate,
		Handle: disabler{registry, queries}.handle}}
}

// handle disables the gateway first, so that the gateway loses its access even if the call fails
// halfway. Repeating the call completes it.
func (d disabler) handle(ctx context.Context, c *rest.Call) error {
	id := c.Path[3]
	if err := device.ValidID(id); err != nil {
		return err
	}
	var request struct{ StatusReason string }
	body, err := c.Body(4 << 10)
	if err == nil && len(body) > 0 {
		err = rest.DecodeJSON(body, &request)
	}
	if err != nil {
		return err
	}
	gateway, err := d.registry.Identity(ctx, device.Ref{Device: id})
	if err != nil {
		return err
	}
	if !gateway.Identity.IoTEdge {
		return fmt.Errorf("%w: %s is not an edge device", device.ErrArgument, id)
	}
	scope, reason := gateway.Identity.DeviceScope, cmp.Or(request.StatusReason, "the gateway and its children were disabled")
	if _, err := d.disable(ctx, id, scope, reason, c.Audit); err != nil {
		return err
	}
	children, err := d.disableChildren(ctx, scope, reason, c.Audit)
	if err != nil {
		return fmt.Errorf("gateway %s is disabled, but not all of its child devices are; repeat the request: %w", id, err)
	}
	return c.Reply(http.StatusOK, rest.Marshal(Disabled{id, children}))
}

func (d disabler) disableChildren(ctx context.Context, scope, reason string, audit device.Audit) (int64, error) {
	q, err := query.Parse("SELECT deviceId FROM devices WHERE ARRAY_CONTAINS(parentScopes, " + string(rest.Marshal(scope)) + ")")
	if err != nil {
		return 0, err
	}
	var children atomic.Int64
	for from := new(query.Cursor); from != nil; {
		page, err := d.queries.Query(ctx, q, *from, 1000)
		if err != nil {
			return 0, err
		}
		var workers errgroup.Group
		workers.SetLimit(disableWorkers)
		for _, row := range page.Rows {
			workers.Go(func() error {
				var child struct{ DeviceID string }
				if err := json.Unmarshal(row, &child); err != nil {
					return err
				}
				found, err := d.disable(ctx, child.DeviceID, scope, reason, audit)
				if found {
					children.Add(1)
				}
				return err
			})
		}
		if err := workers.Wait(); err != nil {
			return 0, err
		}
		from = page.Next
	}
	return children.Load(), nil
}

// disable disables a device if it still exists and still has the scope, as its own or as its
// parent's. It reports whether that is so.
func (d disabler) disable(ctx context.Context, deviceID, scope, reason string, audit device.Audit) (found bool, err error) {
	for try := 1; ; try++ {
		e, err := d.registry.Identity(ctx, device.Ref{Device: deviceID})
		if id := e.Identity; err == nil {
			if id.DeviceScope != scope && !slices.Contains(id.ParentScopes, scope) {
				return false, nil
			}
			if id.Status != device.Disabled {
				id.Status, id.StatusReason = device.Disabled, reason
				_, err = d.registry.PutIdentity(ctx, device.Change{Wanted: id, IfMatch: id.ETag, Audit: audit})
			}
		}
		if errors.Is(err, device.ErrNotFound) {
			return false, nil
		}
		if !errors.Is(err, device.ErrPrecondition) || try == disableTries {
			return err == nil, err
		}
	}
}
