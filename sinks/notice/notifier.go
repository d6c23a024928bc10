package notice

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sinks"
)

// Notifier is the part of an alarm sink that does not depend on the destination.
type Notifier struct {
	// Send delivers one message, and must set its own timeouts. If its error wraps sinks.ErrRefused,
	// the events are sent again in smaller notices, and a single event becomes a dead letter. A summary
	// cannot be split, so it is sent again as after any other error.
	Send    func(ctx context.Context, p *sinks.Partition, n *Notice) (Receipt, error)
	Pace    Pace
	Inquire Inquirer // nil: the sink sends no announcements
	// Singly is the number of gathered events up to which each event gets its own notice.
	Singly int
	// KeepAll makes notices keep all of their events. A notice is then sent early when it is full.
	KeepAll bool
	Console string // see Notice.Console
	Now     func() time.Time
}

// Receipt describes a message that the destination has accepted.
type Receipt struct {
	Answer string    // what the destination said
	Rest   Remainder // nil unless some recipients have asked to get the message later
}

// Remainder is a message that has reached only some of its recipients.
type Remainder interface {
	// Send tries the other recipients again, and reports whether none is left.
	Send(ctx context.Context) (done bool)
	// Abandon is called if the writer gives up.
	Abandon()
}

// Limits returns the limits of the sink. The topic of alarm events has one partition. The timeout exceeds
// those of Send, because a message that is cut off may have arrived, and would then arrive twice.
func (*Notifier) Limits() sinks.Limits {
	return sinks.Limits{Records: 1000, Bytes: 256 << 10, Concurrency: 1, Timeout: time.Hour}
}

// Open returns the writer of a partition.
func (o *Notifier) Open(p sinks.Partition) sinks.Writer {
	if p.Retry {
		return &retryWriter{o, p}
	}
	return &writer{o: o, p: p, pacer: pacer{Pace: o.Pace}, announcements: announcements{taken: map[alarm.EventID]int64{}}}
}

// Test sends a sample alarm, and returns the destination's answer.
func (o *Notifier) Test(ctx context.Context, p sinks.Partition) (string, error) {
	receipt, err := o.Send(ctx, &p, sample(&p, o.Console, o.Now()))
	return receipt.Answer, err
}

// selected returns the event of a record if the sink must send it. Otherwise it reports the record
// as skipped or as a dead letter.
func selected(ctx context.Context, p *sinks.Partition, r *sinks.Record) (e Event, ok bool, err error) {
	e.Record = r
	if json.Unmarshal(r.Value, &e.Event) != nil || e.Rule == "" {
		return e, false, p.DeadLetter(ctx, r, fmt.Errorf("the row is not an alarm event; only the hub may write to topic %s", r.Topic))
	}
	if r.Offset < 0 { // the dead letter of an announcement
		return announcement(p, e.Event), true, nil
	}
	if (e.Muted || !slices.Contains(e.Notify, p.Sink)) && !slices.Contains(audienceOf(r).Also, p.Sink) {
		p.Skip(r)
		return e, false, nil
	}
	return e, true, nil
}

// retryWriter sends each dead letter at once.
type retryWriter struct {
	o *Notifier
	p sinks.Partition
}

func (*retryWriter) Close() {}

func (w *retryWriter) Write(ctx context.Context, b sinks.Batch) error {
	for _, r := range b.Records {
		e, ok, err := selected(ctx, &w.p, r)
		if ok {
			n := &Notice{Console: w.o.Console}
			n.add(e, true)
			var receipt Receipt
			if receipt, err = w.o.Send(ctx, &w.p, n); receipt.Rest != nil {
				err = sinks.Refused(errors.New("some recipients did not accept the message; retry it again later"))
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}
