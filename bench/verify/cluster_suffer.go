package verify

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/internal/pause"
)

// A slow log answers for a moment, and then for a longer one not.
const slowOpen, slowShut = 150 * time.Millisecond, 350 * time.Millisecond

// suffer makes the incident happen. When it returns, all nodes are there.
func (r *clusterRun) suffer(ctx context.Context, p plan) error {
	one := r.nodes[p.nodes[0]]
	switch p.kind {
	case Kill:
		r.kill(one)
		if len(p.nodes) > 1 {
			pause.For(ctx, p.second)
			r.kill(r.nodes[p.nodes[1]])
		}
		pause.For(ctx, p.lasts)
		return r.startAll(ctx, r.nodes)
	case Freeze:
		r.history.add(one.name, "is frozen for %s", shown(p.lasts))
		if err := one.process.Freeze(); err != nil {
			return err
		}
		pause.For(ctx, p.lasts)
		r.history.add(one.name, "is running again")
		return one.process.Thaw()
	case Cut:
		return r.cut(ctx, p)
	case Slow:
		return r.slow(ctx, p.lasts)
	case Clock:
		return r.steerFor(ctx, one, "clock", p.set.String(), "0s", p.lasts)
	case Disk:
		return r.steerFor(ctx, one, "free", "0", "", p.lasts)
	case Lose:
		return r.lose(ctx, one, p.all)
	case Join:
		return r.replace(ctx, p)
	case Drain:
		if err := r.drain(one); err != nil {
			return err
		}
		pause.For(ctx, p.lasts)
		return r.startAll(ctx, r.nodes)
	case Mix:
		return r.mix(ctx, p.all)
	}
	return fmt.Errorf("the simulated incident %s is not supported in a cluster", p.kind)
}

func (r *clusterRun) kill(n *node) {
	r.history.add(n.name, "is killed")
	n.kill()
	r.verdict.Kills++
}

// drain asks a node to end and waits until it has.
func (r *clusterRun) drain(n *node) error {
	start := time.Now()
	r.history.add(n.name, "is asked to stop")
	if err := n.process.Stop(stopWithin); err != nil {
		return err
	}
	r.history.add(n.name, "stopped after %s", shown(time.Since(start)))
	return nil
}

// steerFor tells a node something by a file, and something else later.
func (r *clusterRun) steerFor(ctx context.Context, n *node, what, text, later string, lasts time.Duration) error {
	r.history.add(n.name, "%s: %s for %s", what, text, shown(lasts))
	if err := n.steer(what, text); err != nil {
		return err
	}
	pause.For(ctx, lasts)
	r.history.add(n.name, "%s is back to normal", what)
	return n.steer(what, later)
}

// slow keeps the log from answering most of the time.
func (r *clusterRun) slow(ctx context.Context, lasts time.Duration) error {
	r.history.add("log", "is slow for %s", shown(lasts))
	for start := time.Now(); time.Since(start) < lasts; {
		for _, s := range []struct {
			lines string
			lasts time.Duration
		}{{"from " + logName, slowShut}, {"", slowOpen}} {
			for _, n := range r.nodes {
				if err := n.steer("cuts", s.lines); err != nil {
					return err
				}
			}
			if !pause.For(ctx, s.lasts) {
				return ctx.Err()
			}
		}
	}
	r.history.add("log", "is fast again")
	return nil
}

// lose kills one node or all of them, and their stores are gone.
func (r *clusterRun) lose(ctx context.Context, one *node, all bool) error {
	lost := []*node{one}
	if all {
		lost = r.nodes
	}
	for _, n := range lost {
		r.kill(n)
	}
	for _, n := range lost {
		r.history.add(n.name, "lost its local state")
		if err := n.lose(); err != nil {
			return err
		}
	}
	return r.startAll(ctx, r.nodes)
}

// replace has a further node join, and another leave for good later.
func (r *clusterRun) replace(ctx context.Context, p plan) error {
	further, err := r.newNode()
	if err != nil {
		return err
	}
	if err := r.start(ctx, further); err != nil {
		return err
	}
	pause.For(ctx, p.lasts)
	at := p.nodes[0]
	leaves := r.nodes[at]
	if err := r.drain(leaves); err != nil {
		return err
	}
	r.front.remove(leaves.name)
	r.nodes[at] = further
	return os.RemoveAll(leaves.data)
}

// startAll starts those that do not run, all at once.
func (r *clusterRun) startAll(ctx context.Context, nodes []*node) error {
	g, ctx := errgroup.WithContext(ctx)
	for _, n := range nodes {
		if !n.running() {
			g.Go(func() error { return r.start(ctx, n) })
		}
	}
	return g.Wait()
}

// oneLine is text of several lines for the history.
func oneLine(text string) string { return strings.ReplaceAll(text, "\n", ", ") }
