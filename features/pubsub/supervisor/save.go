package supervisor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// saveTicks is the number of ticks between two saves, and checkTicks between two looks at what another
	// node may have saved.
	saveTicks  = 2
	checkTicks = 10
	// positionEvery is the longest time for which a position stays unsaved. It is far below the shortest
	// retention, because only the embedded log waits for a save.
	positionEvery = 5 * time.Minute
	// A save may write freeSaveBytes of sessions, and saveFactor bytes more for each new byte in the log.
	freeSaveBytes = 32 << 10
	saveFactor    = 8
	// lastSaveTime bounds the save of a node that stops.
	lastSaveTime = 2 * time.Second
	// backupWait is how long a backup waits for the leader to save.
	backupWait = 20 * time.Second
)

var errRebased = errors.New("the saved state was deleted, or another node has moved it to a new position")

// saver saves the state of one router while this node leads. One goroutine uses it.
type saver struct {
	s       *Supervisor
	router  *router.Router
	mark    mark // the newest that this node has read or written
	savedAt time.Time
	applied int64          // bytes that the router had applied at that time
	term    *eventlog.Term // nil until this node has something to save
}

// run returns nil when ctx ends, or an error if the router's state must not be used any more.
func (k *saver) run(ctx context.Context) error {
	for turn := 1; ; turn++ {
		urgent := false
		select {
		case <-ctx.Done():
			return nil
		case <-k.s.saveSoon:
			urgent = true
		case <-k.s.saveDue:
		case <-pause.NextTick(saveTicks * k.s.o.Tick):
		}
		var err error
		if urgent || turn%(checkTicks/saveTicks) == 0 {
			err = k.check(ctx)
		}
		if !k.s.o.Leads() {
			k.endTerm()
		} else if err == nil && k.due(urgent) {
			err = k.save(ctx, true)
		}
		if errors.Is(err, errRebased) {
			return err
		}
		if ctx.Err() == nil {
			k.s.report(err)
		}
	}
}

// check reads the newest mark. It returns errRebased if the router's state has another history.
func (k *saver) check(ctx context.Context) error {
	m, err := k.s.store.readMark(ctx)
	switch {
	case errors.Is(err, eventlog.ErrNoTopic), err == nil && m.Epoch != k.mark.Epoch:
		return errRebased
	case err == nil && m.Position > k.mark.Position:
		k.noteSaved(m)
	}
	return err
}

func (k *saver) noteSaved(m mark) {
	k.mark, k.savedAt = m, k.s.o.Router.Now()
	k.applied, _ = k.router.Applied()
	k.s.saved.Store(m.Position)
}

// due reports whether the state should be saved now.
func (k *saver) due(urgent bool) bool {
	var unsaved int
	var records, cost int64
	k.router.View(func(st *state.State) {
		unsaved, records, cost = st.Unsaved(), st.Position()-k.mark.Position, st.UnsavedSessionBytes()
	})
	applied, logBytes := k.router.Applied()
	grown := applied - k.applied
	if urgent || grown >= logBytes/4 || k.s.o.Router.Now().Sub(k.savedAt) >= positionEvery {
		return unsaved > 0 || records > 0
	}
	// One small message can change thousands of sessions. Their save can wait, because a start replays the log.
	if cost > freeSaveBytes+saveFactor*grown {
		return false
	}
	many := min(max(logBytes/4/ingest.MaxMessage, 2), 1024)
	return unsaved > 0 || records >= many
}

// save commits what has changed. If announce is true, it then tells all nodes that those changes are saved.
func (k *saver) save(ctx context.Context, announce bool) error {
	ctx, cancel := context.WithTimeout(ctx, commitTime)
	defer cancel()
	if k.term == nil {
		if err := k.beginTerm(ctx); err != nil {
			k.endTerm()
			return err
		}
	}
	var changes []state.Change
	var unsaved int
	m := k.mark
	k.router.View(func(st *state.State) { changes, unsaved, m.Position = st.Changes(), st.Unsaved(), st.Position() })
	if err := k.s.store.commit(ctx, k.term, changes, m); err != nil {
		k.endTerm()
		return fmt.Errorf("cannot write to topic %s: %w", k.s.store.topic.Name, err)
	}
	k.noteSaved(m)
	k.s.metrics.saves.Inc()
	// The record moves the position again, so a broker that announced every save would never be idle.
	if unsaved == 0 || !announce {
		return nil
	}
	return k.router.Append(ctx, &state.Saved{Position: m.Position})
}

// beginTerm fences the previous leader, and makes sure that this node is at least as far as that leader was.
func (k *saver) beginTerm(ctx context.Context) (err error) {
	if k.term, err = k.s.store.fence(ctx); err != nil {
		return err
	}
	if err := k.check(ctx); err != nil {
		return err
	}
	return k.router.CatchUp(ctx)
}

func (k *saver) endTerm() {
	if k.term != nil {
		k.term.Close()
		k.term = nil
	}
}

// saveLast saves up to the end of the log, so that the hub can stay down for longer than the retention.
func (k *saver) saveLast(ctx context.Context) {
	if !k.s.o.Leads() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, lastSaveTime)
	defer cancel()
	err := k.router.CatchUp(ctx)
	if err == nil && k.due(true) {
		err = k.save(ctx, false)
	}
	if err != nil {
		k.s.logger.Info("cannot save the mqtt broker's state; the next start replays the log", "err", err)
	}
}

// Floor returns the oldest offset of the broker's log that a start would need. It does not block.
func (s *Supervisor) Floor() int64 { return s.saved.Load() }

// SaveSoon makes the leader save without delay, and any other node look for the leader's last save. It
// does not block.
func (s *Supervisor) SaveSoon() { pause.Wake(s.saveSoon) }

// AwaitSaved returns when the saved state has all changes that any node had acknowledged before the call.
func (s *Supervisor) AwaitSaved(ctx context.Context) error {
	r := s.Router()
	if r == nil {
		return s.NotReady()
	}
	ctx, cancel := context.WithTimeout(ctx, backupWait)
	defer cancel()
	if err := r.CatchUp(ctx); err != nil {
		return err
	}
	var wanted int64
	r.View(func(st *state.State) { wanted = st.Position() })
	for {
		var unsaved int
		r.View(func(st *state.State) { unsaved = st.Unsaved() })
		if unsaved == 0 || s.Floor() >= wanted {
			return nil
		}
		// Without a request, the leader may put off a large save for minutes (see saver.due).
		if s.o.Leads() {
			s.SaveSoon()
		} else if err := r.Append(ctx, &state.Saved{}); err != nil {
			return fmt.Errorf("cannot ask the leading node to save the MQTT broker's state: %w", err)
		}
		if !pause.For(ctx, s.o.Tick/10) {
			return fmt.Errorf("the leading node has not saved the MQTT broker's state: %w", ctx.Err())
		}
	}
}
