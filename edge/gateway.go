package edge

import (
	"context"
	"crypto/x509"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/edge/children"
	"github.com/gemello/gemello/edge/firmware"
	"github.com/gemello/gemello/edge/uplink"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/sockets"
)

// gateway holds the parts that make a node a gateway.
type gateway struct {
	config     *config.Config
	logger     *slog.Logger
	connection credential.ConnectionString // of the edge device
	hubCAs     *x509.CertPool              // nil: the system's

	uplink   *uplink.Client
	children *children.Hub
	firmware *firmware.Cache
	forwarding
	moduleInputs
	modules

	// The features call these parts.
	operation    operation
	childUpdates childUpdates

	tasks []func(context.Context) error // run until their context ends
}

// open creates the parts and puts them between the node and its devices.
func (g *gateway) open(ctx context.Context, p *hub.Parts, role *hub.Role) error {
	// An earlier start may have failed on a full disk, and its parts must not run.
	*g = gateway{config: g.config, logger: g.logger, connection: g.connection, hubCAs: g.hubCAs}
	restrict(role)
	g.reportSmallDisk(p)
	g.openUplink(p)
	if err := g.openChildren(ctx, p, role); err != nil {
		return err
	}
	if err := g.openForwarding(ctx, p); err != nil {
		return err
	}
	g.openInputs(ctx, p, role)
	g.openUpdates(p)
	g.operation = operation{g, p}
	role.Run = g.run
	return g.openModules(p)
}

func (g *gateway) openUplink(p *hub.Parts) {
	keepAlive := time.Duration(g.config.Edge.KeepAlive)
	g.uplink = uplink.New(uplink.Options{
		Connection: g.connection, RootCAs: g.hubCAs, KeepAlive: keepAlive, MaxBackoff: keepAlive * 3 / 2,
		Dial: sockets.DialOrNil(p.Network), Now: p.Clock.Now, Logger: g.logger, Registerer: p.Registerer,
	})
	g.tasks = append(g.tasks, g.uplink.Run)
}

// run returns when ctx ends, or with the error of the first part that fails.
func (g *gateway) run(ctx context.Context) error {
	all, ctx := errgroup.WithContext(ctx)
	for _, task := range g.tasks {
		all.Go(func() error { return task(ctx) })
	}
	<-ctx.Done()
	return all.Wait()
}
