package bridge

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
)

// intake carries the messages of one session to the log, and acknowledges them to the broker.
//
// The log answers in any order, but MQTT requires acknowledgements in the order of arrival. So each
// message holds a slot from its arrival until it and all earlier messages have a result. If the log
// cannot take a message, the intake stops taking messages from that connection, acknowledges those
// that came earlier, and gives the connection up.
type intake struct {
	// bridges are the candidates for each message. The first bridge supplies the limits, and gets
	// the messages that fit no candidate.
	bridges []*Bridge
	// claim checks that a name is the only one that maps to a device ID.
	claim func(b *Bridge, deviceID, name string) error

	// These channels have room for all messages in flight, so only taking a slot can block.
	slots   chan struct{}
	arrived chan *delivery
	results chan result

	failures     atomic.Int32 // connections in a row that were given up because of the log
	strayWarning sync.Once
}

// delivery is a message in flight.
type delivery struct {
	*publication
	link     *link
	bridge   *Bridge
	deviceID string
	size     int // of the stored body

	// Only the goroutine of run uses these fields.
	settled bool
	err     error
}

// result is an answer for a delivery. err is nil if the message no longer depends on the broker.
type result struct {
	*delivery
	err    error
	stored bool // the answer is from the Appender
}

func newIntake(bridges []*Bridge, claim func(b *Bridge, deviceID, name string) error) *intake {
	n := bridges[0].MaxInflight
	return &intake{bridges: bridges, claim: claim, slots: make(chan struct{}, n), arrived: make(chan *delivery, n), results: make(chan result, n)}
}

// idle reports whether no message is in flight.
func (in *intake) idle() bool { return len(in.slots) == 0 }

// receive runs on the connection's goroutine, so the broker is slowed down while it waits.
func (in *intake) receive(l *link, p *publication) {
	l.received.Add(1)
	select {
	case in.slots <- struct{}{}:
	case <-l.Done():
		return
	}
	if l.refusing.Load() || l.Err() != nil {
		<-in.slots
		return
	}
	b := in.bridgeFor(p.topic)
	d := &delivery{publication: p, link: l, bridge: b}
	in.bridges[0].metrics.inflight.Inc()
	in.arrived <- d
	if l.isStray(p) {
		in.dropStray(d)
		return
	}
	if p.retained {
		in.results <- result{delivery: d}
		return
	}
	t, refusal := b.convert(p)
	if refusal != nil {
		in.refuse(d, *refusal)
		return
	}
	if t.Field != "" {
		b.noteField(t.deviceID, t.Field, p.topic)
	}
	d.deviceID, d.size = t.deviceID, len(t.Body)
	done := func(err error) { in.results <- result{d, err, true} }
	if t.derivedFrom != "" {
		if err := in.claim(b, t.deviceID, t.derivedFrom); err != nil {
			done(err)
			return
		}
	}
	b.Appender.Publish(t.deviceID, t.Message, done)
}

var errStray = errors.New("the message comes from an old subscription that the MQTT broker still keeps for the bridge; to remove that subscription, change or delete client_id in the bridge's configuration")

// dropStray acknowledges a stray message without storing it. Until the broker has shown that it
// really marks messages, the message is kept as a dead letter.
func (in *intake) dropStray(d *delivery) {
	in.strayWarning.Do(func() {
		d.bridge.Logger.Warn("the bridge is ignoring messages from the MQTT broker that do not belong to its current subscription", "topic", d.topic, "err", errStray)
	})
	if d.link.sawMark.Load() {
		in.results <- result{delivery: d}
		return
	}
	in.refuse(d, Refusal{Topic: d.topic, Body: d.payload, Reason: ReasonTopic, Err: errStray})
}

func (in *intake) bridgeFor(topic string) *Bridge {
	if len(in.bridges) > 1 {
		for _, b := range in.bridges {
			if b.fits(topic) {
				return b
			}
		}
	}
	return in.bridges[0]
}

func (in *intake) refuse(d *delivery, r Refusal) {
	d.bridge.countRefusal(&r)
	if d.bridge.DeadLetter == nil {
		in.results <- result{delivery: d}
		return
	}
	d.bridge.DeadLetter(r, func(err error) { in.results <- result{delivery: d, err: err} })
}

// run handles results until ctx ends. It needs its own goroutine, because the log's callbacks must
// not block on the broker.
func (in *intake) run(ctx context.Context) {
	inflight := in.bridges[0].metrics.inflight
	var oldest *delivery
	for {
		select {
		case r := <-in.results:
			in.settle(r)
		case <-ctx.Done():
			inflight.Sub(float64(len(in.slots)))
			return
		}
		for {
			if oldest == nil && len(in.arrived) > 0 {
				oldest = <-in.arrived
			}
			if oldest == nil || !oldest.settled {
				break
			}
			in.answer(oldest)
			oldest = nil
			inflight.Dec()
			<-in.slots
		}
	}
}

// settle records the result of a delivery, or sends a rejected message on to the dead letters.
func (in *intake) settle(r result) {
	b := r.bridge
	if reason, final := refusalOf(r.err); final && r.stored {
		in.refuse(r.delivery, Refusal{r.topic, r.deviceID, r.payload, reason, r.err})
		return
	}
	r.settled, r.delivery.err = true, r.err
	switch {
	case r.err != nil:
		b.metrics.retried.Inc()
		r.link.refusing.Store(true)
	case r.stored:
		b.stored.Add(1)
		b.metrics.appended.Inc()
		b.metrics.bytes.Add(float64(r.size))
	}
}

// answer acknowledges the oldest delivery, or gives its connection up if the delivery has failed.
func (in *intake) answer(d *delivery) {
	switch {
	case d.link.Err() != nil: // the broker will resend the message
	case d.err != nil:
		in.failures.Add(1)
		d.link.fail(fmt.Errorf("the bridge cannot store a message, which the MQTT broker will resend: %w", d.err))
	default:
		in.failures.Store(0)
		d.ack()
	}
}
