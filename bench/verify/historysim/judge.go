package historysim

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
)

// catchUpTime is how long the latest values may lag behind the history once the hub has settled.
const catchUpTime = 30 * time.Second

// keepReading checks the answers of a node until ctx ends, so that reads race with merges and incidents.
func (r *run) keepReading(ctx context.Context, n *simhub.Node, random *rand.Rand) {
	// The pause grows with the history, so that the reads leave most of the CPU to the hub.
	for took := time.Duration(0); pause.For(ctx, time.Duration(r.nodes)*max(Interval/2, min(3*took, Hour))); {
		start := time.Now()
		_, _ = r.readOnce(ctx, n, func(ctx context.Context, rd *reader) (err error) { // the ledger has the faults
			if random.IntN(4) == 0 {
				return rd.checkCounts(ctx, false)
			}
			_, err = rd.checkDevice(ctx, r.ledger.senders[random.IntN(len(r.ledger.senders))])
			return err
		})
		took = time.Since(start)
	}
}

// readOnce calls check with a reader for a node. It reports whether an incident or a slow machine can
// explain the error. Any other error is a fault, which readOnce notes.
func (r *run) readOnce(ctx context.Context, n *simhub.Node, check func(context.Context, *reader) error) (explained bool, err error) {
	start, phase := time.Now(), r.phase.Load()
	err = readFrom(n, r.ledger, func(rd *reader) error { return check(ctx, rd) })
	switch {
	case err == nil, ctx.Err() != nil, errors.Is(err, context.DeadlineExceeded):
		explained = true
	case r.nodes > 1 && time.Since(start) >= Grace: // the files of the read may have been removed
		explained = true
	case errors.Is(err, errIncomplete):
		explained = phase%2 == 1 || phase != r.phase.Load()
	default:
		explained = simhub.Unavailable(err)
	}
	if !explained {
		r.ledger.wrong("a read at node %s failed: %v", n.Name, err)
	}
	return explained, err
}

// read is like readOnce, but tries again while the node is unavailable.
func (r *run) read(ctx context.Context, n *simhub.Node, check func(context.Context, *reader) error) error {
	return r.hub.Retry(ctx, func(ctx context.Context) (bool, error) { return r.readOnce(ctx, n, check) })
}

// judge checks everything after the last message: first as the rounds have left the history, and then
// with all messages in the files of finished days.
func (r *run) judge(ctx context.Context) error {
	if err := r.checkAll(ctx, false); err != nil || r.ledger.failed() {
		return err
	}
	// A node that was frozen may still append messages, which then need another flush.
	began := r.edits.tick()
	for flushed := int64(-1); flushed != r.ledger.now(); {
		flushed = r.ledger.now()
		if err := r.flushAll(ctx); err != nil || r.ledger.failed() {
			return err
		}
		if err := r.checkAll(ctx, true); err != nil {
			return err
		}
	}
	if err := r.files.check(r.ledger); err != nil {
		return err
	}
	if err := r.judgeEdited(ctx, began); err != nil {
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
