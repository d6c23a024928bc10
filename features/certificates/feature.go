package certificates

import (
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/certificates/castore"
	"github.com/gemello/gemello/features/certificates/certificateapi"
	"github.com/gemello/gemello/features/certificates/crl"
	"github.com/gemello/gemello/features/certificates/expiry"
	"github.com/gemello/gemello/features/certificates/issuer"
	"github.com/gemello/gemello/hub"
)

// Feature returns the CA for devices. It must be opened before the features that use hub.Parts.Issuer.
func Feature() hub.Feature { return hub.Feature{Name: "certificates", Open: open} }

func open(p *hub.Parts) (*hub.Hooks, error) {
	registry, now := p.Actors.Registry, p.Clock.Now
	url := func(path string) string {
		if p.Listeners.Named("https") == nil {
			return ""
		}
		return "https://" + p.HTTPSHost + path
	}
	cas := castore.New(castore.Options{
		Settings: p.Actors.SharedSettings(), Sealer: p.Sealer, HubName: p.Config.Hub, ServerCAs: p.Identity.CACertificates, Now: now,
	})
	signer := issuer.New(issuer.Options{
		CAs: cas, Registry: registry, CRL: func(id string) string { return url(crl.PathOf(id)) },
		FactoryRevoked: func(o *device.Origin) bool {
			return o.Thumbprint != "" && p.DeviceCAs.Revoked().HasIssuer(append([]string{o.Thumbprint}, o.Issuers...))
		},
		Refused: p.Refused, Now: now, Elapsed: p.Clock.Elapsed, Registerer: p.Registerer,
	})
	lists := crl.New(crl.Options{CAs: cas, Registry: registry, Logger: p.Logger, Now: now, Elapsed: p.Clock.Elapsed})
	hooks := &hub.Hooks{AdminRoutes: func(*api.Admin) []rest.Route {
		return certificateapi.Routes(certificateapi.Options{
			CAs: cas, Issuer: signer, Registry: registry, Groups: p.Groups, URL: url, Revoked: lists.Changed, Now: now,
		})
	}}
	if p.IsGateway() { // it has no CA, and its routes only refer the client to the hub
		return hooks, nil
	}
	hooks.Issuer, hooks.HTTPS = signer, &hub.Mount{Handles: crl.Handles, Handler: lists}
	hooks.Run = expiry.New(expiry.Options{CAs: cas, Registry: registry, Logger: p.Logger, Registerer: p.Registerer, Now: now}).Run
	return hooks, nil
}
