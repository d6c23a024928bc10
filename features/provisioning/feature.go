package provisioning

import (
	"context"
	"slices"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/features/provisioning/allocation"
	"github.com/gemello/gemello/features/provisioning/assign"
	"github.com/gemello/gemello/features/provisioning/attest"
	"github.com/gemello/gemello/features/provisioning/catalog"
	"github.com/gemello/gemello/features/provisioning/est"
	"github.com/gemello/gemello/features/provisioning/hubs"
	"github.com/gemello/gemello/features/provisioning/provisioningapi"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/internal/sockets"
)

// Feature returns the provisioning service.
func Feature() hub.Feature { return hub.Feature{Name: "provisioning", Open: open} }

func open(p *hub.Parts) (*hub.Hooks, error) {
	shared, now := p.Actors.SharedSettings(), p.Clock.Now
	enrolled := catalog.New(catalog.Options{Registry: p.Actors.Registry, Settings: shared, Sealer: p.Sealer, Now: now})
	links := hubs.New(hubs.Options{
		Settings: shared, Registry: p.Actors.Registry, Sealer: p.Sealer, Hostnames: p.Config.Hostnames, Logger: p.Logger, Registerer: p.Registerer,
		Dial: sockets.DialOrNil(p.Network),
	})
	allocator := allocation.New(allocation.Options{Links: links, Sealer: p.Sealer, PrivateWebhooks: p.Config.Routing.PrivateWebhooks, Network: p.Network})
	registrar, err := New(Options{
		Attester: &attest.Attester{Catalog: enrolled, Sealer: p.Sealer, Revoked: p.DeviceCAs.Revoked, Now: now, Skew: admission.ClockSkew},
		Assigner: &assign.Assigner{Catalog: enrolled, Links: links, OwnHub: p.Config.Hostnames[0]},
		Choose:   allocator.Choose, Issuer: p.Issuer,
		Blocked: p.Actors.Blocked,
		Accepts: p.Access.Accepts, Throttle: p.Access.Limiter.Registration, Refused: p.Refused,
		Now: now, Registerer: p.Registerer,
	})
	if err != nil {
		allocator.Close()
		links.Close()
		return nil, err
	}
	o := provisioningapi.Options{Catalog: enrolled, Identity: p.Actors.Registry.Identity, Sealer: p.Sealer, Hostnames: p.Config.Hostnames, GroupTags: p.GroupTags, Logger: p.Logger}
	return &hub.Hooks{
		AdminRoutes: func(a *api.Admin) []rest.Route {
			return slices.Concat(provisioningapi.AdminRoutes(o, a.Permit), provisioningapi.LinkedHubRoutes(links))
		},
		ServiceRoutes: func(g rest.Guard) rest.ServiceRoutes { return provisioningapi.NewService(o, g) },
		Registrar:     registrar,
		HTTPS:         mountEST(p, registrar),
		KeySource: func(ctx context.Context, deviceID string) (string, error) {
			return provisioningapi.KeySource(ctx, enrolled, deviceID)
		},
		TagWriters: func(ctx context.Context) []protect.Writer { return provisioningapi.TagWriters(ctx, enrolled) },
		Close: func() {
			registrar.Close()
			allocator.Close()
			links.Close()
		},
	}, nil
}

// mountEST returns nil on a node that issues no certificates, such as an edge gateway.
func mountEST(p *hub.Parts, enroller est.Enroller) *hub.Mount {
	if p.Issuer == nil {
		return nil
	}
	return &hub.Mount{Handles: est.Handles, Handler: est.New(est.Options{
		Issuer: p.Issuer, Enroller: enroller, ServerCAs: p.Identity.CACertificates, Accepts: p.Access.Accepts, Refused: p.Refused,
		Elapsed: p.Clock.Elapsed, Registerer: p.Registerer,
	})}
}
