package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/gemello/gemello/internal/pause"
)

// maxEvicted is how many actors are asked to end when a message finds MaxActivations reached.
const maxEvicted = 16

// idleProbe asks an actor to go if nothing was posted to it since. It passes
// through the mailbox, so the answer is given between two messages.
type idleProbe struct {
	posts    uint64
	onlyPark bool // the actor has not been idle for long enough to be passivated
}

// lifecycle stands between mailbox and actor: it wakes an actor that was parked, sees the actor's
// end, answers for one that panics, and keeps idle probes away from it.
func (c *Cluster) lifecycle(a *activation, parked *string) actor.ReceiverMiddleware {
	return func(next actor.ReceiverFunc) actor.ReceiverFunc {
		return func(ctx actor.ReceiverContext, env *actor.MessageEnvelope) {
			switch env.Message.(type) {
			case *actor.Stopping:
				c.mu.Lock()
				a.state = stopping
				c.mu.Unlock()
				c.receiveRecovered(a, ctx, env, next)
			case *actor.Stopped:
				defer c.remove(a)
				c.receiveRecovered(a, ctx, env, next)
			default:
				defer func() {
					if r := recover(); r != nil {
						c.fail(a, env, r)
						panic(r) // supervision stops the actor
					}
				}()
				if _, started := env.Message.(*actor.Started); started && parked != nil {
					ctx.Actor().(Parker).Wake(*parked)
				}
				if p, ok := env.Message.(idleProbe); ok {
					c.passivate(a, ctx, p)
					return
				}
				next(ctx, env)
			}
		}
	}
}

// receiveRecovered keeps a panic on the way out from the library, which would leave the
// actor half stopped for ever.
func (c *Cluster) receiveRecovered(a *activation, ctx actor.ReceiverContext, env *actor.MessageEnvelope, next actor.ReceiverFunc) {
	defer func() {
		if r := recover(); r != nil {
			c.fail(a, env, r)
		}
	}()
	next(ctx, env)
}

func (c *Cluster) fail(a *activation, env *actor.MessageEnvelope, reason any) {
	c.metrics.failed.Inc()
	c.log.Error("device actor panicked and is stopped, so the device's pending requests fail; report this bug with the stack trace", "device", a.id,
		"message", fmt.Sprintf("%T", env.Message), "panic", reason, "stack", string(debug.Stack()))
	c.mu.Lock()
	a.failed = true
	c.mu.Unlock()
	if env.Sender != nil {
		c.system.Root.Send(env.Sender, failure{fmt.Errorf("%w: the actor panicked while handling a message of type %T", ErrFailed, env.Message)})
	}
}

// passivate ends or parks an actor that has nothing to do. It runs on the actor's goroutine.
func (c *Cluster) passivate(a *activation, ctx actor.ReceiverContext, p idleProbe) {
	c.mu.Lock()
	a.probed = false
	parked := a.state == removed
	c.mu.Unlock()
	if parked {
		return // by an earlier probe, so another actor may have the state now
	}
	value := ctx.Actor()
	idler, ok := value.(interface{ Idle() bool })
	idle := !ok || idler.Idle()
	state, parkable := "", false
	if parker, ok := value.(Parker); ok {
		state, parkable = parker.Park()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case a.state != live || a.posts != p.posts || len(a.waiting) > 0:
		// The actor is asked again later.
	case idle && !p.onlyPark:
		c.metrics.passivated.Inc()
		c.retireLocked(a)
	case parkable:
		c.parkLocked(a, state, idle)
	}
}

func (c *Cluster) sweepEvery(d time.Duration) {
	defer close(c.swept)
	for {
		select {
		case <-pause.NextTick(d):
			c.sweep()
		case <-c.quit:
			return
		}
	}
}

// sweep asks all actors to go that were not used for the idle time.
func (c *Cluster) sweep() {
	c.mu.Lock()
	defer c.mu.Unlock()
	since := c.opts.Now().Add(-c.opts.IdleTimeout)
	for c.passivateParkedLocked(since) {
		// A whole fleet may have left, and messages must not wait until all its actors are gone.
		c.mu.Unlock()
		c.mu.Lock()
	}
	for {
		e := c.lru.Back()
		if e == nil || e.Value.(*activation).used.After(since) {
			return
		}
		c.probeLocked(e.Value.(*activation))
	}
}

// evictLocked asks the actors that were not used for longest to go.
func (c *Cluster) evictLocked() {
	for range min(maxEvicted, c.lru.Len()) {
		if a := c.lru.Back().Value.(*activation); a.probed {
			c.touchLocked(a)
		} else {
			c.probeLocked(a)
		}
	}
}

// probeLocked counts as use, so that an actor that stays, or hangs, is asked
// again only after another idle time.
func (c *Cluster) probeLocked(a *activation) {
	c.touchLocked(a)
	if a.state == live {
		a.probed = true
		c.system.Root.Send(a.pid, idleProbe{posts: a.posts})
	}
}

// newSystem makes an actor system that keeps to our log: the library writes at
// level Info for each recovered panic and dead letter, with the whole message.
func newSystem(log *slog.Logger) *actor.ActorSystem {
	quiet := slog.New(warnings{log.Handler()}).With("lib", "protoactor")
	system := actor.NewActorSystem(
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return quiet }),
		actor.WithDeadLetterRequestLogging(false),
		// The throttle of the dead-letter log keeps a goroutine for this long.
		actor.WithDeadLetterThrottleInterval(time.Millisecond),
	)
	shrinkRegistry(system.ProcessRegistry.LocalPIDs)
	return system
}

// shrinkRegistry reduces the number of buckets in the registry of a system that is not yet in use.
// The library has 1,024 buckets of 32 maps each. The empty maps take 3 MB, and almost each of the
// first 32,768 actors would allocate the storage of another map.
func shrinkRegistry(pids *actor.SliceMap) {
	const buckets = 4 // divides 1,024, so the entries of the first buckets are in the right place
	all := pids.LocalPIDs
	pids.LocalPIDs = slices.Clone(all[:buckets])
	for _, bucket := range all[buckets:] {
		bucket.IterCb(func(id string, process any) { pids.GetBucket(id).Set(id, process) })
	}
}

// warnings passes on what is at least a warning.
type warnings struct{ slog.Handler }

func (w warnings) Enabled(ctx context.Context, l slog.Level) bool {
	return l >= slog.LevelWarn && w.Handler.Enabled(ctx, l)
}

func (w warnings) WithAttrs(as []slog.Attr) slog.Handler { return warnings{w.Handler.WithAttrs(as)} }
func (w warnings) WithGroup(name string) slog.Handler    { return warnings{w.Handler.WithGroup(name)} }
