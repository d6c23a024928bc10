package edge

import (
	"context"
	"path/filepath"
	"time"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent"
	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/edge/inputs"
	"github.com/gemello/gemello/edge/pipelines"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/memory"
)

// moduleInputs holds the parts that read the inputs of modules.
type moduleInputs struct {
	inputs    *inputs.Service
	pipelines *pipelines.Driver
}

var _ agent.Budgeted = (*pipelines.Driver)(nil)

// A small store must still have room for the largest messages, and for the rows of a large window.
const minInputBytes, minOutputBytes = 1 << 20, 16 << 20

// openInputs must follow openChildren and openForwarding, and precede openModules.
func (g *gateway) openInputs(ctx context.Context, p *hub.Parts, role *hub.Role) {
	store := int64(p.Config.Edge.StoreBytes)
	total, _ := memory.Total(p.Config)
	g.pipelines = pipelines.New(pipelines.Options{
		Runner: p.Actors.Runner, Editor: p.Actors.Editor, Log: p.Log, Record: p.Actors.TelemetryRecord, Hub: p.Config.Hub, DeviceID: g.connection.DeviceID,
		Dir: filepath.Join(p.Data.Path, "edge", "files"), File: g.uplink.File, OutputBytes: max(store/8, minOutputBytes),
		TotalMemory: total, InputsChanged: func() { g.inputs.Refresh() }, Logger: g.logger, Registerer: p.Registerer,
	})
	g.inputs = inputs.New(inputs.Options{
		Log: p.Log, Hub: p.Config.Hub, DeviceID: g.connection.DeviceID, ExpiresIn: g.clock.ExpiresIn,
		MaxBytes: max(store/2, minInputBytes), Pipelines: g.pipelines, Logger: g.logger, Registerer: p.Registerer,
	})
	g.deleteUnusedInputs(ctx)
	g.drivers = map[manifest.Type]driver.Driver{manifest.Pipeline: g.pipelines}
	role.Devices = g.inputs.Wrap(role.Devices)
	g.routesChanged = append(g.routesChanged, g.inputs.Refresh)
	g.tasks = append(g.tasks, func(ctx context.Context) error {
		g.inputs.Run(ctx)
		return nil
	})
}

// deleteUnusedTimeout keeps a log that cannot write from holding up the gateway's start.
const deleteUnusedTimeout = 30 * time.Second

func (g *gateway) deleteUnusedInputs(ctx context.Context) {
	limited, cancel := context.WithTimeout(ctx, deleteUnusedTimeout)
	defer cancel()
	if err := g.inputs.DeleteUnused(limited, g.routes.Topics()); err != nil && ctx.Err() == nil {
		g.logger.Warn("cannot delete the empty topics of unused module inputs; the next start tries again", "err", err)
	}
}
