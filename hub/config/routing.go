package config

import (
	"strconv"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/sinks/webhook"
)

// maxRoutes keeps the setting that holds all routes within one record.
const maxRoutes = 200

// validateRouting checks what can be checked without the routes that were
// applied by hand and stay.
func (c *Config) validateRouting() error {
	r := &c.Routing
	for _, s := range []struct{ key, value string }{{"routing.fallback", r.Fallback}, {"routing.system_events", r.SystemEvents}, {"routing.twin_activity", r.TwinActivity}, {"latest_values", c.LatestValues}} {
		if s.value != "" && s.value != "on" && s.value != "off" {
			return c.Bad(s.key, s.value, "on, off or an empty string", "")
		}
	}
	for _, n := range []struct {
		key     string
		n, most int
	}{
		{"routing.max_routes", r.MaxRoutes, maxRoutes},
		{"routing.max_endpoints", r.MaxEndpoints, devices.MaxRoutingEndpoints},
		{"routing.max_enrichments", r.MaxEnrichments, maxRoutes},
	} {
		if err := c.upTo(n.key, n.n, n.most); err != nil {
			return err
		}
	}
	for i := range c.Webhooks {
		key := "webhooks[" + strconv.Itoa(i) + "]."
		w := &c.Webhooks[i]
		if err := webhook.CheckURL(w.URL, r.PrivateWebhooks); err != nil {
			return c.Bad(key+"url", webhook.Shown(w.URL), "a URL such as https://HOST/PATH", err.Error())
		}
		if err := c.readable(key+"authorization_file", w.AuthorizationFile); err != nil {
			return err
		}
	}
	return nil
}
