package routing

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// GatewaySetting is the key of the setting that holds a devices.GatewayRouting as JSON. The setting
// is separate from [Setting], so that no change of a user's routes can stop a gateway from forwarding.
const GatewaySetting = "edge-routes"

// SetGatewayRouting creates the topics of an edge gateway's routes and stores the routes. When it
// returns nil, the core routes every new message by them. The node must have one partition.
func (rt *Router) SetGatewayRouting(ctx context.Context, g *devices.GatewayRouting) error {
	value, err := json.Marshal(g)
	if err != nil {
		return err
	}
	var specs []eventlog.TopicSpec
	for _, topic := range g.Topics() {
		specs = append(specs, eventlog.EdgeStoreTopic(topic))
	}
	if err := rt.Log.EnsureTopics(ctx, specs...); err != nil {
		return err
	}
	if !bytes.Equal(value, rt.Settings.Get(GatewaySetting)) {
		if err := rt.Settings.Note(ctx, GatewaySetting, func([]byte) ([]byte, error) { return value, nil }); err != nil {
			return err
		}
	}
	if err := rt.Reconcile(ctx); err != nil {
		return err
	}
	// Unlike awaitRouting, this also waits for a core that is still starting.
	for {
		hash, err := registry.Ask(ctx, rt.Registry, 0, getPlanHash{})
		if err == nil && hash == rt.Plan().Hash() {
			return nil
		}
		if err != nil && !errors.Is(err, device.ErrBusy) && !errors.Is(err, device.ErrUnavailable) {
			return err
		}
		if !pause.For(ctx, 5*time.Millisecond) {
			return ctx.Err()
		}
	}
}
