package host

import "github.com/gemello/gemello/persistence/eventlog"

// needsRewind reports whether a rebuild of the core fails without the input from its checkpoint's rewind
// offset on. A devices core reads only activity times there, and saves them early if retention deletes
// that input. So it must not keep an hour of telemetry on a disk that has no room for it.
func (h *Host) needsRewind() bool { return h.Kind != KindDevices }

// rebuildFrom returns the oldest input offset that a core without a store must have.
func (h *Host) rebuildFrom(c *eventlog.Checkpoint) int64 {
	if h.needsRewind() {
		return c.RewindOffset
	}
	return c.Offset
}

// InputStart returns the oldest offset that the core's input had a few seconds ago.
func (h *Host) InputStart() int64 { return h.inputStart.Load() }
