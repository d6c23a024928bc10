package pubsubapi

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
)

// maxPageBytes ends a page of any list early.
const maxPageBytes = 2 << 20

// turnOn is what the routes say without the broker.
const turnOn = "the MQTT broker is off; to turn it on, set mqtt.broker to true on every node, or start the nodes with --mqtt.broker"

// Rights decides which topics a user may use.
type Rights interface {
	// ForRequest returns the rights of a user who need not have an account.
	ForRequest(ctx context.Context, u users.User) (router.Grant, error)
}

// Options are the dependencies of the routes. The zero value is for a node without the broker.
type Options struct {
	// Router returns the node's current router, or nil while the router is not ready. The field is nil
	// without the setting mqtt.broker. Otherwise, all fields but NotReady and MaxMessage are required.
	Router func() *router.Router
	// NotReady returns why Router returns nil. Without a reason, the routes say that the broker is starting.
	NotReady func() error
	Rights   Rights
	Groups   group.Finder
	Node     string // this node's name
	Peers    nodecall.Peers
	// Audit returns when the records are durable in the audit trail.
	Audit func(context.Context, ...device.SettingChange) error
	Now   func() time.Time
	// MaxMessage is the size limit of a published message.
	MaxMessage bus.Limit
}

type handlers struct {
	Options
	admit func(context.Context) (*share.Lease, error)
}

// Routes returns the routes of the broker's status, clients and topics. admit limits how many requests
// search all clients or all recent messages at a time.
func Routes(o Options, admit func(context.Context) (*share.Lease, error)) []rest.Route {
	h := &handlers{o, admit}
	route := func(method, path, name string, right users.Right, handle func(context.Context, *rest.Call, *router.Router) error) rest.Route {
		return rest.Route{Method: method, Path: path, Name: name, Right: right, Group: rest.Filtered, Handle: func(ctx context.Context, c *rest.Call) error {
			r, err := o.router()
			if err != nil {
				return err
			}
			return handle(ctx, c, r)
		}}
	}
	return []rest.Route{
		{Method: http.MethodGet, Path: "mqtt", Name: "mqtt_status", Right: users.ReadTopics, Group: rest.NoDevices, Handle: h.status},
		route(http.MethodGet, "mqtt/clients", "list_mqtt_clients", users.ReadHub, h.listClients),
		route(http.MethodDelete, "mqtt/clients", "delete_mqtt_client", users.Operate, h.deleteClient),
		route(http.MethodGet, "mqtt/topics", "list_mqtt_topics", users.ReadTopics, h.listTopics),
		route(http.MethodGet, "mqtt/messages", "list_mqtt_messages", users.ReadTopics, h.listMessages),
		route(http.MethodPost, "mqtt/publish", "publish_mqtt", users.Operate, h.publish),
		route(http.MethodDelete, "mqtt/retained", "clear_mqtt_retained", users.Operate, h.clearRetained),
	}
}

// router returns the node's router, or an error that says why there is none.
func (o *Options) router() (*router.Router, error) {
	if o.Router == nil {
		return nil, fmt.Errorf("%s%.0w", turnOn, rest.ErrNotYet)
	}
	if r := o.Router(); r != nil {
		return r, nil
	}
	if o.NotReady != nil {
		if err := o.NotReady(); err != nil {
			return nil, unavailable(err)
		}
	}
	return nil, fmt.Errorf("the MQTT broker is starting; try again in a few seconds%.0w", device.ErrUnavailable)
}

// Status is the response to GET mqtt.
type Status struct {
	Enabled bool   `json:"enabled"`
	Problem string `json:"problem,omitempty"` // why the broker does not work
	// The following fields are only for users who may read the hub's status.
	Sessions *int    `json:"sessions,omitempty"` // that are stored
	Retained *int    `json:"retained,omitempty"`
	Usage    []Usage `json:"usage,omitempty"`
}

// Usage says how much of a limit is used.
type Usage struct {
	Name  string `json:"name"`
	Used  int64  `json:"used"`
	Limit int64  `json:"limit"`
}

func (h *handlers) status(_ context.Context, c *rest.Call) error {
	out := Status{Enabled: h.Router != nil}
	if r, err := h.router(); err != nil {
		out.Problem = err.Error()
	} else if c.User.May(users.ReadHub) {
		r.View(func(s *state.State) {
			used, limits := s.Usage(), s.Limits()
			out.Sessions, out.Retained = &used.Sessions, &used.Retained
			out.Usage = []Usage{{"sessionBytes", used.SessionBytes, limits.SessionBytes}, {"retainedBytes", used.RetainedBytes, limits.RetainedBytes}}
		})
	}
	return reply(c, out)
}

// audited records an action in the audit trail, and then calls do. As for a setting, the record comes
// first, and a second record reports a failure.
func (h *handlers) audited(ctx context.Context, c *rest.Call, action, object string, do func() error) error {
	change := device.SettingChange{Setting: "mqtt", Action: action, Object: "mqtt/" + object, Audit: c.Audit}
	if err := h.Audit(ctx, change); err != nil {
		return err
	}
	if err := do(); err != nil {
		settings.AuditFailure(ctx, h.Audit, change)
		return unavailable(err)
	}
	return nil
}

func reply(c *rest.Call, v any) error { return c.Reply(http.StatusOK, rest.Marshal(v)) }

func invalidf(format string, args ...any) error {
	return fmt.Errorf("%w%.0w", fmt.Errorf(format, args...), device.ErrArgument)
}

// unavailable makes a failure of the router or its log a response that asks the client to try again.
func unavailable(err error) error { return fmt.Errorf("%w%.0w", err, device.ErrUnavailable) }
