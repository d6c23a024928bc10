package admission

import (
	"slices"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// PublishAll implements ingest.Link. A large batch goes to the log in parts, each of which
// waits for the rates and for room in the node's buffers.
func (l *link) PublishAll(all []ingest.Message, done func(error)) {
	parts := ingest.NewParts(func(err error) { done(IngestError(err)) })
	var err error
	for part := range Parts(&l.ctx, l.Limiter, all, func(m *ingest.Message) (device.Ref, []byte) { return l.ref, m.Body }) {
		l.Limiter.Messages(&l.ctx, &l.usage, len(part))
		if l.ctx.Err() != nil {
			err = ingest.ErrClosed
			break
		}
		if parts.Add() != nil {
			break
		}
		l.node.PublishAll(&l.ctx, l.telemetry(), contentsOf(part), parts.Finish)
	}
	parts.Finish(err)
}

var _ ingest.TryPublisher = (*link)(nil)

// TryPublish implements ingest.TryPublisher.
func (l *link) TryPublish(all []ingest.Message, done func(error)) bool {
	if slices.ContainsFunc(all, l.Limiter.compressed.concerns) {
		return false // counting its values takes too long for a caller that must not wait
	}
	return l.Limiter.tryMessages(&l.usage, len(all), func() bool {
		return l.node.TryPublishAll(&l.ctx, l.telemetry(), contentsOf(all), func(err error) { done(IngestError(err)) })
	})
}

// Pace applies the rate limits to a message that only MQTT subscribers get.
func (l *link) Pace() { l.Limiter.Messages(&l.ctx, &l.usage, 1) }

func contentsOf(all []ingest.Message) []registry.Content {
	contents := make([]registry.Content, len(all))
	for i, m := range all {
		contents[i] = registry.Content(m)
	}
	return contents
}
