package api

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/users"
)

// Routing manages where messages go (azure-iot-wire 9). Errors wrap
// device.ErrArgument when the result of a change is invalid, and device.ErrNoObject.
type Routing interface {
	Status(ctx context.Context) (RoutingStatus, error)
	// Apply makes one change of all that the given one holds: what is there of
	// the same name is replaced. When it returns, the change is in force.
	Apply(ctx context.Context, c RoutingChange, a device.Audit) error
	// Delete removes one object; kind is "routes", "enrichments" or "webhooks".
	Delete(ctx context.Context, kind, name string, a device.Audit) error
	// Test says where a message would go and why; nothing is sent.
	Test(ctx context.Context, t RoutingTest) (RoutingVerdict, error)
}

// Route sends the messages of a source that pass a condition to endpoints.
type Route struct {
	Name      string   `json:"name"`
	Source    string   `json:"source,omitempty"`    // "": DeviceMessages
	Condition string   `json:"condition,omitempty"` // "": true
	Endpoints []string `json:"endpoints"`           // events, topic:NAME, webhook:NAME
	Enabled   *bool    `json:"enabled,omitempty"`   // nil: true
	Matched   int64    `json:"matched,omitempty"`   // messages since the cores started
}

// Enrichment adds an application property to the copies for its endpoints.
type Enrichment struct {
	Key       string   `json:"key"`
	Value     string   `json:"value"`
	Endpoints []string `json:"endpoints"`
}

// Webhook is an endpoint that messages are posted to.
type Webhook struct {
	Name string `json:"name"`
	URL  string `json:"url"`
	// Authorization is the value of that header. It is taken and never given;
	// nil keeps what is there as long as the URL stays.
	Authorization *string `json:"authorization,omitempty"`
	Authorized    bool    `json:"authorized,omitempty"` // there is one
	State         string  `json:"state,omitempty"`      // delivering, retrying, idle
	Cause         string  `json:"cause,omitempty"`
	Lag           int64   `json:"lag,omitempty"` // messages that wait
	Delivered     int64   `json:"delivered,omitempty"`
	DeadLetters   int64   `json:"deadLetters,omitempty"`
}

// RoutingChange is a change of a hub's routing.
type RoutingChange struct {
	Fallback *bool `json:"fallback,omitempty"`
	// SystemEvents says whether Event Hubs readers get twin, lifecycle, connection and job events
	// without a route.
	SystemEvents *bool `json:"systemEvents,omitempty"`
	// TwinActivity says whether telemetry writes a twin to the twins topic every minute instead of hourly.
	TwinActivity *bool        `json:"twinActivity,omitempty"`
	Routes       []Route      `json:"routes,omitempty"`
	Enrichments  []Enrichment `json:"enrichments,omitempty"`
	Webhooks     []Webhook    `json:"webhooks,omitempty"`
}

// RoutingStatus is a hub's routing with what it did since the cores started.
type RoutingStatus struct {
	Fallback     bool              `json:"fallback"`
	SystemEvents bool              `json:"systemEvents"`
	TwinActivity bool              `json:"twinActivity"`
	Routes       []Route           `json:"routes"`
	Enrichments  []Enrichment      `json:"enrichments"`
	Webhooks     []Webhook         `json:"webhooks"`
	Endpoints    []RoutingEndpoint `json:"endpoints"`
	Messages     map[string]int64  `json:"messages"` // by what became of them
	ETag         string            `json:"-"`
}

// RoutingEndpoint is where copies of messages go.
type RoutingEndpoint struct {
	Name      string `json:"name"`
	Copies    int64  `json:"copies"`
	Suspended bool   `json:"suspended,omitempty"`
	Cause     string `json:"cause,omitempty"`
	// Waiting is how many copies a webhook has not taken yet, and Oldest when the first of
	// them was made. Other endpoints have a copy as soon as it is made.
	Waiting int64     `json:"waiting"`
	Oldest  time.Time `json:"oldest,omitzero"`
}

