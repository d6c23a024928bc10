package host

import (
	"strconv"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/recovery"
)

// publishAlarms sets the metric of the hosts' retention alarms.
func (g *Group) publishAlarms(hosts []*Host) {
	type series struct {
		kind      string
		partition int32
	}
	broken := map[series]bool{} // cores of different topics share a series
	for _, h := range hosts {
		s := series{h.Kind, h.Partition}
		broken[s] = broken[s] || h.alarm.Load()
	}
	for s, lost := range broken {
		value := 0.0
		if lost {
			value = 1
		}
		g.metrics.retention.WithLabelValues(s.kind, strconv.Itoa(int(s.partition))).Set(value)
	}
}

// checkRetention raises the alarm when the log no longer holds the input that a
// lost store would be rebuilt from: open windows then depend on the store alone.
// Only the core's owner raises the alarm, because the rewind point that another
// process knows may be long outdated.
func (h *Host) checkRetention(e expiry) {
	h.expiry.Store(&e)
	need := h.rewind.Load()
	lost := need >= 0 && need < e.start
	if c := h.Committed(); c != nil && need >= 0 {
		lost = len(e.unprotected(c)) > 0 || max(c.Offset, h.Status().Position) < e.start
	}
	switch h.Status().State {
	case "starting":
		return // the term has not read the checkpoint yet
	case "elsewhere", "copying", "fenced", "stopped":
		lost = false
	}
	if !h.alarm.Swap(lost) && lost {
		h.logger.Warn("the log no longer contains the input that open windows depend on, so only this node has their state until it has written a snapshot",
			"topic", h.Source, "partition", h.Partition, "needed_from", need, "log_starts_at", e.start)
	}
}

// Unprotected returns the IDs of the pipelines that could not be rebuilt without the store of the core's
// owner. If this process has tried in vain to write their snapshots, it also returns that error.
func (h *Host) Unprotected() (ids []string, refusal error) {
	if c := h.Committed(); c != nil {
		ids = h.expiry.Load().unprotected(c)
	}
	return ids, h.snapshotRefusal()
}

// HasOnlyCopy reports whether a core of a partition runs here with state that no other node could rebuild.
func (g *Group) HasOnlyCopy(partition int32) bool {
	return len(g.where(func(h *Host) bool { return h.Book() == partition && h.alarm.Load() && h.Status().State == "running" })) > 0
}

// Floor returns the oldest offset of an input partition that a replay may still
// need: a log that deletes below it loses nothing. It reports false for topics
// that no core reads.
func (g *Group) Floor(topic string, partition int32) (offset int64, ok bool) {
	for _, h := range g.readersOf(topic, partition) {
		need := h.flushed.Load()
		if r := h.rewind.Load(); r >= 0 && h.holdsInput() {
			need = min(need, r)
			// A suspended pipeline does not hold retention back: it could fill the disk.
			if c := h.Committed(); c != nil {
				need = min(need, c.OldestNeeded(false), neededByEdits(c))
			}
		}
		if !ok || need < offset {
			offset, ok = need, true
		}
	}
	return offset, ok
}

// holdsInput reports whether the log must keep the input from which a lost store would be rebuilt.
func (h *Host) holdsInput() bool {
	if h.BoundedInput {
		return h.group.Snapshots.ready() && h.snapshotRefusal() == nil
	}
	return h.needsRewind()
}

// neededByEdits returns the oldest offset from which the edits that are being decided may recompute state.
func neededByEdits(c *recovery.Checkpoint) int64 {
	need := c.Offset
	for i := range c.Pipelines {
		if p := &c.Pipelines[i]; p.Lane.Held {
			need = min(need, p.Rewind)
		}
	}
	return need
}

// RaiseFloor asks the cores that read a partition to save their stores and to write snapshots, if a
// recovery would replay records below offset. The log calls it when Floor holds retention back: stores are
// otherwise saved by the number of records, whatever their size. It does not block.
func (g *Group) RaiseFloor(topic string, partition int32, offset int64) {
	for _, h := range g.readersOf(topic, partition) {
		h.wantedFloor.Store(offset)
		pause.Wake(h.saveNow)
	}
}
