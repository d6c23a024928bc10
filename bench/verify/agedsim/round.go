package agedsim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
)

const (
	// roundAge is for how long records age after each incident.
	roundAge = 6 * time.Second
	// switchWithin is how long a healthy hub may take to choose the boundary at which an edit takes over.
	switchWithin = 5 * time.Second
	// longEditEvery is the number of rounds between the edits of a long window, which take long to finish.
	longEditEvery = 12
)

// incident does something to the hub or to one of its nodes, and returns a description. The caller starts
// the nodes that are down afterwards.
type incident func(ctx context.Context, n *simhub.Node) (string, error)

// deal returns the incidents of the next rounds. A node joins first, so that partitions have time to move
// there before another node leaves.
func (r *run) deal(random *rand.Rand) []incident {
	deck := []incident{r.add, kill, wipe, r.failOver, r.wipeAll, r.remove}
	if r.verdict.Nodes == 1 {
		deck = []incident{r.replace, kill, wipe, kill, stop, kill}
	}
	middle := deck[1 : len(deck)-1]
	random.Shuffle(len(middle), func(i, j int) { middle[i], middle[j] = middle[j], middle[i] })
	return deck
}

func (r *run) runRounds(ctx context.Context) error {
	random := rand.New(rand.NewPCG(r.o.Seed, 0))
	var deck []incident
	for r.verdict.Rounds < r.o.Rounds {
		if len(deck) == 0 {
			deck = r.deal(random)
		}
		r.verdict.Rounds++
		if err := r.round(ctx, random, deck[0]); err != nil {
			return fmt.Errorf("round %d failed: %w", r.verdict.Rounds, err)
		}
		deck = deck[1:]
	}
	return nil
}

func (r *run) round(ctx context.Context, random *rand.Rand, what incident) error {
	if err := r.changeZone(ctx, r.devices[0]); err != nil {
		return err
	}
	n, err := r.hub.Owner(ctx, random.Int32N(partitions))
	if err != nil {
		return err
	}
	title := fmt.Sprintf("round %d: ", r.verdict.Rounds)
	changed, err := r.edit(ctx, random)
	if err != nil {
		return err
	}
	for _, l := range changed {
		title += l.name + " gets a new query, "
	}
	if err := r.importReadings(ctx, random); err != nil {
		return err
	}
	if r.verdict.Rounds == 1 {
		title += "a driver is corrected, "
		if err := r.correctDriver(ctx); err != nil {
			return err
		}
	}
	if err := r.inject(ctx, title, what, n); err != nil {
		return err
	}
	for _, l := range changed {
		l.edits = append(l.edits, time.Now().Add(switchWithin))
	}
	return r.ageTo(ctx, r.verdict.Age+roundAge)
}

// edit changes the queries whose turn has come, and returns their ledgers. The first round edits all
// queries. The edit of a long window waits until the open window has lost some of its input.
func (r *run) edit(ctx context.Context, random *rand.Rand) (changed []*ledger, err error) {
	v := &r.verdict
	for _, l := range r.ledgers {
		w := l.editable
		if w.Size == 0 {
			continue
		}
		byChance := w.Size < retention && random.IntN(3) == 0
		if v.Rounds%longEditEvery != 1 && !byChance {
			continue
		}
		if w.Size > retention {
			// On a very slow machine, each window may close before its input expires.
			limit := v.Age + w.Size
			err := r.ageUntil(ctx, func() bool { return r.expiredSince(openSince(w)) || v.Age > limit })
			if err != nil {
				return nil, err
			}
		}
		if err := r.applyPipeline(ctx, &l.feature, len(l.edits)+2); err != nil {
			if simhub.Unavailable(err) {
				return nil, err
			}
			v.Note(&v.Refused, "the hub refuses an edit: %v", err)
			continue
		}
		v.Edits++
		changed = append(changed, l)
		if r.expiredSince(openSince(w)) {
			v.EditsWithoutInput++
		}
		r.lastUntil(openSince(w).Add(2 * w.Size)) // the end of the new query's first window
	}
	return changed, nil
}

// openSince returns the start of the tumbling window that is open now.
func openSince(w verify.Window) time.Time {
	return time.Now().Add(-w.Offset).Truncate(w.Size).Add(w.Offset)
}

// inject makes an incident happen, and returns when the pipelines run again.
func (r *run) inject(ctx context.Context, title string, what incident, n *simhub.Node) error {
	start := time.Now()
	text, err := what(ctx, n)
	if err == nil {
		err = r.hub.StartNodes(ctx)
	}
	if err == nil {
		err = r.awaitPipelines(ctx)
	}
	fmt.Fprintf(r.o.Out, "%s%s (at %s, %s)\n", title, text, start.UTC().Format(time.TimeOnly), time.Since(start).Round(100*time.Millisecond))
	return err
}

func kill(_ context.Context, n *simhub.Node) (string, error) {
	n.Kill()
	return "node " + n.Name + " is killed", nil
}

func stop(_ context.Context, n *simhub.Node) (string, error) {
	return "node " + n.Name + " is stopped", n.Stop()
}

func wipe(_ context.Context, n *simhub.Node) (string, error) {
	n.Kill()
	return "node " + n.Name + " is killed and loses its local state", n.LoseStores()
}

func (r *run) failOver(ctx context.Context, n *simhub.Node) (string, error) {
	n.Kill()
	return "node " + n.Name + " is killed, and the other nodes take over", r.awaitPipelines(ctx)
}

// wipeAll leaves the hub with nothing but the log: no store and no standby copy.
func (r *run) wipeAll(ctx context.Context, _ *simhub.Node) (string, error) {
	for _, n := range r.hub.Nodes {
		text, err := wipe(ctx, n)
		if err != nil {
			return text, err
		}
	}
	return "all nodes are killed and lose their local state", nil
}

func (r *run) add(context.Context, *simhub.Node) (string, error) {
	_, err := r.hub.Add()
	return "a new node joins", err
}

func (r *run) remove(_ context.Context, n *simhub.Node) (string, error) {
	return "node " + n.Name + " leaves for good", r.hub.Remove(n)
}

func (r *run) replace(_ context.Context, n *simhub.Node) (string, error) {
	err := r.hub.Remove(n)
	if err == nil {
		_, err = r.hub.Add()
	}
	return "a new node replaces node " + n.Name, err
}
