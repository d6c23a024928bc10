package mqttsim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/rawmqtt"
)

// patience is how long a message may take to arrive at an idle hub before it counts as lost.
const patience = time.Minute

// check waits until the publishers have finished, and then judges what has arrived and what is retained.
func (r *run) check(ctx context.Context, wills bool) error {
	if !r.ledger.result().Passed() {
		return nil
	}
	err := r.hub.Retry(ctx, func(context.Context) (bool, error) {
		if _, all := r.ledger.progress(); !all {
			return true, errors.New("some messages are not acknowledged")
		}
		return false, nil
	})
	if err != nil {
		return err
	}
	deadline, expired := time.Now().Add(patience), false
	for !expired && !r.ledger.decided(wills) {
		if !pause.For(ctx, 2*tick) {
			return ctx.Err()
		}
		if err := r.hub.Failure(); err != nil {
			return err
		}
		expired = time.Now().After(deadline)
	}
	r.ledger.judge(expired, wills)
	for _, n := range r.hub.Nodes {
		if !r.ledger.result().Passed() {
			break
		}
		if err := r.hub.Retry(ctx, func(ctx context.Context) (bool, error) { return true, r.checkRetained(ctx, n) }); err != nil {
			return fmt.Errorf("cannot read the retained messages of node %s: %w", n.Name, err)
		}
	}
	return nil
}

// checkRetained judges the retained messages that a new subscriber gets from a node.
func (r *run) checkRetained(ctx context.Context, n *simhub.Node) error {
	c, err := dial(ctx, n.Ready().Listen["mqtt"][0], r.userLogin("inspector-"+n.Name, true))
	if err != nil {
		return err
	}
	defer c.drop()
	c.subscribe(allTopics)
	got, timeout := map[string]string{}, time.After(patience)
	for topics, expired := len(r.ledger.lastPublished()), false; len(got) < topics && !expired; {
		select {
		case e, open := <-c.events:
			if !open || e.failed {
				return errors.New("the node has ended the connection or refused the subscription")
			}
			if e.kind == rawmqtt.TypePublish {
				c.acknowledge(e)
			}
			if e.retained {
				got[e.topic] = e.payload
			}
		case <-timeout:
			expired = true
		}
	}
	r.ledger.judgeRetained(n.Name, got)
	return nil
}
