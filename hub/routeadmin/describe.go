package routeadmin

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/sinks/webhook"
)

// SwitchesName is the name of the one resource that has the switches.
const SwitchesName = "routing"

// Switches is the file of the switches in a folder.
type Switches struct {
	Name         string `yaml:"name"`
	Fallback     string `yaml:"fallback"`
	SystemEvents string `yaml:"system_events"`
	TwinActivity string `yaml:"twin_activity"`
}

// DefaultSwitches returns the switches of a new hub.
func DefaultSwitches() Switches { return Switches{SwitchesName, "on", "off", "off"} }

// Describe returns the resource of the switches.
func (s Switches) Describe() *resource.Resource {
	return &resource.Resource{Ref: resource.Routing.Named(SwitchesName), YAML: resource.FlatYAML(s, DefaultSwitches())}
}

// WebhookFile is a webhook in a folder.
type WebhookFile struct {
	Name              string `yaml:"name"`
	URL               string `yaml:"url"`
	Authorization     string `yaml:"authorization" limit:"nonnull"`
	AuthorizationFile string `yaml:"authorization_file"`
}

// DescribeWebhook returns the resource of a webhook.
func DescribeWebhook(name, address, authorization string) *resource.Resource {
	ref, f := resource.Webhook.Named(name), WebhookFile{Name: name, URL: address}
	secrets := map[string]string{}
	if webhook.Shown(address) != address {
		f.URL, secrets["url"] = resource.Variable(ref, "url"), address
	}
	if authorization != "" {
		f.Authorization, secrets["authorization"] = resource.Variable(ref, "authorization"), authorization
	}
	return &resource.Resource{Ref: ref, YAML: resource.FlatYAML(f, WebhookFile{}), Secrets: secrets}
}

// DefaultRoute returns the settings that the file of a route may leave out.
func DefaultRoute() config.RouteConfig {
	return config.RouteConfig{Source: devices.SourceTelemetry, Enabled: true}
}

// DescribeRoute returns the resource of a route of a canonical routing.
func DescribeRoute(r devices.Route) *resource.Resource {
	f := config.RouteConfig{Name: r.Name, Source: r.Source, Condition: r.Condition, Endpoints: r.Endpoints, Enabled: !r.Disabled}
	return withEndpoints(refOf(resource.Route, r.Name), resource.FlatYAML(f, DefaultRoute()), r.Endpoints)
}

// DescribeEnrichment returns the resource of an enrichment.
func DescribeEnrichment(e devices.Enrichment) *resource.Resource {
	return withEndpoints(refOf(resource.Enrichment, e.Key), resource.FlatYAML(config.EnrichmentConfig(e), config.EnrichmentConfig{}), e.Endpoints)
}

// refOf uses lower case for the names that compare without case. A folder would otherwise apply a route
// under its new spelling, and then prune the same route under its old spelling.
func refOf(kind resource.Kind, name string) resource.Ref {
	if kind != resource.Webhook {
		name = strings.ToLower(name)
	}
	return kind.Named(name)
}

func withEndpoints(ref resource.Ref, text string, endpoints []string) *resource.Resource {
	var uses resource.Uses
	for i, endpoint := range endpoints {
		kind, name, _ := strings.Cut(endpoint, ":")
		link := resource.Link{Ref: resource.Kind(kind).Named(name), Key: fmt.Sprintf("endpoints[%d]", i)}
		if link.Kind == resource.Webhook {
			uses.Reads = append(uses.Reads, link)
		} else if link.Kind == resource.Topic && ref.Kind == resource.Route && name != resource.Devices {
			uses.Provides = append(uses.Provides, link, resource.Link{Ref: link.Ref, Field: resource.AnyField})
		}
	}
	return &resource.Resource{Ref: ref, YAML: text, Uses: func() resource.Uses { return uses }}
}

// AssumeWebhooks adds the webhooks that endpoints name and r lacks, so that r can be validated without them.
func AssumeWebhooks(r *devices.Routing) {
	all := devices.Routing{Routes: slices.Clone(r.Routes)}
	for _, e := range r.Enrichments {
		all.Routes = append(all.Routes, devices.Route{Endpoints: e.Endpoints})
	}
	for _, name := range all.Hooks() {
		put(&r.Webhooks, devices.Webhook{Name: name}, func(w *devices.Webhook) bool { return w.Name == name })
	}
}
