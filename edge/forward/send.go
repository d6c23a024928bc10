package forward

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/internal/edgebatch"
	"github.com/gemello/gemello/internal/pause"
)

// Link is a connection to the hub. *uplink.Conn implements it.
type Link interface {
	// SendBatch sends an encoded batch and returns the hub's encoded answer.
	SendBatch(ctx context.Context, payload []byte) (answer []byte, err error)
	// Done is closed when the connection has ended.
	Done() <-chan struct{}
	// Close ends the connection.
	Close(reason error)
}

const (
	// answerTimeout exceeds the time for which the hub may hold back a repeat. Each batch gets
	// timePerByte more, so that a large message also passes a link of 4 kbit/s.
	answerTimeout = 90 * time.Second
	timePerByte   = 2 * time.Millisecond
	maxRetryDelay = 30 * time.Second
	// maxPassedOver is how many small batches in a row may overtake a lower priority.
	maxPassedOver = 4
)

// attempt is one transmission of the pending batch.
type attempt struct {
	payload []byte
	full    bool
	repeat  bool

	// The following are set when the attempt has ended.
	took   time.Duration
	answer edgebatch.Answer
	err    error
}

// watchLink passes each new connection to the forwarder's goroutine.
func (f *Forwarder) watchLink(ctx context.Context) {
	for {
		link, err := f.o.Await(ctx)
		if err != nil {
			return
		}
		select {
		case f.links <- link:
		case <-ctx.Done():
			return
		}
		select {
		case <-link.Done():
		case <-ctx.Done():
			return
		}
	}
}

// connected starts to use a new connection.
func (f *Forwarder) connected(link Link) {
	f.link, f.retryAt, f.failures, f.turns = link, time.Time{}, 0, turns{}
	f.pacer.restart()
}

func (f *Forwarder) online() bool {
	if f.link != nil {
		select {
		case <-f.link.Done():
			f.link = nil
		default:
		}
	}
	return f.link != nil
}

// sendAt returns when the next attempt may begin. It reports false if an event has to come first.
func (f *Forwarder) sendAt() (time.Time, bool) {
	waiting := f.backlogBytes()
	switch {
	case f.sending != nil || !f.online() || f.state.Batch == nil && waiting == 0:
		return time.Time{}, false
	case f.state.Batch != nil:
		return f.retryAt, true
	case waiting < int64(f.pacer.limit()/2):
		return f.lastSend.Add(f.o.Linger), true
	}
	return time.Time{}, true
}

// send begins an attempt if one is due.
func (f *Forwarder) send(ctx context.Context) (err error) {
	if at, ok := f.sendAt(); !ok || time.Now().Before(at) {
		return nil
	}
	var a *attempt
	if f.state.Batch == nil {
		priority := f.turns.next(f.waitingBelow)
		if a, err = f.nextBatch(ctx, priority); a == nil || err != nil {
			return err
		}
		f.turns.served(priority, !a.full && f.waitingBelow(priority) >= 0)
	} else {
		a = &attempt{repeat: true}
		if a.payload, err = f.repeat(ctx); a.payload == nil || err != nil {
			return err
		}
		if err := f.save(); err != nil { // the batch's first save may have failed
			return err
		}
	}
	f.sending, f.lastSend = f.link, time.Now()
	link, id := f.link, f.state.Batch.ID
	f.goroutines.Go(func() {
		a.run(ctx, link, id)
		f.attempts <- a
	})
	return nil
}

func (a *attempt) run(ctx context.Context, link Link, id edgebatch.ID) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout+time.Duration(len(a.payload))*timePerByte)
	defer cancel()
	began := time.Now()
	answer, err := link.SendBatch(ctx, a.payload)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		// The batch still occupies the connection, so its repeat needs a new connection.
		err = fmt.Errorf("the hub has not acknowledged a batch of forwarded messages within %s; the gateway will send the batch again", time.Since(began).Round(time.Second))
		link.Close(err)
	}
	if err == nil {
		a.answer, err = edgebatch.DecodeAnswer(answer)
	}
	if err == nil && a.answer.ID != id {
		err = fmt.Errorf("the hub acknowledged the message batch %s instead of batch %s; the gateway will send the batch again", a.answer.ID, id)
	}
	a.took, a.err = time.Since(began), err
}

// ended handles the outcome of an attempt. The answer need not be saved at once: after a crash, the
// hub recognizes the repeat.
func (f *Forwarder) ended(a *attempt) {
	link, b := f.sending, f.state.Batch
	f.sending = nil
	f.metrics.sent(a)
	if a.err != nil {
		f.sendError = a.err.Error()
		f.pacer.restart()
		if f.online() && link == f.link {
			f.warn("the hub has not confirmed a batch of messages; the batch will be sent again", a.err)
			f.failures++
			retry := pause.Backoff{First: f.o.RetryAfter, Max: maxRetryDelay}
			f.retryAt = time.Now().Add(retry.Delay(f.failures))
		}
		return
	}
	f.sendError, f.failures, f.retryAt = "", 0, time.Time{}
	if b == nil || b.ID != a.answer.ID {
		return // attach has given up the batch
	}
	if !a.repeat { // the hub holds back a repeat, so its duration says nothing about the link
		f.pacer.observe(len(a.payload), a.full, a.took)
	}
	if a.answer.Refused > 0 {
		f.warn("the hub refused messages and put them into its dead-letter topic; run gemello refusals on the hub", fmt.Errorf("%d of %d messages were refused by the hub when this gateway forwarded them", a.answer.Refused, b.Messages))
	}
	refused := min(int64(a.answer.Refused), b.Messages)
	f.state.Dropped[ReasonRefused] += refused
	f.state.Delivered += b.Messages - refused
	f.state.Previous, f.state.Batch, f.unsaved = b.ID, nil, true
	f.garbage += b.Bytes
	f.planTidy()
}

// waitingBelow returns the highest priority below the given one that has messages, or -1.
func (f *Forwarder) waitingBelow(priority int) int {
	for i := priority + 1; i < Priorities; i++ {
		if f.queues[i].Messages > 0 {
			return i
		}
	}
	return -1
}

// turns chooses the priority of the next batch, which is the highest that has messages.
//
// There is one exception. If urgent messages trickle in faster than the link's round trip, there is
// always one waiting, and a nearly idle link would never carry the backlog of a lower priority. So
// after several batches that each took all there was, the next lower priority sends one batch.
type turns struct {
	passedOver int // small batches in a row while a lower priority waited
	lowest     int // the lowest priority among them
}

func (t *turns) next(waitingBelow func(priority int) int) int {
	if t.passedOver >= maxPassedOver {
		lower := waitingBelow(t.lowest)
		if *t = (turns{}); lower >= 0 {
			return lower
		}
	}
	return waitingBelow(-1)
}

// served notes a batch. overtook means that the batch was small and a lower priority has messages.
func (t *turns) served(priority int, overtook bool) {
	if overtook {
		t.passedOver, t.lowest = t.passedOver+1, max(t.lowest, priority)
	} else {
		*t = turns{}
	}
}
