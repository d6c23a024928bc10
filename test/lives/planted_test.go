//go:build lives

package lives

import (
	"context"

	"github.com/gemello/gemello/bench/verify/faults"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/ingest"
)

// plantFault gives a node the fault of gemello verify --break that the life's options name, if any.
func (l *life) plantFault(o *hub.Options) (added features.Options) {
	faults.Fault(l.options.Planted).Plant(o, &added)

	if plant := o.Devices; plant != nil {
		o.Devices = func(h ingest.Hub) ingest.Hub { return sparesGateway{Hub: plant(h), healthy: h} }
	}
	return added
}

// sparesGateway keeps a fault away from the gateway. The faulty connections know nothing of sensors, so a life
// would fail for that reason, without having caught the fault.
type sparesGateway struct {
	ingest.Hub
	healthy ingest.Hub
}

func (h sparesGateway) Connect(ctx context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	if c.DeviceID == gateway {
		return h.healthy.Connect(ctx, c, s)
	}
	return h.Hub.Connect(ctx, c, s)
}
