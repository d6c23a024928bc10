package postgres

import (
	"context"
	"crypto/tls"

	"github.com/gemello/gemello/features/postgres/catalog"
	"github.com/gemello/gemello/features/postgres/server"
	"github.com/gemello/gemello/features/postgres/session"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/persistence/destination"
)

// Feature returns the feature. It must be opened after the feature that sets [hub.Parts.Past].
func Feature() hub.Feature { return hub.Feature{Name: "postgres", Open: open} }

func open(p *hub.Parts) (*hub.Hooks, error) {
	listener := p.Listeners.Named(listen.Postgres)
	if listener == nil {
		return &hub.Hooks{}, nil
	}
	if p.IsGateway() {
		return nil, config.Usagef("listeners.postgres: an edge gateway does not answer SQL queries; remove the setting, and query the hub")
	}
	secure := p.TLS.Clone()
	secure.ClientAuth = tls.NoClientCert
	shared := p.Actors.SharedSettings()
	s, err := server.New(server.Options{
		Session: session.Options{
			Past: p.Past, Catalog: catalog.New(p.Past), Version: p.Version, Logger: p.Logger,
			Disk: destination.Disk{KeepFree: int64(p.Config.Files.KeepFree), Free: func(string) (int64, bool) { return p.DiskFree() }},
		},
		TLS:   p.Listeners.Gate.Config(listen.Postgres, secure),
		Users: p.Users, CatchUp: shared.CatchUpShared, AlarmTopic: func() string { name, _ := shared.AlarmTopic(); return name },
		Accepts: p.AcceptsService, Refused: p.Refused, Key: p.Sealer.DeriveKey("postgres " + p.Config.Hub),
		Peers: p.Actors, Pools: p.Pools, Registerer: p.Registerer, Now: p.Clock.Now,
	})
	if err != nil {
		return nil, err
	}
	return &hub.Hooks{
		Run:   func(ctx context.Context) { s.Run(outage.Watch(ctx, p.LogOutage), listener.Sockets) },
		Calls: s.Calls(),
	}, nil
}
