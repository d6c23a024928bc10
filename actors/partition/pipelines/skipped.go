package pipelines

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// Suspended returns the names of the pipelines that are suspended.
func (c *Core) Suspended() map[string]bool {
	names := map[string]bool{}
	for _, p := range c.pipes {
		if p.suspended {
			names[p.def.Name] = true
		}
	}
	return names
}

// Skippers calls skip with the name of each pipeline that would read r if it were not suspended.
// In the device log that is true of telemetry, and in the shuffle topic of a pipeline's own partials.
func (c *Core) Skippers(r *partition.Record, skip func(name string)) {
	var s shuffled
	if c.o.Merges && (s.decode(r.Value) != nil || s.kind != shufflePartial) {
		return
	}
	if c.o.FromDevices {
		if kind := r.Header(device.HeaderKind); len(kind) > 0 && string(kind) != device.KindTelemetry {
			return
		}
	}
	last := "" // the queries of one pipeline are next to each other
	for _, p := range c.pipes {
		if p.suspended && p.def.Name != last && r.Offset >= p.from && (!c.o.Merges || p.tag == s.pipeline) {
			last = p.def.Name
			skip(last)
		}
	}
}
