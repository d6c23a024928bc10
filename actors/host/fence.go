package host

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/recovery"
)

// taken reports whether another process has committed since this one did: after
// an error whose cause says nothing of it, such as a commit that timed out while
// this process was frozen, the other must not be fenced in turn.
func (h *Host) taken(ctx context.Context) bool {
	c, _, ok := h.newest(ctx)
	return ok && c.Node != h.group.Life && !c.Released && h.owned
}

// earlierOwner reports whether the owner of the partition is a process that started
// before this one: of two the later is the one that was meant to take over.
//
// Who has fenced this process shows with its first commit. Until then the newest
// checkpoint is this process's own, or that of an owner before both, which would be
// taken for the new one.
func (h *Host) earlierOwner(ctx context.Context) bool {
	for last := h.group.Now().Add(max(2*h.group.Heartbeat, time.Second)); ; {
		c, at, ok := h.newest(ctx)
		if ok && at > h.begun && c.Node != h.group.Life {
			return OlderLife(c.Node, h.group.Life)
		}
		if h.group.Now().After(last) || !pause.For(ctx, 100*time.Millisecond) {
			return false
		}
	}
}

// newest reads the core's newest checkpoint and says where it lies.
func (h *Host) newest(ctx context.Context) (c *recovery.Checkpoint, offset int64, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, takenWithin)
	defer cancel()
	rec, found, err := h.group.Log.LastByKey(ctx, h.group.Topics.Checkpoints, h.Book(), []byte(h.Name))
	if err != nil || !found {
		return nil, 0, false
	}
	c, err = recovery.DecodeCheckpoint(rec.Value)
	return c, rec.Offset, err == nil
}

// takenWithin bounds the look at a log that may be why the term ended.
const takenWithin = 5 * time.Second

// awaitStandstill waits until the newest checkpoint has not changed for a few
// heartbeats: a fenced host must not fight a live owner (design 4).
func (h *Host) awaitStandstill(ctx context.Context) bool {
	const still = 5 * time.Second
	var last int64 = -2
	for {
		if !pause.For(ctx, still+rand.N(still)) {
			return false
		}
		rec, found, err := h.group.Log.LastByKey(ctx, h.group.Topics.Checkpoints, h.Book(), []byte(h.Name))
		if err != nil {
			continue
		}
		now := int64(-1)
		if found {
			now = rec.Offset
		}
		if now == last {
			return true
		}
		last = now
	}
}
