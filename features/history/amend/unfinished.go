package amend

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/internal/plural"
)

// stuckAfter is the age from which an unfinished change is a problem. The leader has had several attempts by then.
const stuckAfter = 90 * time.Second

// working has the IDs of the changes whose requests are running on this node. The zero value is empty.
type working struct {
	mu  sync.Mutex
	ids map[string]bool
}

// add returns the function that removes the ID again.
func (w *working) add(id string) (remove func()) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.ids == nil {
		w.ids = map[string]bool{}
	}
	w.ids[id] = true

	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.ids, id)
	}
}

func (w *working) has(id string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.ids[id]
}

func (s *Service) ageOf(c corrections.Change) time.Duration { return s.Now().Sub(timeOf(c.Time)).Abs() }

// isLeftBehind reports whether the leader takes over a change from its request.
func (s *Service) isLeftBehind(c corrections.Change) bool {
	switch {
	case s.working.has(c.ID):
		return false
	case s.IsAlone && c.Tags == nil: // no other node can have the request, but a patch of tags outlives its request
		return true
	}
	return s.ageOf(c) >= leftBehind
}

// finishEarlier finishes the interrupted erasures and undos that would otherwise take a new change along, when the leader
// gets to them.
func (s *Service) finishEarlier(ctx context.Context, next corrections.Change) error {
	set, err := s.Store.Load(ctx)
	if err != nil {
		return err
	}

	addsRows := next.Import != nil && !next.Import.Undo
	for _, c := range set.Changes() {
		erasesIt := c.IsErasure() && (c.Device == next.Device || (addsRows && next.Import.MayHave(c.Device)))
		undoesIt := c.Import != nil && c.Import.Undo && addsRows // the new import would skip the rows that are about to go
		if (!erasesIt && !undoesIt) || s.working.has(c.ID) {
			continue
		}

		if err := s.resume(ctx, c.ID); err != nil {
			return fmt.Errorf("nothing was changed, because the hub must first finish %s: %w", describe(c), err)
		}
	}
	return nil
}

// Health reports the changes that are stuck. It does no I/O, and does not affect the node's readiness.
func (s *Service) Health() []api.Component {
	set, _ := s.Store.Known() // queries report the error

	var stuck []corrections.Change
	for _, c := range set.Changes() {
		if !c.Announced && s.ageOf(c) >= stuckAfter {
			stuck = append(stuck, c)
		}
	}
	if len(stuck) == 0 {
		return nil
	}

	return []api.Component{{
		Name: "changes", State: api.Degraded, Since: timeOf(stuck[0].Time),
		Cause:  fmt.Sprintf("the hub cannot finish %s of the past, beginning with %s", plural.Count(len(stuck), "change"), describe(stuck[0])),
		Impact: "the affected rows stay pending, and latest values may be out of date",
		Next:   "fix the other problems, such as a full disk, or the error that the nodes log; the hub then finishes by itself",
	}}
}

func describe(c corrections.Change) string {
	switch {
	case c.IsErasure():
		return "the deletion of the history of " + c.Device
	case c.Correction != nil:
		return "a correction of readings of " + c.Device
	case c.Import == nil:
		return "a backdated tag of " + c.Device
	case c.Import.Undo:
		return "the undo of the import " + c.Import.ID
	}
	return "the import " + c.Import.ID
}
