package verify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/internal/pause"
)

const (
	// servedAfter is how far into a cut every device must be served again.
	servedAfter = 20 * time.Second
	// sweepEvery is the pause between two checks of all devices.
	sweepEvery = 2 * time.Second
	// healWithin is how soon after a cut the nodes must have found each other again.
	healWithin = 10 * time.Second
	// sharedWithin bounds the wait for the partitions to be shared, which begins half a minute
	// after the last node has come.
	sharedWithin = time.Minute
	// calmTimeout is the longest failure timeout with which a cut is served within servedAfter. The
	// timeout counts twice: until the links break, and again until a node steps aside.
	calmTimeout = 5 * time.Second
	// calmWithin is how long the longest failure timeout takes to shrink back to its default.
	calmWithin = 90 * time.Second
)

// cut cuts links for a while. If the cut is long enough for the hub to adapt, cut checks that the
// hub serves all devices meanwhile and is whole again afterwards.
func (r *clusterRun) cut(ctx context.Context, p plan) error {
	p = r.aim(ctx, p)
	gossip := make([]string, len(r.nodes))
	for i, n := range r.nodes {
		gossip[i] = n.gossip
	}
	start := time.Now()
	for i, lines := range p.lines(gossip) {
		if lines != "" {
			r.history.add(r.nodes[i].name, "network partition for %s: %s", shown(p.lasts), oneLine(lines))
		}
		if err := r.nodes[i].steer("cuts", lines); err != nil {
			return err
		}
	}
	checked := p.lasts > servedAfter && len(r.nodes) > 1
	if checked && pause.For(ctx, servedAfter) {
		r.checkCut(ctx, p, start)
	}
	pause.For(ctx, p.lasts-time.Since(start))
	r.history.add("verify", "the network partition ends")
	for _, n := range r.nodes {
		if err := n.steer("cuts", ""); err != nil {
			return err
		}
	}
	if !checked || p.cut.ofLog() {
		return nil
	}
	if apart := r.together(ctx); apart != "" {
		r.verdict.find(&r.verdict.Wrong, "%s after the end of the incident \"%s\", %s", healWithin, p, apart)
	}
	return nil
}

// awaitCalm waits while the stalls of earlier rounds extend a node's failure timeout beyond calmTimeout.
func (r *clusterRun) awaitCalm(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, calmWithin)
	defer cancel()
	extended := func(n *node) bool {
		return n.metricSum(ctx, "gemello_cluster_failure_timeout_seconds") > calmTimeout.Seconds()
	}
	if !slices.ContainsFunc(r.nodes, extended) {
		return
	}
	r.history.add("verify", "waiting until the failure timeout of every node is at most %s", calmTimeout)
	for pause.For(ctx, time.Second) && slices.ContainsFunc(r.nodes, extended) {
	}
}

// aim returns the plan changed so that partitions have to move. A node that is cut off from all
// is one that owns a partition. Of the two ends of a link the one with fewer partitions steps
// aside, so the first such cut waits until all nodes own some; for later ones that takes too long.
func (r *clusterRun) aim(ctx context.Context, p plan) plan {
	owns := func(n *node) bool { return len(r.partitionsOf(n.name)) > 0 }
	if p.cut.ofLink() {
		if p.lasts <= servedAfter || r.sharedOnce || len(r.nodes) > r.o.Partitions {
			return p
		}
		r.sharedOnce = true
		r.history.add("verify", "waiting until every node owns a partition")
		ctx, cancel := context.WithTimeout(ctx, sharedWithin)
		defer cancel()
		for slices.ContainsFunc(r.nodes, func(n *node) bool { return !owns(n) }) && pause.For(ctx, lookEvery) {
		}
		r.silences.begin(time.Now())
		return p
	}
	for i := range r.nodes {
		if at := (p.nodes[0] + i) % len(r.nodes); owns(r.nodes[at]) {
			p.nodes = []int{at}
			break
		}
	}
	return p
}

