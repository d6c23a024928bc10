package alarmsim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
)

// incident is what happens to a node in a round.
type incident string

const (
	kill              incident = "is killed"
	killAndLoseStores incident = "is killed and loses its local state"
	freeze            incident = "is frozen"
	stop              incident = "is stopped"
)

// freezeTime is the length of a freeze without a takeover.
const freezeTime = 300 * time.Millisecond

// round edits a rule, makes an incident happen, and ends when alarms change again and have been checked.
func (r *run) round(ctx context.Context, random *rand.Rand) error {
	start := time.Now()
	edited := rules()["hot"]
	edited["description"] = fmt.Sprint("edited in round ", r.verdict.Rounds)
	if err := r.hub.Call(ctx, http.MethodPut, "/alarm-rules/hot", nil, edited, nil); err != nil {
		return err
	}
	pause.For(ctx, time.Duration(random.Int64N(int64(2*silentFor))))
	engine, err := r.hub.Owner(ctx, 0)
	if err != nil {
		return err
	}
	n := engine
	if random.IntN(5) == 0 {
		n = r.hub.Nodes[random.IntN(len(r.hub.Nodes))]
	}
	what := []incident{kill, kill, kill, kill, killAndLoseStores, killAndLoseStores, freeze, freeze, stop}[random.IntN(9)]
	// A frozen node that was replaced wakes up with events that it must not commit.
	takeover := len(r.hub.Nodes) > 1 && (what == freeze || random.IntN(3) == 0)
	if what == kill || what == killAndLoseStores {
		if r.verdict.Kills++; n == engine {
			r.verdict.EngineKills++
		}
	}
	if err := r.inject(ctx, n, what, takeover); err != nil {
		return err
	}
	if err := r.awaitEvents(ctx); err != nil {
		return err
	}
	if err := r.checkNode(ctx, n); err != nil {
		return err
	}
	text := fmt.Sprintf("node %s %s", n.Name, what)
	if n == engine {
		text = fmt.Sprintf("node %s, which runs the rules, %s", n.Name, what)
	}
	if takeover {
		text += ", and the other nodes take over"
	}
	fmt.Fprintf(r.o.Out, "round %d: %s (%s)\n", r.verdict.Rounds, text, time.Since(start).Round(100*time.Millisecond))
	return nil
}

// inject makes an incident happen. With a takeover, the node stays away until the other nodes have
// written new events. All nodes then run again.
func (r *run) inject(ctx context.Context, n *simhub.Node, what incident, takeover bool) (err error) {
	switch what {
	case freeze:
		if !takeover {
			return n.Freeze(ctx, freezeTime)
		}
		return n.FreezeDuring(func() error { return r.awaitEvents(ctx) })
	case stop:
		err = n.Stop()
	case kill:
		n.Kill()
	case killAndLoseStores:
		n.Kill()
		err = n.LoseStores()
	}
	if err == nil && takeover {
		err = r.awaitEvents(ctx)
	}
	if err != nil {
		return err
	}
	return r.hub.StartNodes(ctx)
}

// awaitEvents waits until the topic has an event about something that happened after the call.
func (r *run) awaitEvents(ctx context.Context) error {
	began, known := time.Now(), len(r.written)
	return r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
		err := r.readEvents(ctx)
		if err == nil && !slices.ContainsFunc(r.written[known:], func(e event) bool { return e.Rule == "hot" && e.Time.After(began) }) {
			err = errors.New("no alarm has changed since the incident")
		}
		return true, err
	})
}
