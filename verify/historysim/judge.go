package historysim

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/verify/simhub"
)

// catchUpTime is how long the latest values may lag behind the history once the hub has settled.
const catchUpTime = 30 * time.Second

// keepReading checks the answers of a node until ctx ends, so that reads race with merges and incidents.
func (r *run) keepReading(ctx context.Context, n *simhub.Node, random *rand.Rand) {
	// The pause grows with the history, so that the reads leave most of the CPU to the hub.
	for took := time.Duration(0); pause.For(ctx, time.Duration(r.nodes)*max(Interval/2, min(3*took, time.Second))); {
		start := time.Now()
		err := readFrom(n, r.ledger, func(rd *reader) (err error) {
			if random.IntN(4) == 0 {
				return rd.checkCounts(ctx, false)
			}
			_, err = rd.checkDevice(ctx, r.ledger.senders[random.IntN(len(r.ledger.senders))])
			return err
		})
		if took = time.Since(start); r.unexplained(err, took) {
			r.ledger.wrong("a read at node %s failed: %v", n.Name, err)
		}
	}
}

// unexplained reports whether the error of a read is a fault. In a cluster, a read that takes longer
// than Grace may find that its files are gone.
func (r *run) unexplained(err error, took time.Duration) bool {
	return err != nil && !unavailable(err) && (r.nodes == 1 || took < Grace)
}

// read calls check with a reader for a node, and tries again while the node is unavailable.
func (r *run) read(ctx context.Context, n *simhub.Node, check func(context.Context, *reader) error) error {
	return r.hub.Retry(ctx, func(ctx context.Context) (bool, error) {
		start := time.Now()
		err := readFrom(n, r.ledger, func(rd *reader) error { return check(ctx, rd) })
		if r.unexplained(err, time.Since(start)) {
			r.ledger.wrong("a read at node %s failed: %v", n.Name, err)
			return false, err
		}
		return true, err
	})
}

// judge checks everything after the last message: first as the rounds have left the history, and then
// with all messages in the files of finished days.
func (r *run) judge(ctx context.Context) error {
	if err := r.hub.Settle(ctx); err != nil {
		return err
	}
	if err := r.checkAll(ctx, false); err != nil || r.ledger.failed() {
		return err
	}
	if err := r.hub.Call(ctx, http.MethodPost, "/history/flush", url.Values{"merge": {"true"}}, nil, nil); err != nil {
		return err
	}
	if err := errors.Join(r.checkAll(ctx, true), r.files.check(r.ledger)); err != nil {
		return err
	}
	r.ledger.checkComplete("files of finished days", r.files.messages)
	return r.files.without(func() error {
		return r.read(ctx, r.hub.Nodes[0], func(ctx context.Context, rd *reader) error { return rd.checkEmpty(ctx) })
	})
}

// checkAll checks the history and the latest values of every sender, and the counts at every node.
func (r *run) checkAll(ctx context.Context, settled bool) error {
	deadline := time.Now().Add(catchUpTime)
	for i, s := range r.ledger.senders {
		err := r.read(ctx, r.hub.Nodes[i%r.nodes], func(ctx context.Context, rd *reader) error {
			current, err := rd.checkDevice(ctx, s)
			if err != nil || current || r.ledger.failed() {
				return err
			}
			if time.Now().Before(deadline) {
				return errors.New("the latest values lag behind the history")
			}
			r.ledger.update(func(v *Verdict) { v.Findings.Note(&v.WrongLatest, "the latest values of %s lack its last message", s) })
			return nil
		})
		if err != nil {
			return err
		}
	}
	for _, n := range r.hub.Nodes {
		if err := r.read(ctx, n, func(ctx context.Context, rd *reader) error { return rd.checkCounts(ctx, settled) }); err != nil {
			return err
		}
	}
	return nil
}
