package memory

import (
	"fmt"
	"math"
	"time"

	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
)

const (
	// deviceBytes is the budget for the cheapest kind of device, which shares an AMQP connection. The
	// device's session takes less than half of the budget. The rest has room for four device actors:
	// actorsPerDevice in normal operation, and as many again after a failover.
	deviceBytes = 4 << 10
	// actorsPerDevice lets a node own the partitions of devices that are connected to other nodes.
	actorsPerDevice = 2
	// largestDevice is the memory of an idle device with an AMQP and TLS connection of its own.
	largestDevice = 32 << 10
	// refusalShownFor keeps the health report steady while devices come and go at the limit.
	refusalShownFor = time.Minute
)

// devices returns how many devices of the cheapest kind fit. They may use more than Sessions, because
// the other parts of a node rarely fill their shares.
func (s Shares) devices() int {
	return int(min(s.Live()/deviceBytes, math.MaxInt32/actorsPerDevice))
}

// fullAbove is the memory in use above which a fleet stops growing. It is lower than the level at which
// a shortage ends, or else a full fleet could keep the pipelines paused forever.
func (s Shares) fullAbove() int64 { return s.Live() / 16 * 13 }

// overfullAbove is the memory in use above which the connected devices stop growing, too.
func (s Shares) overfullAbove() int64 { return s.Live() / 16 * 14 }

// smallFleet returns how many devices of any kind fit into the fleet's own share.
func (s Shares) smallFleet() int64 { return max(s.Sessions, s.Total/8) / largestDevice }

// AdmitLink returns an error if a connected device cannot attach another AMQP link. SDKs attach a link
// when it is first needed, so a fleet can double its memory after it has passed the device limit.
func (g *Guard) AdmitLink(load func() deviceactor.DeviceLoad) error {
	if g.overfull.Load() && int64(load().Connected) > g.Shares.smallFleet() {
		return fmt.Errorf("%w: the node does not have enough memory for another AMQP link; try again later", device.ErrBusy)
	}
	return nil
}

// DeviceLimit returns how many devices may be connected, given how many are. It does not block.
//
// A count alone cannot protect the node, because a device with its own TLS connection is many times
// larger than the cheapest kind. So when memory fills up, the limit drops to the size of the fleet at
// that moment. A device that leaves then frees a place at once, without a garbage collection. A fleet
// that fits into its own share is never refused because of the memory that pipelines use.
func (g *Guard) DeviceLimit(connected int) int {
	most := g.Shares.devices()
	if !g.full.Load() {
		return most
	}
	limit := g.fleetWhenFull.Load()
	if limit == 0 {
		limit = max(int64(connected), g.Shares.smallFleet())
		g.fleetWhenFull.Store(limit)
	}
	return min(most, int(limit))
}

// noteFull tells DeviceLimit and AdmitLink how much memory is in use.
func (g *Guard) noteFull(used int64) {
	if !g.full.Load() {
		g.fleetWhenFull.Store(0)
	}
	g.full.Store(used > g.Shares.fullAbove())
	g.overfull.Store(used > g.Shares.overfullAbove())
}

// DeviceComponents returns a health component if the node is at its device limit, or was recently.
func (g *Guard) DeviceComponents(load deviceactor.DeviceLoad, now time.Time) []api.Component {
	if load.Connected < load.Limit && now.Sub(load.LastRefusal) > refusalShownFor {
		return nil
	}
	return []api.Component{{
		Name: "device limit", State: api.Degraded,
		Cause:  fmt.Sprintf("the node's %s of memory have no room for more devices; %d devices are connected to the node", megabytes(g.Shares.Total), load.Connected),
		Impact: "further devices are refused and try again later; connected devices keep working",
		Next:   "give the node more memory (limits.total_memory or its cgroup limit), or add a node",
	}}
}
