package deviceactor

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/gemello/gemello/device"
)

// DeviceLoad compares the devices and modules that are connected to a node with its limit.
type DeviceLoad struct {
	Connected, Limit int
	// LastRefusal is when the node last refused a device for lack of memory; zero if it never has.
	LastRefusal time.Time
}

// deviceRefusals counts the devices that did not fit into this node's memory. A device needs memory in
// two places, which can be on different nodes: for its session, and for its actor on the owner of its
// partition. The node that lacks the memory counts the refusal.
type deviceRefusals struct {
	total prometheus.Counter
	last  atomic.Pointer[time.Time]
}

func (c *Connections) registerDeviceLimit(r prometheus.Registerer) {
	f := promauto.With(r)
	c.refusals.total = f.NewCounter(prometheus.CounterOpts{
		Name: "gemello_memory_devices_refused_total", Help: "Attempts of devices and modules to connect that were refused because this node had no memory for more devices.",
	})
	f.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "gemello_memory_devices", Help: "Devices and modules that are connected to this node. Each device on a shared AMQP connection counts.",
	}, func() float64 { return float64(c.DeviceLoad().Connected) })
	f.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "gemello_memory_device_limit", Help: "Maximum number of connected devices and modules that this node has memory for. The limit drops if memory fills up earlier.",
	}, func() float64 { return float64(c.DeviceLoad().Limit) })
}

// DeviceLoad returns how close this node is to its device limit.
func (c *Connections) DeviceLoad() DeviceLoad {
	c.mu.Lock()
	load := DeviceLoad{Connected: c.admitted}
	c.mu.Unlock()

	load.Limit = c.limit(load.Connected)
	if last := c.refusals.last.Load(); last != nil {
		load.LastRefusal = *last
	}
	return load
}

// admit counts a connection toward the device limit, or refuses it. previous is the device's newest
// session. A device may replace that session even on a full node, because a broken connection would
// otherwise lock its own device out until the connection times out.
func (c *Connections) admit(ref device.Ref, id, previous string) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	table := tableLocked(c, ref)
	k := table.Get(id)
	if k == nil || k.admitted {
		return nil
	}

	if limit := c.limit(c.admitted); c.admitted >= limit && table.Get(previous) == nil {
		return c.refuseDevice(fmt.Sprintf("node %s has reached its limit of %d connected devices", c.system.node, limit))
	}

	k.admitted = true
	c.admitted++
	return nil
}

// refuseDevice counts a refusal and returns its error.
func (c *Connections) refuseDevice(cause string) error {
	now := c.system.now()
	c.refusals.total.Inc()
	c.refusals.last.Store(&now)
	return fmt.Errorf("%w: %s", device.ErrDeviceLimit, cause)
}
