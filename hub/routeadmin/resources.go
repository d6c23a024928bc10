package routeadmin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/users"
)

// etagOf hashes a stored form, in which the secrets are sealed.
func etagOf(stored any) string { return resource.Sum(rest.Marshal(stored)) }

// routingKinds are the kinds of resources that make up a routing.
var routingKinds = []resource.Kind{resource.Webhook, resource.Route, resource.Enrichment, resource.Routing}

// resourcesOf describes the parts of a routing that have one of these kinds. The switches exist only while
// one is not at its default.
func (a Routing) resourcesOf(r devices.Routing, kinds ...resource.Kind) map[resource.Ref]*resource.Resource {
	all := map[resource.Ref]*resource.Resource{}
	add := func(described *resource.Resource, stored any) {
		described.ETag = etagOf(stored)
		all[described.Ref] = described
	}

	for _, kind := range kinds {
		switch kind {
		case resource.Route:
			for _, route := range r.Canonical().Routes {
				add(DescribeRoute(route), route)
			}
		case resource.Enrichment:
			for _, e := range r.Enrichments {
				add(DescribeEnrichment(e), e)
			}
		case resource.Webhook:
			for i, w := range r.Webhooks {
				add(a.describeStoredWebhook(&r, i), w)
			}
		case resource.Routing:
			word := map[bool]string{true: "on", false: "off"}
			s := Switches{SwitchesName, word[!r.NoFallback], word[!r.HideSystemEvents], word[!r.HourlyTwinActivity]}
			if s != DefaultSwitches() {
				add(s.Describe(), s)
			}
		}
	}
	return all
}

// describeStoredWebhook opens the secrets of the webhook at index i, and describes the webhook.
func (a Routing) describeStoredWebhook(r *devices.Routing, i int) *resource.Resource {
	w := r.Webhooks[i]
	address, addressErr := webhookAddress(a.Sealer, &w)
	authorization, err := a.authorization(r, i)

	described := DescribeWebhook(w.Name, address, authorization)
	if err != nil || addressErr != nil {
		described.Problem = "the webhook's secrets cannot be read; apply the webhook again"
	}
	return described
}

// Sources lists the four kinds of the routing. configured is the routing of the node's configuration.
func (a Routing) Sources(configured *api.RoutingChange, limits map[resource.Kind]int) (sources []resource.Source) {
	names := map[resource.Kind][]string{}
	for _, ref := range refsOf(configured) {
		names[ref.Kind] = append(names[ref.Kind], ref.Name)
	}

	for _, kind := range routingKinds {
		list := func(context.Context, users.User) ([]*resource.Resource, error) {
			stored, err := a.Node.Routing()
			return slices.Collect(maps.Values(a.resourcesOf(stored, kind))), err
		}
		sources = append(sources, resource.Source{Kind: kind, Right: users.ReadHub, List: list, Limit: limits[kind], Configured: names[kind]})
	}
	return sources
}

func refsOf(c *api.RoutingChange) (refs []resource.Ref) {
	if cmp.Or(c.Fallback, c.SystemEvents, c.TwinActivity) != nil {
		refs = append(refs, resource.Routing.Named(SwitchesName))
	}
	for _, r := range c.Routes {
		refs = append(refs, refOf(resource.Route, r.Name))
	}
	for _, e := range c.Enrichments {
		refs = append(refs, refOf(resource.Enrichment, e.Key))
	}
	for _, w := range c.Webhooks {
		refs = append(refs, refOf(resource.Webhook, w.Name))
	}
	return refs
}

// edit changes the routing, with one effect for each of refs. If-Match must have the ETag of the whole routing,
// or the ETag of each of these resources.
func (a Routing) edit(ctx context.Context, action, object string, refs []resource.Ref, by device.Audit, change func(*devices.Routing) error) error {
	request := resource.RequestOf(ctx)
	ifMatch := request.IfMatch
	return routingError(a.Node.TransactRouting(ctx, action, object, by, func(r *devices.Routing, values map[string][]byte) (entries []settings.Entry, _ error) {
		request.IfMatch = ifMatch // the transaction may repeat
		if slices.Contains(ifMatch, etagOf(r)) || slices.Contains(ifMatch, "*") {
			request.IfMatch = nil
		}
		before := a.resourcesOf(*r, routingKinds...)
		if len(request.IfMatch) > 0 && !slices.ContainsFunc(refs, func(ref resource.Ref) bool { return before[ref] != nil }) {
			return nil, fmt.Errorf("the routing was changed after you loaded it; load it again and repeat your change%.0w", device.ErrPrecondition)
		}
		if err := change(r); err != nil {
			return nil, err
		}
		after := a.resourcesOf(*r, routingKinds...)
		for _, ref := range refs {
			old, next := before[ref], after[ref]
			if old == nil && next == nil { // the switches stay at their defaults
				request.Effect(ref).Result = resource.Unchanged
				continue
			} else if old != nil && next != nil && old.ETag == next.ETag {
				next = old
			}
			effect, origin, err := settings.Admit(ctx, values, old, next)
			if err != nil {
				return nil, err
			}
			if unset := DefaultSwitches().Describe(); ref == unset.Ref {
				effect.Changes = resource.Compare(cmp.Or(old, unset), cmp.Or(next, unset))
			}
			entries = append(entries, origin...)
		}
		if request.Planning() {
			AssumeWebhooks(r)
		}
		return entries, nil
	}))
}
