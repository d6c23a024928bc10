package mqttsim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
)

const maxNodes = 9

// run is the state of one call of Run.
type run struct {
	o           verify.Options
	hub         *simhub.Hub
	secret      string // of the user
	publishers  []*publisher
	subscribers []*subscriber
	ledger      ledger
	// busy is set during the incidents. Between them, publishers begin no message, and clients stay connected.
	busy atomic.Bool

	rounds, kills, logKills int
}

// Run runs the test on a number of nodes. Of the options it uses Binary, Dir, Out, Rounds, Seed,
// Kafka and Fault. An error means that the test could not be carried out. What the test found is
// in the verdict.
func Run(ctx context.Context, o verify.Options, nodes int) (*Verdict, error) {
	if o.Rounds < 1 {
		return nil, fmt.Errorf("%w: cannot run %d rounds with --mqtt; use at least 1", verify.ErrOptions, o.Rounds)
	}
	if nodes < 1 || nodes > maxNodes {
		return nil, fmt.Errorf("%w: cannot run %d nodes with --mqtt; use 1 to %d", verify.ErrOptions, nodes, maxNodes)
	}
	start := time.Now()
	r := &run{o: o, hub: simhub.New(o)}
	defer r.hub.Close()
	if err := r.setUp(ctx, nodes); err != nil {
		return nil, fmt.Errorf("cannot set up the test hub: %w", err)
	}
	err := r.runRounds(ctx)
	v := r.ledger.result()
	if err != nil && v.Passed() { // a fault that was found says more than its consequences
		return nil, err
	}
	v.Nodes, v.Rounds, v.Kills, v.LogKills, v.Elapsed = nodes, r.rounds, r.kills, r.logKills, time.Since(start)
	return v, nil
}

// runRounds runs the rounds while the clients are at work. It ends early at the first fault, so that
// the test's data still shows the cause.
func (r *run) runRounds(ctx context.Context) error {
	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, p := range r.publishers {
		background.Go(func() { p.work(ctx) })
	}
	for _, s := range r.subscribers {
		background.Go(func() { s.work(ctx) })
	}
	random := rand.New(rand.NewPCG(r.o.Seed, 200))
	for r.rounds < r.o.Rounds && r.ledger.result().Passed() {
		r.rounds++
		if err := r.round(ctx, random); err != nil {
			return fmt.Errorf("round %d failed: %w", r.rounds, err)
		}
	}
	// A will waits for its client to come back, so the rounds do not wait for it.
	return r.check(ctx, true)
}
