package sinksim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
)

type incidentKind int

const (
	none incidentKind = iota
	killNode
	freezeNode
	stopNode
	restartDatabase
	crashDatabase
	killBoth
)

// incident is the failure of one round.
type incident struct {
	kind  incidentKind
	node  int
	after time.Duration // from the start of the round
	lasts time.Duration
}

// takeoverTime is long enough for the other nodes to take over the partitions of a node.
const takeoverTime = 8 * time.Second

// plan returns the incidents of all rounds. It deals them from a shuffled deck, so that even a
// short run has every kind.
func plan(rounds, nodes int, rng *rand.Rand) []incident {
	var incidents []incident
	var deck []incidentKind
	upTo := func(d time.Duration) time.Duration { return time.Duration(rng.Int64N(int64(d))) }
	for range rounds {
		if len(deck) == 0 {
			deck = []incidentKind{killNode, killNode, freezeNode, freezeNode, stopNode, restartDatabase, crashDatabase, killBoth}
			rng.Shuffle(len(deck), func(i, j int) { deck[i], deck[j] = deck[j], deck[i] })
		}
		i := incident{kind: deck[0], node: rng.IntN(nodes), after: upTo(feedTime), lasts: upTo(500 * time.Millisecond)}
		deck = deck[1:]
		// In a cluster, half of the nodes that fail come back only after they were replaced.
		if nodes > 1 && (i.kind == killNode || i.kind == freezeNode) && rng.IntN(2) == 0 {
			i.lasts = takeoverTime/2 + upTo(takeoverTime/2)
		}
		incidents = append(incidents, i)
	}
	return incidents
}

func (i incident) String() string {
	if i.kind == none {
		return "no incident"
	}
	node := fmt.Sprintf("node n%d", i.node+1)
	return [...]string{
		killNode: node + " is killed and stays down", freezeNode: node + " is frozen", stopNode: node + " is stopped",
		restartDatabase: "the other Kafka is killed and PostgreSQL is stopped", crashDatabase: "the other Kafka is killed and PostgreSQL crashes and stays down",
		killBoth: node + ", the other Kafka and PostgreSQL crash and stay down",
	}[i.kind] + " for " + i.lasts.Round(time.Millisecond).String()
}

// inject makes an incident happen. When it returns, all nodes and destinations are running.
func (r *run) inject(ctx context.Context, i incident) error {
	pause.For(ctx, i.after)
	n := r.hub.Nodes[i.node]
	switch i.kind {
	case none:
	case killNode:
		n.Kill()
	case freezeNode:
		return n.Freeze(ctx, i.lasts)
	case stopNode:
		if err := n.Stop(); err != nil {
			return err
		}
	case restartDatabase:
		r.kafka.kill()
		r.database.Stop()
	case crashDatabase:
		r.kafka.kill()
		r.database.Crash()
	case killBoth:
		n.Kill()
		r.kafka.kill()
		r.database.Crash()
	}
	if !pause.For(ctx, i.lasts) {
		return ctx.Err()
	}
	// The nodes start first, because a node must not need the database in order to start.
	if err := r.hub.StartNodes(ctx); err != nil {
		return err
	}
	if err := r.kafka.start(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, simhub.Timeout)
	defer cancel()
	return r.database.Start(ctx)
}
