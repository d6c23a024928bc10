package edge

import (
	"context"
	"path/filepath"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/edge/forward"
	"github.com/gemello/gemello/edge/routes"
	"github.com/gemello/gemello/hub"
)

// forwarding holds the parts that store messages and send them to the hub.
type forwarding struct {
	clock     *forward.Clock
	routes    *routes.Table
	forwarder *forward.Forwarder
	// routesChanged are called after a deployment's routes were applied. Add to them only in open.
	routesChanged []func()
}

// deviceLogBytes is how much of the device log is kept after its messages were routed.
const deviceLogBytes = 16 << 20

// limitDeviceLog keeps the device log short under any load. If the log held a second copy of the last
// hour's messages, a full disk would stay full after the backlog has been sent. Retention never
// deletes a record that has not been routed yet.
func limitDeviceLog(o *actors.Options) { o.Topics.RetentionBytes = deviceLogBytes }

// openForwarding needs the uplink. It returns when the node routes messages into the store.
func (g *gateway) openForwarding(ctx context.Context, p *hub.Parts) (err error) {
	dir := filepath.Join(p.Data.Path, "edge", "forward")
	if g.clock, err = forward.OpenClock(forward.ClockOptions{Dir: dir, Now: p.Log.Now, HubTime: g.uplink.HubTime, Logger: g.logger}); err != nil {
		return err
	}
	g.routes, err = routes.Open(ctx, routes.Options{Node: p.Actors.Router, Hub: p.Config.Hub, Changed: func() {
		for _, notify := range g.routesChanged {
			notify()
		}
	}})
	if err != nil {
		return err
	}
	g.forwarder, err = forward.Open(ctx, forward.Options{
		Log: p.Log, Hub: p.Config.Hub, Dir: dir, Clock: g.clock,
		Await:      func(ctx context.Context) (forward.Link, error) { return g.uplink.Await(ctx) },
		StoreBytes: int64(p.Config.Edge.StoreBytes), DeployedBytes: g.routes.StoreBytes,
		Logger: g.logger, Registerer: p.Registerer,
	})
	if err != nil {
		return err
	}
	g.routesChanged = append(g.routesChanged, g.forwarder.Wake)
	g.tasks = append(g.tasks, g.forwarder.Run)
	return nil
}
