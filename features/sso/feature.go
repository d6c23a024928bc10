package sso

import (
	"context"
	"crypto/x509"
	"fmt"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features/sso/flow"
	"github.com/gemello/gemello/features/sso/provider"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/textfile"
)

// checkEvery is how often a node asks the provider for its settings, and so notices an outage.
const checkEvery = 30 * time.Second

// Feature returns single sign-on. It does nothing unless oidc.issuer is set.
func Feature() hub.Feature { return hub.Feature{Name: "sso", Open: open} }

// open does not contact the provider, so that a node starts while the provider is down.
func open(p *hub.Parts) (*hub.Hooks, error) {
	cfg := &p.Config.OIDC
	if !cfg.Enabled() {
		return &hub.Hooks{}, nil
	}
	var roots *x509.CertPool
	if cfg.CA != "" {
		var err error
		if roots, err = textfile.LoadPool(cfg.CA); err != nil {
			return nil, fmt.Errorf("cannot load oidc.ca: %w", err)
		}
	}
	idp := provider.New(provider.Options{
		Issuer: cfg.Issuer, ClientID: cfg.ClientID, ClientSecret: cfg.ClientSecret, RedirectURL: cfg.RedirectURL,
		Scopes: cfg.Scopes, Claim: cfg.Claim, TrustEmail: cfg.TrustEmail, Roots: roots, Network: p.Network, Now: p.Clock.Now, Logger: p.Logger,
	})
	f, err := flow.New(flow.Options{Config: cfg, Provider: idp, Sealer: p.Sealer, Refused: p.Refused, Pools: p.Pools, Registerer: p.Registerer})
	if err != nil {
		return nil, err
	}
	if len(cfg.Roles) == 0 {
		p.Logger.Warn("single sign-on refuses everybody, because oidc.roles is empty; add an entry")
	}
	return &hub.Hooks{
		SignOn: f.SignOn(),
		Health: func() []api.Component { return []api.Component{health(idp.State())} },
		Run: func(ctx context.Context) {
			for more := true; more; more = pause.For(ctx, checkEvery) {
				idp.Check(ctx)
			}
		},
		Close: idp.Close,
	}, nil
}

// health is never worse than degraded, because the hub itself works without the provider.
func health(s provider.State) api.Component {
	c := api.Component{Name: "single sign-on", State: api.Available, Since: s.Since}
	if s.Err != nil {
		c.State, c.Cause, c.Detail = api.Degraded, "the identity provider is not available", s.Err.Error()
		c.Impact = "people cannot sign in with single sign-on; open sessions, local users and the admin token keep working"
		c.Next = "check the provider, oidc.issuer and oidc.ca"
	}
	return c
}
