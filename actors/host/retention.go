package host

import (
	"context"
	"strconv"

	"github.com/gemello/gemello/internal/pause"
)

// checkRetention compares the rewind point of every core that this process runs with the
// start of the core's input, and publishes the result.
func (g *Group) checkRetention(ctx context.Context) {
	type series struct {
		kind      string
		partition int32
	}
	broken := map[series]bool{} // cores of different topics share a series
	starts := map[string]map[int32]int64{}
	for _, h := range g.All() {
		if starts[h.Source] == nil {
			starts[h.Source] = map[int32]int64{}
			offsets, _ := g.Log.Offsets(ctx, h.Source) // without an answer the alarms stay as they are
			for p, o := range offsets {
				starts[h.Source][p] = o.Start
			}
		}
		if start, ok := starts[h.Source][h.Partition]; ok {
			h.checkRetention(start)
		}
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
func (h *Host) checkRetention(start int64) {
	h.inputStart.Store(start)
	need := h.rewind.Load()
	if c := h.Committed(); c != nil && need >= 0 {
		if need = min(need, c.OldestNeeded(true)); !h.needsRewind() {
			need = c.Offset
		}
	}
	lost := need >= 0 && need < start && !h.BoundedInput // such an input is trimmed on purpose
	switch h.Status().State {
	case "starting":
		return // the term has not read the checkpoint yet
	case "elsewhere", "copying", "fenced", "stopped":
		lost = false
	}
	if !h.alarm.Swap(lost) && lost {
		h.logger.Error("the log no longer contains the input that open windows depend on; set the topic's retention to more than the longest window",
			"topic", h.Source, "partition", h.Partition, "needed_from", need, "log_starts_at", start)
	}
}

// Floor returns the oldest offset of an input partition that a replay may still
// need: a log that deletes below it loses nothing. It reports false for topics
// that no core reads.
func (g *Group) Floor(topic string, partition int32) (offset int64, ok bool) {
	for _, h := range g.readersOf(topic, partition) {
		need := h.flushed.Load()
		if r := h.rewind.Load(); r >= 0 && !h.BoundedInput && h.needsRewind() {
			need = min(need, r)
			// A suspended pipeline does not hold retention back: it could fill the disk.
			if c := h.Committed(); c != nil {
				need = min(need, c.OldestNeeded(false))
			}
		}
		if !ok || need < offset {
			offset, ok = need, true
		}
	}
	return offset, ok
}

// RaiseFloor asks the cores that read a partition to save their stores, if a restart would
// replay records below offset. The log calls it when Floor holds retention back: stores are
// otherwise saved by the number of records, whatever their size. It does not block.
func (g *Group) RaiseFloor(topic string, partition int32, offset int64) {
	for _, h := range g.readersOf(topic, partition) {
		if h.flushed.Load() < offset {
			pause.Wake(h.saveNow)
		}
	}
}

// saveForRetention saves the store for RaiseFloor, unless that would not move the floor.
func (t *term) saveForRetention(ctx context.Context) error {
	if t.core.Position() <= t.flushed.Load() {
		return nil
	}
	return t.flush(ctx, false)
}
