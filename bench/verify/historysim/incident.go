package historysim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
)

type incidentKind int

const (
	kill incidentKind = iota
	killAndLoseStores
	freeze
	stop
)

// incident is the failure of one round. It hits the node that writes the history.
type incident struct {
	kind incidentKind
	at   step
	// runOn is for how long the node continues after the step, so that kills also land between the steps.
	runOn time.Duration
	// takeover keeps the node away until another node has copied and merged files.
	takeover bool
}

const (
	// freezeTime is the length of a freeze without a takeover.
	freezeTime = 300 * time.Millisecond
	// clockStep is by how much the clock of a single node advances while the node is down. A node saves
	// the latest values only once per hour, and a short run would otherwise never read saved values.
	clockStep = time.Hour
)

// deck deals items in a random order, and deals each item once before it repeats any.
type deck[T any] struct{ all, rest []T }

func (d *deck[T]) deal(random *rand.Rand) (item T) {
	if len(d.rest) == 0 {
		d.rest = append(d.rest, d.all...)
		random.Shuffle(len(d.rest), func(i, j int) { d.rest[i], d.rest[j] = d.rest[j], d.rest[i] })
	}
	item, d.rest = d.rest[0], d.rest[1:]
	return item
}

// plan returns the incidents of all rounds. Kills have their own deck of steps, so that longRun rounds
// always have a kill at each step.
func plan(rounds, nodes int, random *rand.Rand) []incident {
	steps := []step{
		{copying, begin}, {copying, "written"}, {copying, "committed"},
		{merging, begin}, {merging, "written"}, {merging, "committed"},
		{removing, "removed"},
	}
	killSteps, otherSteps := deck[step]{all: steps}, deck[step]{all: steps}
	kinds := deck[incidentKind]{all: []incidentKind{kill, kill, kill, killAndLoseStores, killAndLoseStores, freeze, freeze, stop}}
	if nodes > 1 { // a clean stop of a cluster's node takes several seconds, so it gets a smaller share
		kinds.all = append(kinds.all, kill, kill, killAndLoseStores, freeze)
	}
	incidents := make([]incident, rounds)
	for n := range incidents {
		i := &incidents[n]
		if i.kind = kinds.deal(random); i.kind == kill || i.kind == killAndLoseStores {
			i.at = killSteps.deal(random)
		} else {
			i.at = otherSteps.deal(random)
		}
		if i.at.name == begin {
			i.runOn = time.Duration(1 + random.Int64N(int64(5*time.Millisecond)))
		}
		// A frozen node that was replaced wakes up with a write that it must not complete.
		i.takeover = nodes > 1 && (random.IntN(4) == 0 || i.kind == freeze && random.IntN(2) == 0)
	}
	return incidents
}

func (i incident) String() string {
	text := [...]string{kill: "is killed", killAndLoseStores: "is killed and loses its local state", freeze: "is frozen", stop: "is stopped"}[i.kind]
	text += fmt.Sprintf(" at the step %q of a %s", i.at.name, map[string]string{copying: "write", merging: "merge", removing: "removal"}[i.at.work])
	if i.takeover {
		text += ", and another node takes over"
	}
	return text
}

// inject makes an incident happen, and returns the node that it hit. All nodes then run again.
func (r *run) inject(ctx context.Context, i incident) (*simhub.Node, error) {
	n, pid, err := r.catch(ctx, i.at)
	if err != nil {
		return nil, err
	}
	r.phase.Add(1)
	defer r.phase.Add(1)
	release := func() error {
		if err := os.Remove(heldPath(r.stepsDir(), pid)); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	if i.runOn > 0 || i.kind == stop {
		err = release()
		pause.For(ctx, i.runOn)
	}
	switch {
	case err != nil:
	case i.kind == freeze:
		err = r.freeze(ctx, n, pid, i.takeover)
	default:
		err = r.takeDown(ctx, n, pid, i)
	}
	if err = cmp.Or(err, release()); err != nil {
		return nil, err
	}
	return n, r.hub.StartNodes(ctx)
}

// catch waits until a node reaches a step. The node stays at that step until it is released.
func (r *run) catch(ctx context.Context, at step) (caught *simhub.Node, pid int, err error) {
	if err := os.WriteFile(trapPath(r.stepsDir(), at), nil, 0o600); err != nil {
		return nil, 0, err
	}
	err = r.await(ctx, fmt.Sprintf("no node has reached the step %q of the work %q", at.name, at.work), func() bool {
		for _, caught = range r.hub.Nodes {
			if pid = caught.Ready().PID; exists(heldPath(r.stepsDir(), pid)) {
				return true
			}
		}
		return false
	})
	return caught, pid, err
}

func (r *run) freeze(ctx context.Context, n *simhub.Node, pid int, takeover bool) error {
	if !takeover {
		return n.Freeze(ctx, freezeTime)
	}
	return n.FreezeDuring(func() error { return r.awaitWork(ctx, pid, copying, merging) })
}

// takeDown stops or kills a node, and prepares its next start.
func (r *run) takeDown(ctx context.Context, n *simhub.Node, pid int, i incident) (err error) {
	if i.kind == stop {
		err = n.Stop()
	} else {
		n.Kill()
		err = r.countKill(pid)
	}
	if err == nil && i.kind == killAndLoseStores {
		err = n.LoseStores()
	}
	if err == nil && i.takeover {
		err = r.awaitWork(ctx, pid, copying, merging)
	}
	if r.downs++; err == nil && r.ownsClock() && r.downs%8 == 0 {
		err = os.WriteFile(r.clockFile(), []byte((time.Duration(r.downs/8) * clockStep).String()), 0o600)
	}
	return err
}

// countKill counts the work that a killed process had not ended.
func (r *run) countKill(pid int) error {
	if err := r.trace.follow(); err != nil {
		return err
	}
	r.ledger.update(func(v *Verdict) {
		v.Kills++
		for work, count := range map[string]*int{copying: &v.InWrite, merging: &v.InMerge, removing: &v.InRemoval} {
			if r.trace.open[activity{pid, work}] > 0 {
				*count++
			}
			delete(r.trace.open, activity{pid, work}) // the system may use the process ID again
		}
	})
	return nil
}

// awaitWork waits until processes other than pid have done the kinds of work, one after the other.
func (r *run) awaitWork(ctx context.Context, pid int, works ...string) error {
	for _, work := range works {
		if err := r.trace.follow(); err != nil {
			return err
		}
		before := r.trace.endedByOthers(pid, work)
		err := r.await(ctx, fmt.Sprintf("no node has continued the history with the work %q", work), func() bool {
			return r.trace.follow() == nil && r.trace.endedByOthers(pid, work) > before
		})
		if err != nil {
			return cmp.Or(r.trace.follow(), err)
		}
	}
	return nil
}

// await polls a condition that is cheap to check. It fails at once if a node has exited.
func (r *run) await(ctx context.Context, failure string, done func() bool) error {
	limited, cancel := context.WithTimeout(ctx, simhub.Timeout)
	defer cancel()
	for !done() {
		if err := r.hub.Failure(); err != nil {
			return err
		}
		if !pause.For(limited, 5*time.Millisecond) {
			return cmp.Or(ctx.Err(), fmt.Errorf("%s within %s", failure, simhub.Timeout))
		}
	}
	return nil
}
