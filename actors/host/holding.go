package host

import (
	"context"
	"os"
	"sync"
	"time"

	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/persistence/store"
)

// Holding is what this process has of a core, whichever process runs it: what it would go
// on from.
type Holding struct {
	Status
	Book   int32 // partition of the device log that the core belongs to
	Warm   bool  // it is a copy at the newest checkpoint
	Rewind int64 // input offset that a rebuild without a store begins at; -1: not known
	// Saved is the input offset that the store has, -1 without one, and Age how long ago it
	// was saved.
	Saved int64
	Age   time.Duration
}

// saved is what a store was last seen to hold.
type saved struct {
	offset int64     // -1: there is no store
	at     time.Time // by the stamps of the log
}

// noteStore notes what the store holds.
func (h *Host) noteStore(a *store.Applied) {
	if a == nil {
		h.saved.Store(&saved{offset: -1})
		return
	}
	s := saved{offset: a.Offset}
	if c, err := recovery.DecodeCheckpoint(a.Extra); err == nil {
		s.at = time.UnixMilli(c.WrittenAt)
	}
	h.saved.Store(&s)
}

// lookAtStore opens the store of a core that another process has, to note what it holds.
// Damage is left to the next term.
func (h *Host) lookAtStore() {
	h.noteStore(nil)
	o := h.storeOptions()
	if _, err := os.Stat(o.Dir); err != nil {
		return // Open would make one
	}
	s, err := store.Open(o)
	if err != nil {
		h.logger.Debug("cannot inspect a partition's local state store", "err", err)
		return
	}
	if a, ok := s.Applied(); ok {
		h.noteStore(&a)
	}
	if err := s.Close(); err != nil {
		h.logger.Debug("cannot close a partition's local state store", "err", err)
	}
}

// Holdings returns what this process has of all cores. Stores that no core has used since
// the process began are only opened for the partitions that look names, while ctx lasts.
func (g *Group) Holdings(ctx context.Context, look func(partition int32) bool) []Holding {
	hosts := g.All()
	var looking sync.WaitGroup
	for _, h := range hosts {
		if h.saved.Load() == nil && h.Status().State == "elsewhere" && look(h.Book()) {
			looking.Go(func() {
				done := make(chan struct{})
				select {
				case h.looks <- done:
					<-done
				case <-ctx.Done():
				}
			})
		}
	}
	looking.Wait()
	now := g.Clocks().Stamp
	all := make([]Holding, len(hosts))
	for i, h := range hosts {
		all[i] = Holding{Status: h.Status(), Book: h.Book(), Rewind: h.rewind.Load(), Saved: -1}
		all[i].Warm = all[i].State == "copying" && h.caughtUp.Load()
		if s := h.saved.Load(); s != nil && s.offset >= 0 {
			all[i].Saved, all[i].Age = s.offset, max(0, now.Sub(s.at))
		}
	}
	return all
}

// CopyFailures says why this process cannot build some of its standby copies.
func (g *Group) CopyFailures() (causes []string) {
	for _, h := range g.All() {
		if s := h.Status(); s.State == "copying" && s.Cause != "" {
			causes = append(causes, s.Cause)
		}
	}
	return causes
}
