package admission

import (
	"context"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping"
)

// maxPartBytes bounds the sensors' messages that a connection holds outside the node's buffers.
const maxPartBytes = 1 << 20

// Sensors gives the messages of a gateway to the sensors behind it.
type Sensors interface {
	// IsGateway is called for each read from an MQTT connection, and must be quick.
	IsGateway(deviceID, generation string) bool
	// Map passes the telemetry in some publications to emit, in order. It may block.
	Map(ctx context.Context, from registry.Telemetry, all []mapping.Publication, own []ingest.Message, emit func(registry.Telemetry))
	// ServesLogin and MapLogin are IsGateway and Map for a shared login. After an error, some telemetry is missing.
	ServesLogin(name, generation string) bool
	MapLogin(ctx context.Context, name, generation string, all []mapping.Publication, emit func(registry.Telemetry)) error
}

// HasSensors reports whether the link's messages must go through PublishMapped.
func (l *link) HasSensors() bool {
	return l.Sensors != nil && l.ref.Module == "" && l.Sensors.IsGateway(l.ref.Device, l.generation)
}

// PublishMapped is PublishAll for a gateway. Each sensor's part of a batch counts toward the gateway's rates.
func (l *link) PublishMapped(all []mapping.Publication, own []ingest.Message, done func(error)) {
	for _, m := range own {
		l.Limiter.delayCompressed(&l.ctx, l.ref.Device, m.Body)
	}

	// The messages of disabled sensors count too, because subscribers get them.
	l.publishParts(&l.ctx, &l.usage, len(all), done, func(emit func(registry.Telemetry)) error {
		l.Sensors.Map(&l.ctx, l.telemetry(), all, own, emit)
		return nil
	})
}

// publishParts appends the telemetry that produce emits, and counts at least uncounted messages toward the rates.
func (g *Hub) publishParts(ctx context.Context, usage *Usage, uncounted int, done func(error), produce func(emit func(registry.Telemetry)) error) {
	parts := ingest.NewParts(func(err error) { done(IngestError(err)) })
	part, size := make([]registry.Telemetry, 0, uncounted), 0
	flush := func(count int) {
		if count > 0 && parts.Add() == nil {
			g.Limiter.Messages(ctx, usage, count)
			g.node.PublishMixed(ctx, part, parts.Finish)
		}
		part, size, uncounted = part[:0], 0, uncounted-count
	}

	err := produce(func(m registry.Telemetry) {
		part, size = append(part, m), size+len(m.Body)+len(m.Bag)
		if len(part) == g.Limiter.PartSize() || size >= maxPartBytes {
			flush(len(part))
		}
	})
	flush(max(len(part), uncounted))
	parts.Finish(err)
}
