package streams

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// progress tells the cores of silent partitions how far the other partitions of a source have
// come. It goes by checkpoints, which every node of a cluster follows.
type progress struct {
	wanted atomic.Bool // a core has asked

	mu    sync.Mutex // guards the following; nothing blocks while it is held
	noted map[int32]*recovery.Checkpoint
	cores pipelines.Progress
}

// addLead adds to l how far the pipeline with an id has come on the partitions of a source.
func (s *source) addLead(l *pipelines.Lead, id string, wall windows.Tick) {
	p := &s.progress
	p.wanted.Store(true)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.noted == nil {
		p.noted = map[int32]*recovery.Checkpoint{}
	}
	for _, h := range s.hosts() {
		if cp := h.Committed(); cp != p.noted[h.Partition] {
			p.noted[h.Partition] = cp
			p.cores.Note(h.Partition, windows.Tick(cp.Arrival), windows.TickOf(time.UnixMilli(cp.WrittenAt)), pipelineClocks(cp))
		}
	}
	p.cores.AddTo(l, id, wall)
}

// peers returns the function by which the core learns how far other partitions have come.
func (c *pipelinesCore) peers(wall windows.Tick) pipelines.Peers {
	return func(l *pipelines.Lead, id string, union bool) {
		if !union {
			c.source.addLead(l, id, wall)
			return
		}
		for _, s := range c.runner.inputs() {
			s.addLead(l, id, wall)
		}
	}
}

// inputs returns the running sources, without the shuffle topic.
func (rn *Runner) inputs() []*source {
	rn.mu.Lock()
	defer rn.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Values(rn.sources)), func(s *source) bool { return rn.catalog.IsShuffle(s.topic) })
}

// readProgress reads the checkpoints that this node has missed because they were written before
// it started, if a core needs them. The next call tries again for those that cannot be read.
func (s *source) readProgress(ctx context.Context) error {
	if !s.progress.wanted.Load() {
		return nil
	}
	return readCommitted(ctx, s.hosts())
}

// readCommitted reads the newest checkpoint of each core of which this node knows no checkpoint.
func readCommitted(ctx context.Context, hosts []*host.Host) error {
	unknown := slices.DeleteFunc(slices.Clone(hosts), func(h *host.Host) bool { return h.Committed() != nil })
	return fanout.Each(ctx, int32(len(unknown)), func(ctx context.Context, i int32) error { return unknown[i].ReadCommitted(ctx) })
}
