package router

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

const (
	// maxSwept bounds the wills and the sessions that one sweep handles.
	maxSwept = 2000
	// ownersPerSweep is for how many offline sessions a sweep asks whether their owners still exist, and
	// ownersEvery is the least time between the beginnings of two rounds through all sessions.
	ownersPerSweep = 50
	ownersEvery    = time.Minute
	// expireEvery spaces the removals of expired retained messages, each of which examines all messages.
	expireEvery = time.Minute
	// maxLookups is how many clients' rights a sweep looks up at once.
	maxLookups = 32
)

// sweeper is what [Router.Sweep] remembers between calls.
type sweeper struct {
	mu          sync.Mutex // held during a sweep
	first       time.Time  // of the first sweep
	unchecked   []state.Key
	checkedFrom time.Time
	expired     time.Time
}

// offline is a copy of what a sweep needs of a session.
type offline struct {
	ref        state.Ref
	generation string
	will       *state.Will
	fate       state.Fate
}

func offlineOf(s *state.Session) offline { return offline{s.Ref, s.Generation, s.Will, s.Fate} }

// Sweep does what no connection's node does: it ends the connections of dead processes, publishes the
// wills that are due, and deletes expired sessions and retained messages, and the sessions of deleted users
// and devices. One node should call it every second, but no harm is done if two nodes do.
func (r *Router) Sweep(ctx context.Context) error {
	w := &r.sweeper
	w.mu.Lock()
	defer w.mu.Unlock()
	now := r.o.Now()
	if w.first.IsZero() {
		w.first = now
	}
	var processes []string
	var wills []offline
	var records []state.Record
	r.View(func(st *state.State) {
		processes = st.Processes()
		if st.Usage().Sessions > 0 {
			records = r.upgradeRecords()
		}
		for s := range st.Sessions() {
			switch {
			case s.Connected() || len(wills)+len(records) >= maxSwept:
			case s.Will != nil && w.willDue(s) <= now.UnixMilli():
				if m, err := s.Will.Message(); err == nil && st.Superseded(s, m.Topic) {
					records = append(records, &state.Discard{Ref: s.Ref})
				} else {
					wills = append(wills, offlineOf(s))
				}
			case s.Will == nil && s.Ends() <= now.UnixMilli():
				records = append(records, &state.End{Ref: s.Ref})
			}
		}
		if st.NextExpiry() <= now.UnixMilli() && now.Sub(w.expired) >= expireEvery {
			w.expired, records = now, append(records, &state.Expire{At: now.UnixMilli()})
		}
	})
	for _, process := range processes {
		if process != r.o.Process && !r.o.Alive(process) {
			records = append(records, &state.Gone{Process: process})
		}
	}
	var err error
	if len(records) > 0 {
		err = r.Append(ctx, records...)
	}
	return errors.Join(err, r.publishWills(ctx, wills), r.endOwnerless(ctx, now))
}

// willDue returns when the will of an offline session is published.
func (w *sweeper) willDue(s *state.Session) int64 {
	due := s.Changed + 1000*int64(min(s.Will.Delay, s.Expiry))
	if s.Fate != state.Delayed {
		// While the whole hub was down, the client had no node to connect to. A Router may run long before
		// its node opens the ports, but does not sweep until then.
		due = max(due, max(s.Changed, w.first.UnixMilli())+WillGrace.Milliseconds())
	}
	return due
}

// withOwners calls use with the rights of each session's owner, or with nil if that owner does not exist
// any more. It skips a session whose owner cannot be looked up now. The calls of use do not overlap.
func (r *Router) withOwners(ctx context.Context, all []offline, use func(offline, Grant)) (err error) {
	var mu sync.Mutex
	for part := range slices.Chunk(all, maxLookups) {
		var wg sync.WaitGroup
		for _, s := range part {
			wg.Go(func() {
				grant, failure := r.o.Rights.Lookup(ctx, s.ref.Who(), s.ref.ClientID)
				mu.Lock()
				defer mu.Unlock()
				if failure == nil {
					defer grant.Release()
				}
				switch {
				case failure == nil && grant.Generation() == s.generation:
					use(s, grant)
				case failure == nil || errors.Is(failure, ingest.ErrUnauthorized):
					use(s, nil)
				default:
					err = failure
				}
			})
		}
		wg.Wait()
	}
	return err
}

func (r *Router) publishWills(ctx context.Context, due []offline) error {
	var records []state.Record
	var orphaned []offline
	lookupErr := r.withOwners(ctx, due, func(s offline, grant Grant) {
		var will []state.Record
		if grant != nil {
			will = r.willRecords(s.will, grant)
		}
		if will == nil {
			will = append(will, &state.Discard{Ref: s.ref})
		}
		records = append(records, will...)
		if grant != nil && s.fate == state.Orphaned && s.ref.Kind == bus.Device {
			orphaned = append(orphaned, s)
		}
	})
	if len(records) == 0 {
		return lookupErr
	}
	if err := r.Append(ctx, records...); err != nil {
		return err
	}
	for _, s := range orphaned {
		back := false
		r.View(func(st *state.State) {
			stored := st.Session(s.ref.Key)
			back = stored != nil && stored.Conn != s.ref.Conn
		})
		if m, err := s.will.Message(); err == nil && !back && r.o.OrphanedWill != nil {
			r.o.OrphanedWill(ctx, s.ref.Who(), s.generation, &bus.Will{Message: m.Message, Delay: s.will.Delay, Bag: s.will.Bag, Telemetry: s.will.Telemetry})
		}
	}
	return lookupErr
}

// endOwnerless deletes some sessions of users and devices that were deleted. Such a session may never
// expire. There is no hurry, because nobody can resume it.
func (r *Router) endOwnerless(ctx context.Context, now time.Time) error {
	w := &r.sweeper
	var some []offline
	r.View(func(st *state.State) {
		if len(w.unchecked) == 0 && now.Sub(w.checkedFrom) >= ownersEvery {
			w.checkedFrom = now
			for s := range st.Sessions() {
				if !s.Connected() && s.Ends() == math.MaxInt64 {
					w.unchecked = append(w.unchecked, s.Key)
				}
			}
		}
		n := min(len(w.unchecked), ownersPerSweep)
		for _, key := range w.unchecked[:n] {
			if s := st.Session(key); s != nil && !s.Connected() {
				some = append(some, offlineOf(s))
			}
		}
		w.unchecked = w.unchecked[n:]
	})
	var records []state.Record
	err := r.withOwners(ctx, some, func(s offline, grant Grant) {
		if grant == nil {
			records = append(records, &state.End{Ref: s.ref})
		}
	})
	if len(records) > 0 {
		return errors.Join(err, r.Append(ctx, records...))
	}
	return err
}