// checkCut checks until the end of a cut that every device is served, that only one node has
// stepped aside, and that no owner with the log was fenced.
func (r *clusterRun) checkCut(ctx context.Context, p plan, start time.Time) {
	v, end, served := &r.verdict, start.Add(p.lasts), map[string]bool{}
	for sweep := 0; ctx.Err() == nil && time.Now().Before(end); sweep++ {
		for _, d := range r.front.ready() {
			served[d.node.name] = true
		}
		began := time.Since(start)
		if err := r.sweep(ctx, sweep, end); err != nil {
			r.history.add("verify", "%v", err)
			v.find(&v.Wrong, "%s into the incident \"%s\": %v", shown(began), p, err)
			return
		}
		pause.For(ctx, min(sweepEvery, time.Until(end)))
	}
	if len(served) < len(r.nodes)-1 {
		v.find(&v.Wrong, "only %d of %d nodes were ready during %s, from %s on", len(served), len(r.nodes), p, clock(start))
	}
	if p.cut.ofLog() {
		return
	}
	for _, c := range r.owners.fenced(start) {
		if _, ok := r.partitionOf(c.core); ok {
			v.find(&v.Wrong, "during %s, %s took over %s at %s from an owner that had not released it", p, c.node, c.core, clock(c.at))
		}
	}
}

// sweep connects every device anew through a ready node and calls it through a ready node. The
// pairs of nodes change with the number of the sweep. No device is begun after end.
//
// A device gets a second attempt through the same nodes, because a busy machine makes single
// attempts time out. The verdict counts the second attempts.
func (r *clusterRun) sweep(ctx context.Context, number int, end time.Time) error {
	ready := r.front.ready()
	for deadline := time.Now().Add(sweepEvery); len(ready) == 0; ready = r.front.ready() {
		if time.Now().After(deadline) || !pause.For(ctx, lookEvery) {
			return errors.New("no node of the simulated cluster is ready")
		}
	}
	var all errgroup.Group
	all.SetLimit(32)
	var served, repeated atomic.Int64
	for i, u := range r.units {
		if time.Now().After(end) {
			break
		}
		gateway, caller := ready[(i+number)%len(ready)], ready[(i+number/len(ready))%len(ready)]
		all.Go(func() error {
			if err := r.serve(ctx, u, gateway, caller); err != nil {
				repeated.Add(1)
				r.history.add("verify", "%v; trying again", err)
				if err := r.serve(ctx, u, gateway, caller); err != nil {
					return err
				}
			}
			served.Add(1)
			return nil
		})
	}
	err := all.Wait()
	r.verdict.Served += int(served.Load())
	r.verdict.Repeated += int(repeated.Load())
	return err
}

// serve connects a device through one node and calls its method through another.
func (r *clusterRun) serve(ctx context.Context, u *unit, gateway, caller *door) error {
	if err := u.reconnect(ctx, gateway.at); err != nil {
		return fmt.Errorf("device %s cannot connect through node %s, although the node is ready: %w", u.id, gateway.node.name, err)
	}
	// The device's subscription may still be on its way to the owner of its partition.
	const connectSeconds = 2
	if err := r.callMethod(ctx, u, caller, connectSeconds); err != nil {
		return fmt.Errorf("device %s is connected to node %s, but a direct method through node %s fails although that node is ready: %w", u.id, gateway.node.name, caller.node.name, err)
	}
	return nil
}

// together waits until each node sees all others and has a link to them, and says which one
// does not in time.
func (r *clusterRun) together(ctx context.Context) (apart string) {
	ctx, cancel := context.WithTimeout(ctx, healWithin)
	defer cancel()
	for start := time.Now(); ; {
		apart = ""
		for _, n := range r.nodes {
			var seen struct {
				Members []struct{ Links int }
			}
			err := n.once(ctx, http.MethodGet, "/cluster", nil, &seen)
			linked := 0
			for _, m := range seen.Members {
				if m.Links == len(r.nodes)-1 {
					linked++
				}
			}
			if err != nil || linked < len(r.nodes) {
				apart = fmt.Sprintf("node %s sees %d nodes, and %d of them are connected to all other nodes", n.name, len(seen.Members), linked)
			}
		}
		if apart == "" {
			r.history.add("verify", "the nodes reconnected after %s", shown(time.Since(start)))
			return ""
		}
		if !pause.For(ctx, 10*lookEvery) {
			return apart
		}
	}
}
