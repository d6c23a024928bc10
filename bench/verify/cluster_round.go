package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/internal/pause"
)

// wholeWithin is how long a hub may take after an incident until every partition answers
// and commits again.
const wholeWithin = time.Minute

// round lets everybody send, makes the incident happen and waits until all is well.
func (r *clusterRun) round(ctx context.Context, i int, p plan) error {
	if p.kind == Cut && p.lasts > servedAfter {
		r.awaitCalm(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, roundWithin+p.lasts)
	defer cancel()
	start, from := time.Now(), r.base.Add(time.Duration(i)*roundSpan)
	r.history.add("verify", "round %d: %s", i+1, p)
	over := make(chan struct{})
	sending, sendingCtx := errgroup.WithContext(ctx)
	for _, u := range r.units {
		sending.Go(func() error {
			return u.publish(sendingCtx, from, float64(r.o.Rate)/float64(len(r.units)), over)
		})
	}
	sending.Go(func() error { return r.feeder.batch(sendingCtx, from, r.o.Batch) })
	err := r.replan(ctx, r.nodes[r.rng.IntN(len(r.nodes))])
	if err == nil {
		pause.For(ctx, time.Second/2+upTo(r.rng, time.Second))
		err = r.meet(ctx, p)
	}
	if err != nil {
		cancel() // nobody may be there to acknowledge
	}
	close(over)
	if err := errors.Join(err, sending.Wait()); err != nil {
		return err
	}
	v := &r.verdict
	v.Rounds++
	v.Incidents[p.kind]++
	rows, _ := r.silences.longest()
	for i, d := range rows {
		v.Silence[i] = max(v.Silence[i], d)
	}
	published, acked, resent := r.ledger.totals()
	fmt.Fprintf(r.o.Out, "round %d: %s, %.1f s; longest gap in results %s; %d published, %d acknowledged, %d sent again\n",
		i+1, p, time.Since(start).Seconds(), shown(quantile(rows, 1)), published, acked, resent)
	return nil
}

// meet makes the incident happen, waits until all is well and takes the time that the
// partitions of lost nodes needed.
func (r *clusterRun) meet(ctx context.Context, p plan) error {
	sessions := r.sessions()
	var taken []int
	for _, at := range p.nodes {
		taken = append(taken, r.partitionsOf(r.nodes[at].name)...)
	}
	r.silences.begin(time.Now())
	if err := r.suffer(ctx, p); err != nil {
		return err
	}
	if err := r.whole(ctx, time.Now()); err != nil {
		return err
	}
	if p.kind != Kill && p.kind != Drain {
		return nil
	}
	_, silent := r.silences.longest()
	for _, partition := range taken {
		r.verdict.TakeOvers = append(r.verdict.TakeOvers, silent[partition])
	}
	if p.kind == Drain {
		for i, n := range r.sessions() {
			r.verdict.Reconnects = max(r.verdict.Reconnects, n-sessions[i])
		}
	}
	return nil
}

// sessions counts how often each device has connected.
func (r *clusterRun) sessions() []int {
	all := make([]int, len(r.units))
	for i, u := range r.units {
		all[i] = u.opened()
	}
	return all
}

// partitionsOf lists the partitions of the device log that a node owns.
func (r *clusterRun) partitionsOf(node string) (list []int) {
	for _, core := range r.owners.has(node) {
		if p, ok := r.partitionOf(core); ok {
			list = append(list, p)
		}
	}
	slices.Sort(list)
	return list
}

// partitionOf returns the partition whose devices core has a name, as in hub.d.3.
func (r *clusterRun) partitionOf(core string) (int, bool) {
	text, ok := strings.CutPrefix(core, r.hub+".d.")
	p, err := strconv.Atoi(text)
	return p, ok && err == nil && p < r.o.Partitions
}

// whole waits until all nodes are ready, and every partition has answered a patch and
// committed a row since.
func (r *clusterRun) whole(ctx context.Context, since time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, wholeWithin)
	defer cancel()
	for {
		silent, ok := r.silences.since(since)
		ready := r.front.allReady()
		if ok && ready {
			return nil
		}
		if !pause.For(ctx, lookEvery) {
			if ok {
				return fmt.Errorf("some nodes are still not ready %s after the simulated failure", wholeWithin)
			}
			return fmt.Errorf("partition %d still does not process twin patches or commit results %s after the simulated failure", silent, wholeWithin)
		}
	}
}
