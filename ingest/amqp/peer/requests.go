package peer

import (
	"slices"
	"sync"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// Requests is a node of one connection that answers messages, such as $cbs. An answer leaves by
// the link whose target the request named for it, else by any that comes from the node.
type Requests struct {
	// Answer handles a request and calls reply at most once, from any goroutine. What it leaves
	// open in the answer's ids is filled in.
	Answer func(m *codec.Message, reply func(*codec.Message))

	sending sync.Mutex // held from the check for room until the answer is queued

	mu     sync.Mutex // guards the following
	queues []*Queue
}

// Bounds of a node: requests of the peer under way, their size, and the bytes of answers that it
// hasn't given credit for, on all links together.
const (
	requestCredit = 100
	requestSize   = 64 << 10
	answerBytes   = 1 << 20
)

// Attach accepts a link to or from the node.
func (r *Requests) Attach(l *Link) {
	if !l.Attach.Receiver {
		l.Take(Inbound{Credit: requestCredit, MaxSize: requestSize, Take: func(d Delivery) { r.take(l, d) }})
		return
	}
	a := &Queue{Link: l, Most: answerBytes}
	r.mu.Lock()
	r.queues = append(r.queues, a)
	r.mu.Unlock()
	closed := func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.queues = slices.DeleteFunc(r.queues, func(one *Queue) bool { return one == a })
	}
	if !a.Give(OnClosed(closed)) {
		closed()
	}
}

func (r *Requests) take(from *Link, d Delivery) {
	m, err := codec.ReadMessage(slices.Clone(d.Payload))
	if err != nil {
		d.Settle(codec.State{Outcome: codec.Rejected, Error: Errorf(Decode, "%v", err)})
		return
	}
	d.Settle(codec.State{Outcome: codec.Accepted})
	r.Answer(m, func(a *codec.Message) {
		if a.Properties.CorrelationID == nil {
			a.Properties.CorrelationID = m.Properties.MessageID
		}
		if q := r.queueFor(from, m.Properties.ReplyTo); q != nil {
			r.send(q, Message{Payload: a.Append(nil), Settled: true})
		}
	})
}

// send queues an answer if there is room. Otherwise the answer is sent only if its link has credit,
// so a link that nobody reads does not block the other links.
func (r *Requests) send(q *Queue, m Message) {
	r.sending.Lock()
	defer r.sending.Unlock()
	if r.waitingBytes()+len(m.Payload) <= answerBytes {
		q.Send(m)
	} else {
		q.Link.Send(m)
	}
}

// waitingBytes returns the size of the answers that wait on all links.
func (r *Requests) waitingBytes() (n int) {
	r.mu.Lock()
	queues := slices.Clone(r.queues)
	r.mu.Unlock()
	for _, q := range queues {
		n += q.waitingBytes()
	}
	return n
}

// queueFor finds the link by which an answer leaves: many clients name the same address in each of
// their sessions, so the request's session comes first.
func (r *Requests) queueFor(from *Link, address string) *Queue {
	r.mu.Lock()
	defer r.mu.Unlock()
	var best *Queue
	points := -1
	for _, a := range r.queues {
		n := 0
		if a.Link.s == from.s {
			n += 2
		}
		if t := a.Link.Attach.Target; t != nil && t.Address == address {
			n++
		}
		if n > points {
			best, points = a, n
		}
	}
	return best
}
