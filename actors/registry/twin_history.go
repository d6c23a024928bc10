package registry

import (
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/persistence/eventlog"
)

// TwinHistory says whether the cores write the history of their twins for queries. It is called on
// the goroutines of the cores, and must not block.
type TwinHistory interface {
	// Demand reports false while the node does not know yet what its queries need.
	Demand(p int32) (d twinhistory.Demand, known bool)
	Wrote(records uint64)
	// Refused reports whether the error is about the history topic, and then ends the demand.
	Refused(p int32, err *eventlog.SinkError) bool
}

// switchesHistory reports whether the core has to start or end its twin history.
func (h *devicesHooks) switchesHistory(c *devicesCore) bool {
	d, known := h.historyDemand()
	return known && c.TwinHistory().Switches(d)
}

func (h *devicesHooks) switchHistory(c *devicesCore) (bool, error) {
	d, known := h.historyDemand()
	if !known {
		return false, nil
	}
	return c.SwitchTwinHistory(d, h.registry.group.Now())
}

// continueHistory writes the next step of a snapshot, and updates the metrics.
func (h *devicesHooks) continueHistory(c *devicesCore) {
	d, known := h.historyDemand()
	if !known {
		return
	}
	if err := c.SnapshotTwins(d, h.registry.group.Now()); err != nil {
		h.registry.logger.Warn("cannot continue a snapshot for the twin history (the record of twin changes that pipelines read); trying again", "partition", h.partition, "err", err)
	}
	if seq := c.TwinHistory().Seq; seq > c.counted {
		h.registry.options.Twins.Wrote(seq - c.counted)
		c.counted = seq
	}
}

func (h *devicesHooks) historyDemand() (twinhistory.Demand, bool) {
	if h.registry.options.Twins == nil {
		return twinhistory.Demand{}, false
	}
	return h.registry.options.Twins.Demand(h.partition)
}

func (h *devicesHooks) historyRefused(err *eventlog.SinkError) bool {
	return h.registry.options.Twins != nil && h.registry.options.Twins.Refused(h.partition, err)
}
