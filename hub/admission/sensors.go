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
	parts := ingest.NewParts(func(err error) { done(IngestError(err)) })
	part, size, uncounted := make([]registry.Telemetry, 0, len(all)), 0, len(all)
	flush := func(count int) {
		if count > 0 && parts.Add() == nil {
			l.Limiter.Messages(&l.ctx, &l.usage, count)
			l.node.PublishMixed(&l.ctx, part, parts.Finish)
		}
		part, size, uncounted = part[:0], 0, uncounted-count
	}
	l.Sensors.Map(&l.ctx, l.telemetry(), all, own, func(m registry.Telemetry) {
		part, size = append(part, m), size+len(m.Body)+len(m.Bag)
		if len(part) == l.Limiter.PartSize() || size >= maxPartBytes {
			flush(len(part))
		}
	})
	flush(max(len(part), uncounted)) // the messages of disabled sensors count too, because subscribers get them
	parts.Finish(nil)
}
