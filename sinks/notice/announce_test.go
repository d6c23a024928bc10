package notice

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/sinktest"
)

func TestAnAnnouncementIsConfirmedOnlyAfterItWasSent(t *testing.T) {
	var confirmed []alarm.EventID
	r := newRig(t, Notifier{Singly: 10, Inquire: func(_ context.Context, _ *sinks.Partition, q alarm.Inquiry) ([]alarm.Event, int64, error) {
		confirmed = append(confirmed, q.Sent...)
		return []alarm.Event{{Rule: "hot", Key: "a", State: alarm.Raised}, {Rule: "hot", Key: "b", State: alarm.Raised}}, 0, nil
	}})
	r.refuse = func(n *Notice) error { return map[string]error{"b": errors.New("down")}[n.Last.Key] }
	r.writer.(sinks.Poller).Poll(t.Context(), 0)
	if r.flush(); r.err == nil || len(confirmed) != 1 || confirmed[0].Key != "a" {
		t.Errorf("confirmed %v, with the error %v", confirmed, r.err)
	}
}

func TestASlowDestinationIsInterruptedOnlyBetweenMessages(t *testing.T) {
	r := newRig(t, Notifier{Singly: 10})
	r.refuse = func(*Notice) error {
		r.now = r.now.Add(20 * time.Second)
		return nil
	}
	if r.write(0, raises(0, 8)...); len(r.sent) != 2 || r.delivered != 2 {
		t.Errorf("sent %d messages, and delivered %d rows", len(r.sent), r.delivered)
	}
}

func TestAnUnknownLastMessageIsExplained(t *testing.T) {
	r := newRig(t, Notifier{})
	r.write(0, row("quiet", "d", "raised", `,"values":{"silent":"1m","lastMessage":null}`))
	if text := r.sent[0].Text(1000); !strings.Contains(text, "lastMessage = unknown") {
		t.Errorf("got the text %s", text)
	}
}

// notifierSink lets a worker run a Notifier.
type notifierSink struct{ *Notifier }

func (notifierSink) Check(context.Context) error { return nil }
func (notifierSink) Close()                      {}

func (s notifierSink) Open(_ context.Context, p sinks.Partition) (sinks.Writer, error) {
	return s.Notifier.Open(p), nil
}

func TestASinkThatCannotSendAnAnnouncementIsShownAsRetrying(t *testing.T) {
	var attempts atomic.Int32
	o := sinktest.NewEnv(t).Options(notifierSink{&Notifier{
		Now: time.Now, Pace: Pace{Settle: time.Millisecond, Gather: time.Millisecond},
		Inquire: func(context.Context, *sinks.Partition, alarm.Inquiry) ([]alarm.Event, int64, error) {
			return []alarm.Event{{Rule: "hot", Key: "a", State: alarm.Raised}}, 0, nil
		},
		Send: func(context.Context, *sinks.Partition, *Notice) (Receipt, error) {
			attempts.Add(1)
			return Receipt{}, errors.New("down")
		},
	}})
	o.Mine = func(p int32) bool { return p == 0 }
	w := sinktest.Start(t, o)
	first := w.Await(t, "the failure", func(s sinks.Status) bool { return s.Cause == "down" && !s.Since.IsZero() })
	before := attempts.Load()
	w.Await(t, "further attempts", func(sinks.Status) bool { return attempts.Load() > before+1 })
	if s := w.LastStatus(); s.State != sinks.StateRetrying || !s.Since.Equal(first.Since) {
		t.Errorf("the status changed from %+v to %+v", first, s)
	}
}
