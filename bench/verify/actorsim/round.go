package actorsim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
)

// incident is what happens to a node in a round.
type incident string

const (
	kill   incident = "is killed"
	wipe   incident = "is killed and loses its local state"
	freeze incident = "is frozen"
	stop   incident = "is stopped"
)

// freezeTime is the length of a freeze without a takeover.
const freezeTime = 700 * time.Millisecond

func (r *run) runRounds(ctx context.Context) error {
	random := rand.New(rand.NewPCG(r.o.Seed, 200))
	return r.whileSending(ctx, func(ctx context.Context) error {
		if err := r.awaitBeats(ctx); err != nil {
			return err
		}
		for r.verdict.Rounds < r.o.Rounds {
			r.verdict.Rounds++
			if err := r.round(ctx, random); err != nil {
				return fmt.Errorf("round %d failed: %w", r.verdict.Rounds, err)
			}
		}
		return nil
	})
}

// round makes an incident happen to a node that has actors, and ends when all actors run again.
func (r *run) round(ctx context.Context, random *rand.Rand) error {
	start := time.Now()
	if err := r.expire(ctx, retention); err != nil {
		return err
	}
	text, err := r.edit(ctx, random)
	if err != nil {
		return err
	}
	pause.For(ctx, time.Duration(random.Int64N(int64(meanPause))))
	n, err := r.hub.Owner(ctx, random.Int32N(partitions))
	if err != nil {
		return err
	}
	what := []incident{kill, kill, kill, kill, kill, wipe, wipe, wipe, wipe, wipe, freeze, stop}[random.IntN(12)]
	text += fmt.Sprintf("node %s %s", n.Name, what)
	// A frozen node that was replaced wakes up with calls that it must not commit.
	takeover := len(r.hub.Nodes) > 1 && (what == freeze || random.IntN(4) == 0)
	if takeover {
		text += ", and the other nodes take over"
	}
	since := time.Now()
	if err = r.inject(ctx, n, what, takeover); err == nil {
		err = r.resume(ctx, since)
	}
	fmt.Fprintf(r.o.Out, "round %d: %s (%s)\n", r.verdict.Rounds, text, time.Since(start).Round(100*time.Millisecond))
	return err
}

// edit sometimes changes a pipeline, and then returns the beginning of the round's description.
func (r *run) edit(ctx context.Context, random *rand.Rand) (string, error) {
	p, part := r.pipelines[random.IntN(len(r.pipelines))], "code"
	switch random.IntN(6) {
	case 0:
		p.codeEdits++
	case 1:
		p.queryEdits, part = p.queryEdits+1, "query"
	default:
		return "", nil
	}
	r.verdict.Edits++
	return fmt.Sprintf("the %s of %s is edited, then ", part, p.name), r.apply(ctx, p)
}

// inject makes an incident happen. With a takeover, it returns when the other nodes run all actors.
func (r *run) inject(ctx context.Context, n *simhub.Node, what incident, takeover bool) (err error) {
	switch what {
	case freeze:
		if !takeover {
			return n.Freeze(ctx, freezeTime)
		}
		return n.FreezeDuring(func() error { return r.awaitBeats(ctx) })
	case stop:
		err = n.Stop()
	default:
		n.Kill()
		if r.verdict.Kills++; what == wipe {
			r.verdict.Wipes++
			err = n.LoseStores()
		}
	}
	if err == nil && takeover {
		err = r.awaitBeats(ctx)
	}
	return err
}

// resume starts the nodes that are down, and waits until all actors have passed a time. The next
// incident may therefore come while they are still catching up.
func (r *run) resume(ctx context.Context, since time.Time) error {
	if err := r.hub.StartNodes(ctx); err != nil {
		return err
	}
	return r.awaitBeatsAfter(ctx, since)
}

// wipeAll leaves the hub with nothing but the actors' topics: no input, no store and no standby copy.
func (r *run) wipeAll(ctx context.Context) error {
	err := r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
		err := r.expire(ctx, 0)
		if left := r.verdict.Messages - r.verdict.Deleted; err == nil && left > 0 {
			return true, fmt.Errorf("the hub still needs %d messages that its actors have handled", left)
		}
		return false, err
	})
	for i := 0; i < len(r.hub.Nodes) && err == nil; i++ {
		err = r.inject(ctx, r.hub.Nodes[i], wipe, false)
	}
	if err != nil {
		return err
	}
	fmt.Fprintln(r.o.Out, "all messages are deleted from the log, and all nodes lose their local state")
	if err = r.resume(ctx, time.Now()); err == nil {
		r.check()
	}
	return err
}
