package routeadmin

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/persistence/eventlog"
)

// CheckConfigured validates a change without a hub. A stored hub may already have its webhooks and topics.
func CheckConfigured(c api.RoutingChange, limits devices.RoutingLimits, hub string, stored bool) error {
	var r devices.Routing
	for _, x := range c.Routes {
		put(&r.Routes, RouteOf(&x), func(o *devices.Route) bool { return strings.EqualFold(o.Name, x.Name) })
	}
	for _, x := range c.Enrichments {
		put(&r.Enrichments, devices.Enrichment(x), func(o *devices.Enrichment) bool { return strings.EqualFold(o.Key, x.Key) })
	}
	for _, x := range c.Webhooks {
		put(&r.Webhooks, devices.Webhook{Name: x.Name}, func(o *devices.Webhook) bool { return o.Name == x.Name })
	}
	if r = r.Canonical(); stored {
		AssumeWebhooks(&r)
	}
	for _, topic := range r.Topics() {
		if err := eventlog.CheckNewTopic(topic, func(string) bool { return false }); err != nil && !stored {
			return fmt.Errorf("a route cannot write to topic %s: %w; choose another name", topic, err)
		}
	}
	return r.Validate(limits, hub+".")
}
