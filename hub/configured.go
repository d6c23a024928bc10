package hub

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/routeadmin"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
)

func routingLimits(r *config.RoutingConfig) devices.RoutingLimits {
	return devices.RoutingLimits{Routes: r.MaxRoutes, Endpoints: r.MaxEndpoints, Enrichments: r.MaxEnrichments}
}

// ConfiguredRouting is what the configuration says of routing, as a change of what is in
// force. The error is that of a file.
func ConfiguredRouting(c *config.Config) (api.RoutingChange, error) {
	var change api.RoutingChange
	if c.Routing.Fallback != "" {
		on := c.Routing.Fallback == "on"
		change.Fallback = &on
	}
	if c.Routing.SystemEvents != "" {
		on := c.Routing.SystemEvents == "on"
		change.SystemEvents = &on
	}
	if c.Routing.TwinActivity != "" {
		on := c.Routing.TwinActivity == "on"
		change.TwinActivity = &on
	}
	for i := range c.Routes {
		r := &c.Routes[i]
		change.Routes = append(change.Routes, api.Route{Name: r.Name, Source: r.Source, Condition: r.Condition, Endpoints: r.Endpoints, Enabled: &r.Enabled})
	}
	for _, e := range c.Enrichments {
		change.Enrichments = append(change.Enrichments, apiEnrichment(e))
	}
	for _, w := range c.Webhooks {
		x := api.Webhook{Name: w.Name, URL: w.URL}
		if w.AuthorizationFile != "" {
			text, err := textfile.Secret(w.AuthorizationFile)
			if err != nil {
				return change, config.Usagef("webhooks: cannot read the authorization_file of webhook %s: %w", w.Name, err)
			}
			x.Authorization = &text
		}
		change.Webhooks = append(change.Webhooks, x)
	}
	return change, nil
}

func apiEnrichment(e config.EnrichmentConfig) api.Enrichment {
	return api.Enrichment{Key: e.Key, Value: e.Value, Endpoints: e.Endpoints}
}

// applyRouting applies configured routing at a start; what was applied by hand stays.
func applyRouting(ctx context.Context, a routeadmin.Routing, change api.RoutingChange) error {
	if change.Fallback == nil && change.SystemEvents == nil && change.TwinActivity == nil && len(change.Routes)+len(change.Enrichments)+len(change.Webhooks) == 0 {
		return nil
	}
	by := device.Audit{Actor: "node", Credential: "configuration", Address: "local", RequestID: "start"}
	err := a.Apply(ctx, change, by)
	if errors.Is(err, device.ErrArgument) {
		return config.Usagef("routes: %w", err)
	}
	return err
}

// applyPipelines makes the pipelines of the configuration those of the hub;
// pipelines that were applied by hand stay.
func applyPipelines(ctx context.Context, node *actors.Node, defs []pipeline.Definition) error {
	if len(defs) == 0 {
		return nil
	}
	by := device.Audit{Actor: change.ConfigurationActor}
	for i := range defs {
		err := defs[i].ReplaceRegistries(func(url string) (string, error) {
			if _, err := printableRegistry(url); err != nil {
				return "", err
			}
			return node.Catalog.Schemas.Introduce(ctx, url, by)
		})
		if err != nil {
			return refusedPipeline(err)
		}
	}
	err := node.ApplyPipelines(ctx, by, defs...)
	if !errors.Is(err, catalog.ErrOwnTopic) {
		return refusedPipeline(err)
	}
	// An earlier release ran such a pipeline: the node starts as before.
	for _, d := range defs {
		if err = node.ApplyPipelines(ctx, by, d); errors.Is(err, catalog.ErrOwnTopic) {
			err = node.KeepPipelines(ctx, by, d)
		}
		if err != nil {
			return refusedPipeline(err)
		}
	}
	return nil
}

func printableRegistry(url string) (string, error) {
	if address, credentials, _ := pipeline.ParseRegistry(url); credentials != nil { // the configuration can be printed
		return "", fmt.Errorf(`leave the credentials out of the URL of the schema registry %s, and set them with "gemello schema-registry apply"%.0w`, address, pipeline.ErrDefinition)
	}
	return url, nil
}

func refusedPipeline(err error) error {
	if err == nil || errors.Is(err, device.ErrUnavailable) { // not a fault of the configuration
		return err
	}
	return config.Usagef("pipelines: %w", err)
}
