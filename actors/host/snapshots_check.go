package host

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/snapshot"
)

// The pace of CheckSnapshots. A node reads about 100 kB and at most ten snapshots per second.
const (
	checkEvery       = 10 * time.Second
	checkPerSnapshot = 100 * time.Millisecond
	checkPerByte     = 10 * time.Microsecond
)

// CheckSnapshots slowly reads back the snapshots that have outlived their input, until ctx ends. The owner of
// a core can replace a damaged snapshot, whereas the node that needs the snapshot finds the damage too late.
func (g *Group) CheckSnapshots(ctx context.Context) error {
	for pause.Tick(ctx, checkEvery) {
		for _, h := range g.All() {
			h.checkSnapshots(ctx)
		}
	}
	return nil
}

func (h *Host) checkSnapshots(ctx context.Context) {
	for i := 0; ctx.Err() == nil && h.Status().State == "running"; i++ {
		c := h.Committed() // the previous check may have taken hours
		if c == nil || i >= len(c.Pipelines) {
			return
		}
		p := &c.Pipelines[i]
		if p.Snapshot.Pieces == 0 || p.Rewind >= h.InputStart() {
			continue
		}
		if err := snapshot.Check(ctx, h.snapshotSource(), p.Snapshot); errors.Is(err, snapshot.ErrDamaged) {
			h.damagedSnapshots.Store(p.Snapshot.ID, true)
			h.group.metrics.snapshotsDamaged.Inc()
			h.logger.Warn("a snapshot of a pipeline's state is damaged, so this node writes a new snapshot; check the log's disks", "pipeline", p.ID, "err", err)
		}
		pause.For(ctx, checkPerSnapshot+time.Duration(p.Snapshot.Bytes)*checkPerByte)
	}
}

func (h *Host) snapshotSource() snapshot.Source {
	return snapshot.Source{Log: h.group.Log, Topic: h.group.Snapshots.Topic.Name, Partition: h.Book()}
}

// idSet is a [sync.Map], whose generic code the interface hides from importers.
type idSet interface {
	Store(id, value any)
	LoadAndDelete(id any) (value any, loaded bool)
}
