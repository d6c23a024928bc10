package amqp

import (
	"context"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// The types in this file pass the events of a link to its session. Each type consists of one pointer, so
// it becomes a peer.Receiver or a peer.Sender without an allocation.

// linkOf is a link that only reports its end.
type linkOf struct{ d *deviceSession }

func (k linkOf) Closed(l *peer.Link)             { k.d.detached(l) }
func (linkOf) Ready(*peer.Link)                  {}
func (linkOf) Drain(context.Context, *peer.Link) {}
func (linkOf) Drained(*peer.Link)                {}

type telemetryLink struct{ linkOf }

func (k telemetryLink) Take(del peer.Delivery) { k.d.takeTelemetry(del) }

type twinLink struct{ linkOf }

func (k twinLink) Take(del peer.Delivery) { k.d.takeTwinRequest(del) }

// methodsLink serves both the link for calls and the link for their answers.
type methodsLink struct{ linkOf }

func (k methodsLink) Take(del peer.Delivery) { k.d.takeMethodAnswer(del) }
func (k methodsLink) Ready(*peer.Link)       { k.d.link.Ready(ingest.FeatureMethods, true) }

type commandsLink struct{ linkOf }

func (k commandsLink) Drain(ctx context.Context, _ *peer.Link) { k.d.drainCommands(ctx) }
func (k commandsLink) Drained(l *peer.Link)                    { k.d.pauseCommands(l) }

func (k commandsLink) Ready(l *peer.Link) {
	if !k.d.pauseCommands(l) {
		k.d.link.Ready(ingest.FeatureCommands, true)
	}
}
