package kinds

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/routeadmin"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sinks/webhook"
)

func webhookKind() folder.Kind {
	return folder.Kind{
		Kind: resource.Webhook, Dir: "routes/webhooks", StandIns: map[string]string{"url": "https://example.org/unset", "authorization": folder.StandIn},
		Load: loadFlat(routeadmin.WebhookFile{}, webhookItem), Delete: folder.DeleteBelow("/routing/webhooks/"),
	}
}

func webhookItem(f *folder.File, w *routeadmin.WebhookFile) (*folder.Item, error) {
	if w.AuthorizationFile != "" {
		text, err := f.Text(w.AuthorizationFile, nil)
		if err != nil {
			return nil, fmt.Errorf("authorization_file: %w", textfile.Hidden(err))
		} else if w.Authorization != "" {
			return nil, errors.New("authorization and authorization_file cannot be used together")
		}
		w.Authorization = strings.TrimSpace(text)
	}
	change := api.RoutingChange{Webhooks: []api.Webhook{{Name: w.Name, URL: w.URL, Authorization: &w.Authorization}}}
	item, err := routingItem(routeadmin.DescribeWebhook(w.Name, w.URL, w.Authorization), devices.Routing{Webhooks: []devices.Webhook{{Name: w.Name}}}, change)
	return item, cmp.Or(err, webhook.CheckURL(w.URL, true)) // only the hub knows whether it allows private addresses
}

func routeKind() folder.Kind {
	return folder.Kind{
		Kind: resource.Route, Dir: "routes", Code: []string{"condition"}, StandIns: map[string]string{"endpoints": "topic:" + folder.StandIn},
		Load: loadFlat(routeadmin.DefaultRoute(), func(_ *folder.File, r *config.RouteConfig) (*folder.Item, error) {
			route := api.Route{Name: r.Name, Source: r.Source, Condition: r.Condition, Endpoints: r.Endpoints, Enabled: &r.Enabled}
			alone := devices.Routing{Routes: []devices.Route{routeadmin.RouteOf(&route)}}.Canonical()
			return routingItem(routeadmin.DescribeRoute(alone.Routes[0]), alone, api.RoutingChange{Routes: []api.Route{route}})
		}),
		Delete: folder.DeleteBelow("/routing/routes/"),
	}
}

func enrichmentKind() folder.Kind {
	return folder.Kind{
		Kind: resource.Enrichment, Dir: "routes/enrichments", StandIns: map[string]string{"endpoints": devices.EndpointEvents, "value": folder.StandIn},
		Load: loadFlat(config.EnrichmentConfig{}, func(_ *folder.File, e *config.EnrichmentConfig) (*folder.Item, error) {
			alone := devices.Routing{Enrichments: []devices.Enrichment{devices.Enrichment(*e)}}
			return routingItem(routeadmin.DescribeEnrichment(alone.Enrichments[0]), alone, api.RoutingChange{Enrichments: []api.Enrichment{api.Enrichment(*e)}})
		}),
		Delete: folder.DeleteBelow("/routing/enrichments/"),
	}
}

// routingItem validates a routing that has nothing but the resource, and returns the resource's item.
func routingItem(r *resource.Resource, alone devices.Routing, change api.RoutingChange) (*folder.Item, error) {
	const ownTopics = "/" // matches no topic, because the hub's name is not known
	routeadmin.AssumeWebhooks(&alone)
	return sentItem(r, http.MethodPatch, "/routing", change), alone.Validate(devices.RoutingLimits{Endpoints: devices.MaxRoutingEndpoints}, ownTopics)
}

func routingKind() folder.Kind {
	return folder.Kind{
		Kind: resource.Routing, Dir: "routes/settings",
		Load: loadFlat(routeadmin.DefaultSwitches(), func(_ *folder.File, s *routeadmin.Switches) (*folder.Item, error) {
			for _, value := range []string{s.Fallback, s.SystemEvents, s.TwinActivity} {
				if value != "on" && value != "off" {
					return nil, fmt.Errorf("invalid value %q; use on or off", value)
				}
			}
			s.Name = routeadmin.SwitchesName
			return &folder.Item{Resource: s.Describe(), Put: func(ctx context.Context, call *folder.Call) error {
				if call.Current == nil && *s == routeadmin.DefaultSwitches() { // also for a user who may not ask the hub
					call.Effect = resource.Effect{Ref: s.Describe().Ref, Result: resource.Unchanged}
					return nil
				}
				return putSwitches(ctx, call, *s)
			}}, nil
		}),
		Delete: func(ctx context.Context, call *folder.Call, _ string) error {
			return putSwitches(ctx, call, routeadmin.DefaultSwitches())
		},
	}
}

func putSwitches(ctx context.Context, call *folder.Call, s routeadmin.Switches) error {
	change := api.RoutingChange{Fallback: new(s.Fallback == "on"), SystemEvents: new(s.SystemEvents == "on"), TwinActivity: new(s.TwinActivity == "on")}
	return call.Send(ctx, http.MethodPatch, "/routing", nil, change, nil)
}
