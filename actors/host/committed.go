package host

import (
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/persistence/recovery"
)

// Committed returns the newest checkpoint of the core that this process knows of, whichever
// process wrote it; nil if it knows of none. The caller must not change the checkpoint.
func (h *Host) Committed() *recovery.Checkpoint { return h.news.newest.Load() }

// LastCommit returns the stamp of the newest checkpoint of the group's cores, or the zero time.
func (g *Group) LastCommit() (last time.Time) {
	for _, h := range g.where(func(h *Host) bool { return h.Committed() != nil }) {
		if at := time.UnixMilli(h.Committed().WrittenAt); at.After(last) {
			last = at
		}
	}
	return last
}

func (h *Host) noteCommitted(c *recovery.Checkpoint) {
	h.news.newest.Store(c)
	h.arrival.Store(c.Arrival)
	if next := h.news.awaited.Swap(nil); next != nil {
		close(*next)
	}
}

// NextCommit returns a channel that is closed when this process learns of another checkpoint of the
// core. To miss none, the caller gets the channel before it calls Committed.
func (h *Host) NextCommit() <-chan struct{} {
	for {
		if next := h.news.awaited.Load(); next != nil {
			return *next
		}
		next := make(chan struct{})
		h.news.awaited.CompareAndSwap(nil, &next)
	}
}

// AwaitCommitted returns when the core has committed its input before an offset.
func (h *Host) AwaitCommitted(ctx context.Context, offset int64) error {
	for offset > 0 {
		next := h.NextCommit()
		if c := h.Committed(); c != nil && c.Offset >= offset {
			break
		}

		select {
		case <-next:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// ReadCommitted reads the newest checkpoint from the log, unless this process knows of one. A core
// on another node may not have committed since this process started.
func (h *Host) ReadCommitted(ctx context.Context) error {
	if h.Committed() != nil {
		return nil
	}
	c, err := h.LastCheckpoint(ctx)
	if c == nil {
		return err
	}
	h.news.newest.CompareAndSwap(nil, c)
	return nil
}

// LastCheckpoint reads the newest checkpoint that is not behind an open transaction of any core. It returns
// nil if there is no such checkpoint.
func (h *Host) LastCheckpoint(ctx context.Context) (*recovery.Checkpoint, error) {
	g := h.group
	rec, _, found, err := g.Log.LastCommitted(ctx, g.Topics.Checkpoints, h.Book(), []byte(h.Name))
	if err != nil {
		return nil, fmt.Errorf("cannot read the checkpoint of partition %s: %w", h.Name, err)
	}
	if !found {
		return nil, nil
	}
	c, err := recovery.DecodeCheckpoint(rec.Value)
	if err != nil {
		return nil, fmt.Errorf("cannot decode the checkpoint of partition %s at offset %d: %w", h.Name, rec.Offset, err)
	}
	return c, nil
}
