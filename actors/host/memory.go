package host

import "cmp"

// MemoryOptions bound what the cores of a node hold together, however many they are.
type MemoryOptions struct {
	// Turns is how many cores of a kind recover, save or make many rows at a time;
	// 0: as many as there are processors, two at least.
	Turns int
	// InputBytes are fetched and not yet applied; 0: 128 MiB.
	InputBytes int
	// TwinBytes is for the decoded twins of all devices cores; 0: each core has its default.
	TwinBytes int64
	// Short reports that pipelines must not read for now; nil: never. It must not
	// block.
	Short func() bool
}

func (o *MemoryOptions) EnsureDefaults() {
	o.InputBytes = cmp.Or(o.InputBytes, 128<<20)
	if o.Short == nil {
		o.Short = func() bool { return false }
	}
}

// inputShare is a core's part of the input that waits in memory.
func (g *Group) inputShare() int { return g.Memory.InputBytes / max(1, int(g.running.Load())) }

// readable signals that input waits. It is nil while memory is short, a lane is about to join, or
// the core waits for its turn. The core then goes on with requests, commits and changes, and the
// feed pauses when the queue is full.
func (t *term) readable() <-chan struct{} {
	if t.Kind == KindPipelines && t.group.Memory.Short() || t.lanes.held != nil || t.inputTurn.granted() != nil {
		return nil
	}
	return t.queue.ready
}
