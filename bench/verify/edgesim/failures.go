package edgesim

import (
	"cmp"
	"context"
	"runtime"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/relay"
)

// failure is one kind of round. After inject has returned, all processes run and the link is up.
type failure struct {
	name   string
	inject func(*run, context.Context) error
}

// plan returns the failure of each round. Every kind occurs once before any kind is repeated.
func (r *run) plan() []failure {
	kinds := []failure{
		{"kill the gateway", (*run).killGateway},
		{"lose an answer, then kill the gateway", afterLostAnswer((*run).killGateway)},
		{"kill a node", (*run).killNode},
		{"lose an answer, then kill a node", afterLostAnswer((*run).killNode)},
		{"cut the link", (*run).cutLink},
		{"lose an answer, then cut the link", afterLostAnswer((*run).cutLink)},
		{"leave the link half open", (*run).halfOpen},
	}
	if r.hub.Log != nil && runtime.GOOS != "windows" {
		kinds = append(kinds,
			failure{"stall the log and cut the link", duringStall((*run).cutLink)},
			failure{"stall the log and kill the gateway", duringStall((*run).killGateway)},
			failure{"stall the log and kill a node", (*run).killNodeDuringStall})
	}
	var rounds []failure
	for len(rounds) < r.o.Rounds {
		for _, i := range r.random.Perm(len(kinds)) {
			rounds = append(rounds, kinds[i])
		}
	}
	return rounds[:r.o.Rounds]
}

// wait pauses for a random time between half of most and most.
func (r *run) wait(ctx context.Context, most time.Duration) {
	pause.For(ctx, most/2+time.Duration(r.random.Int64N(int64(most/2))))
}

func (r *run) killGateway(ctx context.Context) error {
	r.wait(ctx, 300*time.Millisecond)
	return r.restartGateway(ctx)
}

func (r *run) killNode(ctx context.Context) error {
	r.wait(ctx, 300*time.Millisecond)
	return cmp.Or(r.killOneNode(), r.startNodes(ctx))
}

func (r *run) killOneNode() error {
	if err := r.hub.Failure(); err != nil {
		return err
	}
	r.hub.Nodes[r.random.IntN(len(r.hub.Nodes))].Kill()
	r.retarget()
	return nil
}

func (r *run) startNodes(ctx context.Context) error {
	r.wait(ctx, time.Second)
	defer r.retarget()
	return r.hub.StartNodes(ctx)
}

func (r *run) cutLink(ctx context.Context) error {
	r.link.Set(relay.Cut)
	r.wait(ctx, time.Second)
	r.link.Set(relay.Up)
	return nil
}

func (r *run) halfOpen(ctx context.Context) error {
	r.link.Set(relay.HalfOpen)
	r.wait(ctx, time.Second)
	r.link.Set(relay.Up)
	return nil
}

// afterLostAnswer lets the hub append a batch whose answer never reaches the gateway. The hub's end
// of that connection stays open until the hub gives it up.
func afterLostAnswer(inject func(*run, context.Context) error) func(*run, context.Context) error {
	return func(r *run, ctx context.Context) error {
		r.link.Set(relay.NoAnswers)
		r.wait(ctx, 600*time.Millisecond)
		r.link.Set(relay.Up)
		return inject(r, ctx)
	}
}

// duringStall makes the gateway repeat a batch while the appends of the first attempt still wait for the log.
func duringStall(inject func(*run, context.Context) error) func(*run, context.Context) error {
	return func(r *run, ctx context.Context) error {
		if err := r.hub.Log.Freeze(); err != nil {
			return err
		}
		r.wait(ctx, 600*time.Millisecond)
		err := inject(r, ctx)
		r.wait(ctx, 3*time.Second)
		return cmp.Or(r.hub.Log.Thaw(), err)
	}
}

// killNodeDuringStall leaves the requests of a dead node in the sockets of the log. A node cannot start
// without the log, so it is started after the stall.
func (r *run) killNodeDuringStall(ctx context.Context) error {
	if err := duringStall(func(r *run, _ context.Context) error { return r.killOneNode() })(r, ctx); err != nil {
		return err
	}
	return r.startNodes(ctx)
}