// RoutingTest is a message that is asked about.
type RoutingTest struct {
	Source           string            `json:"source,omitempty"`
	DeviceID         string            `json:"deviceId"`
	ModuleID         string            `json:"moduleId,omitempty"`
	Properties       map[string]string `json:"properties,omitempty"`
	SystemProperties map[string]string `json:"systemProperties,omitempty"` // contentType, …
	Body             string            `json:"body,omitempty"`
	// Route, when not nil, is tried alone instead of those of the hub.
	Route *Route `json:"route,omitempty"`
}

// RoutingVerdict says where a message would go.
type RoutingVerdict struct {
	Result string         `json:"result"`
	Routes []RouteVerdict `json:"routes"`
	Copies []RoutedCopy   `json:"copies"`
}

// RouteVerdict says whether a route takes a message, and why.
type RouteVerdict struct {
	Name      string   `json:"name"`
	Matched   bool     `json:"matched"`
	Reason    string   `json:"reason"`
	Endpoints []string `json:"endpoints"`
}

// RoutedCopy is a copy of a message with the headers of its record.
type RoutedCopy struct {
	Topic   string            `json:"topic"`
	Headers map[string]string `json:"headers"`
}

// Bounds of what is sent: a hub's routes with long conditions, and a message
// whose body is text in JSON.
const (
	maxRoutingBody     = 1 << 20
	maxRoutingTestBody = 2 << 20
)

func (a *Admin) routingRoutes() []rest.Route {
	missing := a.o.Routing == nil
	routes := []rest.Route{
		{Method: "GET", Path: "routing", Name: "get_routing", Right: users.ReadHub, Missing: missing, Handle: a.getRouting},
		{Method: "PATCH", Path: "routing", Name: "apply_routing", Right: users.Administer, Missing: missing, Edits: true, Handle: a.applyRouting},
		{Method: "POST", Path: "routing/test", Name: "test_routing", Right: users.ReadHub, Missing: missing, Handle: a.testRouting},
	}
	for _, path := range []string{"routing/routes/{name}", "routing/enrichments/{key}", "routing/webhooks/{name}"} {
		routes = append(routes, rest.Route{Method: "DELETE", Path: path, Name: "delete_routing", Right: users.Administer, Missing: missing, Edits: true, Handle: a.deleteRouting})
	}
	return routes
}

func (a *Admin) getRouting(ctx context.Context, c *rest.Call) error {
	s, err := a.o.Routing.Status(ctx)
	if err != nil {
		return err
	}
	earlier := c.BeforeReply
	c.BeforeReply = func() {
		rest.SetETag(c.W.Header(), s.ETag) // in place of the ETag of a single effect
		if earlier != nil {
			earlier()
		}
	}
	return c.Reply(http.StatusOK, rest.Marshal(s))
}

func (a *Admin) applyRouting(ctx context.Context, c *rest.Call) error {
	var change RoutingChange
	if err := c.Decode(maxRoutingBody, &change); err != nil {
		return err
	}
	if err := a.o.Routing.Apply(ctx, change, c.Audit); err != nil {
		return err
	}
	if resource.RequestOf(ctx).InFolder {
		return c.Empty(http.StatusNoContent) // the status would ask every partition
	}
	return a.getRouting(ctx, c)
}

func (a *Admin) deleteRouting(ctx context.Context, c *rest.Call) error {
	if err := a.o.Routing.Delete(ctx, c.Path[3], c.Path[4], c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}

func (a *Admin) testRouting(ctx context.Context, c *rest.Call) error {
	var t RoutingTest
	if err := c.Decode(maxRoutingTestBody, &t); err != nil {
		return err
	}
	if err := device.ValidID(t.DeviceID); err != nil {
		return fmt.Errorf("deviceId: %w", err)
	}
	v, err := a.o.Routing.Test(ctx, t)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(v))
}
