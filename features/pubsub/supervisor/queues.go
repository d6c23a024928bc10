package supervisor

import (
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// sizeEvery is the time between two requests for the size limit of an external log.
	sizeEvery = time.Minute
	// carryTime bounds a round of copying.
	carryTime = 10 * time.Minute
	// holdTime is how long the embedded log keeps messages that cannot be copied. On a full disk, only
	// retention can make room again.
	holdTime = time.Minute
	// lossTime is how long a loss of messages stays in the node's status.
	lossTime = time.Hour
)

// carrier protects the queues of one router from retention, and finds the messages that were lost all the
// same. One goroutine uses it.
type carrier struct {
	s       *Supervisor
	router  *router.Router
	sizedAt time.Time
	failing time.Time // since when copying fails
	start   int64     // of the log, at the last search for losses
}

func (c *carrier) run(ctx context.Context) {
	for heldBack := false; ctx.Err() == nil; {
		c.readSize(ctx)
		if err := c.carry(ctx, heldBack); err != nil && ctx.Err() == nil {
			c.s.warn("cannot copy queued mqtt messages before the log's retention deletes them; trying again", err)
		}
		heldBack = false
		select {
		case <-ctx.Done():
		case <-c.s.grown:
		case <-c.s.heldBack:
			heldBack = true
		case <-pause.NextTick(saveTicks * c.s.o.Tick):
			c.findLosses(ctx)
		}
	}
}

// readSize follows the size limit of an external log, which an operator or another node may have set.
func (c *carrier) readSize(ctx context.Context) {
	now, name := c.s.o.Router.Now(), c.s.o.LogTopic.Name
	if !c.s.log.Remote() || now.Sub(c.sizedAt) < sizeEvery {
		return
	}
	c.sizedAt = now
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	configs, _ := c.s.log.DescribeConfigs(ctx, name) // without an answer, the last limit stays
	if bytes, known := configs[name].Number(eventlog.ConfigRetentionBytes); known && bytes > 0 {
		c.router.SetLogBytes(bytes)
	}
}

// carry runs a round of copying if that is due, and updates the oldest offset that the queues need.
func (c *carrier) carry(ctx context.Context, heldBack bool) error {
	s, now, maxAge := c.s, c.s.o.Router.Now(), c.s.o.LogTopic.Retention
	_, logBytes := c.router.Applied()
	var due bool
	var needed, position int64
	c.router.View(func(st *state.State) {
		copies := st.Copies()
		needed, position = max(copies.Before, oldestQueued(st)), st.Position()
		aged := len(copies.Parts) > 0 && now.Sub(time.UnixMilli(copies.Oldest))-maxAge > maxAge/8
		due = st.Upgraded() && (st.Growth() >= logBytes/2 || aged || heldBack && needed < s.Floor() || !c.failing.IsZero())
	})
	if !c.failing.IsZero() && now.Sub(c.failing) >= holdTime {
		needed = position
	}
	s.needed.Store(needed)
	if !due || !s.o.Leads() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, carryTime)
	defer cancel()
	if err := c.router.Carry(ctx, maxAge); err != nil {
		if c.failing.IsZero() {
			c.failing = now
		}
		return err
	}
	c.failing = time.Time{}
	c.router.View(func(st *state.State) { s.needed.Store(st.Copies().Before) })
	select {
	case <-s.heldBack: // the round has answered that request too
	default:
	}
	s.SaveSoon()
	return nil
}

// oldestQueued returns the first offset that a stored session waits for, or the state's position.
func oldestQueued(st *state.State) int64 {
	oldest := st.Position()
	for session := range st.Sessions() {
		oldest = min(oldest, session.Oldest())
	}
	return oldest
}

// findLosses reports the offline session that has lost the most since the last call. The router reports the
// losses of connected clients, which may have got more than their stored sessions say.
func (c *carrier) findLosses(ctx context.Context) {
	var idle bool
	c.router.View(func(st *state.State) { idle = oldestQueued(st) == st.Position() })
	if idle {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	bounds, err := c.s.log.PartitionOffsets(ctx, c.s.o.LogTopic.Name, 0)
	if err != nil || bounds.Start <= c.start || c.router.CatchUp(ctx) != nil {
		return // the saver reports a log that fails
	}
	var worst state.Key
	var most int64
	c.router.View(func(st *state.State) {
		copies := st.Copies()
		for session := range st.Sessions() {
			if session.Connected() || session.Oldest() >= bounds.Start {
				continue
			}
			lost := func(start int64) int64 {
				return session.Waiting().Intersect(copies.Missing(session.Uncopied, start)).Len()
			}
			if n := lost(bounds.Start); n > most && n > lost(c.start) {
				worst, most = session.Key, n
			}
		}
	})
	if c.start = bounds.Start; most > 0 {
		c.s.noteLoss(worst)
	}
}

// Loss describes the latest loss of queued messages that this node has noticed. It has no count: a queue
// knows only spans of offsets, which can contain a thousand other records for each of its messages.
type Loss struct {
	At      time.Time
	Session string
}

func (s *Supervisor) noteLoss(key state.Key) {
	who := key.Who().String()
	if key.ClientID != "" {
		who += fmt.Sprintf(" with the client ID %.100q", key.ClientID)
	}
	s.loss.Store(&Loss{At: s.o.Router.Now(), Session: who})
}

// Loss returns the latest loss within the last hour, or nil.
func (s *Supervisor) Loss() *Loss {
	if l := s.loss.Load(); l != nil && s.o.Router.Now().Sub(l.At) < lossTime {
		return l
	}
	return nil
}

// Filler is router.Router.Filler of the current router, or empty if there is none.
func (s *Supervisor) Filler() string {
	if r := s.Router(); r != nil {
		return r.Filler()
	}
	return ""
}

// Needed returns the oldest offset of the broker's log that a start or a queue needs. It does not block.
func (s *Supervisor) Needed() int64 { return min(s.Floor(), s.needed.Load()) }

// HeldBack tells the Supervisor that retention waits for Needed to rise. It does not block.
func (s *Supervisor) HeldBack() {
	s.SaveSoon()
	pause.Wake(s.heldBack)
}
