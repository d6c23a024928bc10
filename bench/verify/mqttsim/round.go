package mqttsim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
)

// incident is what happens in a round. Its text follows the name of a node, except for killLog.
type incident string

const (
	kill        incident = "is killed"
	killForLong incident = "is killed, and the other nodes take over"
	killAll     incident = "is killed together with all other nodes"
	freeze      incident = "is frozen until its clients have left"
	stop        incident = "is stopped"
	killLog     incident = "the log is killed"
)

// longAbsence exceeds both the cluster's failure timeout and the patience of the clients.
const longAbsence = 3 * time.Second

// chooseIncident returns a kill in the first round, so that even the shortest run has one.
func (r *run) chooseIncident(random *rand.Rand) incident {
	choices := slices.Repeat([]incident{kill}, 8)
	if r.rounds > 1 {
		choices = append(choices, freeze, stop)
		if len(r.hub.Nodes) > 1 {
			choices = append(choices, killForLong, killAll)
		}
		if r.hub.Log != nil {
			choices = append(choices, killLog, killLog)
		}
	}
	return choices[random.IntN(len(choices))]
}

// round makes an incident happen while the clients are busy, and then checks what they have got.
func (r *run) round(ctx context.Context, random *rand.Rand) error {
	start := time.Now()
	what, n := r.chooseIncident(random), r.hub.Nodes[random.IntN(len(r.hub.Nodes))]
	r.busy.Store(true)
	if what != freeze && what != killLog {
		mortal, err := r.connectMortal(ctx, n, random)
		if err != nil {
			return err
		}
		defer mortal.drop()
	}
	if err := r.awaitProgress(ctx); err != nil {
		return err
	}
	pause.For(ctx, time.Duration(random.Int64N(int64(300*time.Millisecond))))
	if err := r.inject(ctx, n, what); err != nil {
		return err
	}
	if err := r.awaitProgress(ctx); err != nil {
		return err
	}
	r.busy.Store(false)
	if err := r.check(ctx, false); err != nil {
		return err
	}
	text := fmt.Sprintf("node %s %s", n.Name, what)
	if what == killLog {
		text = string(what)
	}
	fmt.Fprintf(r.o.Out, "round %d: %s (%s)\n", r.rounds, text, time.Since(start).Round(100*time.Millisecond))
	return nil
}

// connectMortal connects a new device or a new client of the user, which has a will and never comes back.
func (r *run) connectMortal(ctx context.Context, n *simhub.Node, random *rand.Rand) (c *conn, err error) {
	id, v5 := "mortal-"+strconv.Itoa(r.rounds), random.IntN(2) == 0
	l, prefix := r.userLogin(id, v5), userTopics
	if r.rounds%2 == 1 {
		if l, err = r.newDevice(ctx, id, v5); err != nil {
			return nil, err
		}
		prefix = deviceTopics
	}
	l.willTopic, l.persistent = prefix+id+"/will", random.IntN(2) == 0
	r.ledger.expectWill(l.willTopic)
	err = r.hub.Retry(ctx, func(context.Context) (bool, error) {
		c, err = dial(ctx, n.Ready().Listen["mqtt"][0], l) // the connection outlives the attempt
		return true, err
	})
	if err != nil {
		return nil, fmt.Errorf("cannot connect %s to node %s: %w", id, n.Name, err)
	}
	return c, nil
}

// inject makes an incident happen. All processes then run again.
func (r *run) inject(ctx context.Context, n *simhub.Node, what incident) error {
	switch what {
	case freeze:
		return n.Freeze(ctx, longAbsence)
	case killLog:
		r.logKills++
		return r.hub.RestartLog(ctx)
	case stop:
		if err := n.Stop(); err != nil {
			return err
		}
	case killAll:
		for _, n := range r.hub.Nodes {
			r.kills++
			n.Kill()
		}
	case kill, killForLong:
		r.kills++
		if n.Kill(); what == killForLong {
			pause.For(ctx, longAbsence)
		}
	}
	return r.hub.StartNodes(ctx)
}

// awaitProgress waits until every publisher has got more acknowledgements than it can have outstanding.
func (r *run) awaitProgress(ctx context.Context) error {
	before, _ := r.ledger.progress()
	return r.hub.Retry(ctx, func(context.Context) (bool, error) {
		now, _ := r.ledger.progress()
		for i, p := range r.publishers {
			if now[i] <= before[i]+window {
				return true, fmt.Errorf("the messages of %s are not acknowledged", p.clientID)
			}
		}
		return false, nil
	})
}
