package rightsapi

import (
	"context"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/pubsub/rights"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/internal/users"
)

// maxBody is enough for the largest rule, even if JSON escapes each of its characters.
const maxBody = 256 << 10

// Options configure the routes.
type Options struct {
	Rights *rights.Keeper
	// Broker is the node's setting mqtt.broker. Without it, admins can still prepare the rules.
	Broker bool
}

type handler struct{ Options }

// Routes returns the routes of the rules.
func Routes(o Options) []rest.Route {
	h := handler{o}
	return []rest.Route{
		{Method: "GET", Path: "mqtt/rules", Name: "list_mqtt_rules", Right: users.Administer, Handle: h.list},
		{Method: "POST", Path: "mqtt/rules", Name: "create_mqtt_rule", Right: users.Administer, Edits: true, Handle: h.create},
		{Method: "DELETE", Path: "mqtt/rules/{rule}", Name: "delete_mqtt_rule", Right: users.Administer, Edits: true, Handle: h.delete},
		{Method: "GET", Path: "mqtt/rights", Name: "get_mqtt_rights", Right: users.Administer, Handle: h.explain},
	}
}

// Rule is a stored rule.
type Rule struct {
	ID string `json:"id"`
	rules.Rule
	Created time.Time `json:"created,omitzero"`
	Problem string    `json:"problem,omitempty"` // why the rule has no effect
	// Warnings are set only in the response that adds the rule.
	Warnings []string `json:"warnings,omitempty"`
}

// List has all rules of a hub, and the filters that devices have without a rule.
type List struct {
	Rules    []Rule   `json:"rules"`
	Defaults []string `json:"defaults"`
}

// Rights says what a client may do with one topic.
type Rights struct {
	Publish   rules.Decision `json:"publish"`
	Subscribe rules.Decision `json:"subscribe"`
}

func (h handler) list(ctx context.Context, c *rest.Call) error {
	all, err := h.Rights.Rules(ctx)
	if err != nil {
		return err
	}
	list := List{Rules: []Rule{}, Defaults: rules.Defaults()}
	for _, r := range all {
		list.Rules = append(list.Rules, Rule{ID: r.ID, Rule: r.Rule, Created: r.Created, Problem: r.Problem})
	}
	return c.Reply(http.StatusOK, rest.Marshal(list))
}

func (h handler) create(ctx context.Context, c *rest.Call) error {
	var r rules.Rule
	if err := c.Decode(maxBody, &r); err != nil {
		return err
	}
	stored, added, err := h.Rights.Allow(ctx, r, c.Audit)
	if err != nil {
		return err
	}
	out := Rule{ID: stored.ID, Rule: stored.Rule, Created: stored.Created, Warnings: h.Rights.Warnings(ctx, &stored.Rule)}
	if !h.Broker {
		out.Warnings = append(out.Warnings, "the rule has no effect until you set mqtt.broker: true in the configuration and restart the node")
	}
	status := http.StatusOK
	if added && !resource.RequestOf(ctx).DryRun {
		status = http.StatusCreated
	}
	return c.Reply(status, rest.Marshal(out))
}

func (h handler) delete(ctx context.Context, c *rest.Call) error {
	if err := h.Rights.Revoke(ctx, c.Path[4], c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}

func (h handler) explain(ctx context.Context, c *rest.Call) error {
	q := c.R.URL.Query()
	publish, subscribe, err := h.Rights.Explain(ctx, rules.Subject{Device: q.Get("device"), User: q.Get("user"), Login: q.Get("login")}, q.Get("clientId"), q.Get("topic"))
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(Rights{publish, subscribe}))
}
