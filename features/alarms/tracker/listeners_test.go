package tracker

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/notice"
)

func notifying(sinks ...string) alarm.Rule {
	r := hot("")
	r.Notify = sinks
	return r
}

func (h *harness) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// wantAnnounced checks and confirms what a sink has missed.
func (h *harness) wantAnnounced(q alarm.Inquiry, now int, want ...string) {
	h.t.Helper()
	var got []string
	for _, e := range h.Announce(&q, at(now)) {
		got, q.Sent = append(got, brief(&e)), append(q.Sent, e.ID())
	}
	if again := h.Announce(&q, at(now)); !slices.Equal(got, want) || len(again) > 0 {
		h.t.Fatalf("got the announcements %q and then %v, want %q", got, again, want)
	}
}

func TestASinkGetsWhatItHasMissedOnce(t *testing.T) {
	h, ops := newHarness(t, Options{}, notifying("ops")), alarm.Inquiry{Sink: "ops", Session: "1"}
	h.send(1, "before", "hot")
	h.wantAnnounced(ops, 1)
	h.must(h.Mute("hot", "", at(10), at(2)))
	h.send(3, "during", "hot")
	h.send(3, "brief", "hot")
	h.send(4, "brief", "cool")
	h.wantAnnounced(ops, 9)
	h.wantAnnounced(ops, 10, "during raised 3")
	h.want("before raised 1", "during raised 3 muted", "brief raised 3 muted", "brief cleared 4 muted")
	h.restart(at(10), 11)
	h.wantAnnounced(ops, 11)

	recreated := alarm.Inquiry{Sink: "ops", Session: "2", Start: at(12).Time()}
	h.wantAnnounced(recreated, 13, "before raised 1", "during raised 3")
	h.restart(at(13), 14)
	h.wantAnnounced(recreated, 14)
}

func TestTheListenersOfAnEarlierReleaseAreRecalled(t *testing.T) {
	h := newHarness(t, Options{}, notifying("ops"))
	h.must(h.Mute("hot", "missed", at(5), at(0)))
	for _, key := range []string{"expired", "heard", "missed"} {
		h.send(1, key, "hot")
	}
	h.commit()
	member := regexp.MustCompile(`,"listeners":\[.*?]`)
	for key, value := range h.topic {
		h.topic[key] = member.ReplaceAll(value, nil)
	}
	h.restart(at(1), 6)
	h.must(h.RecallListeners(func(visit func(*alarm.Event)) error {
		visit(&h.events[1])
		visit(&h.events[2])
		return nil
	}))
	h.restart(at(6), 7)
	h.must(h.RecallListeners(func(func(*alarm.Event)) error { return errors.New("the events are read twice") }))
	h.wantAnnounced(alarm.Inquiry{Sink: "ops", Session: "1"}, 7, "missed raised 1")
}

// pager connects a tracker to a real writer, whose steps the test takes one by one.
type pager struct {
	*harness
	now             int
	rows            []*sinks.Record
	writer          sinks.Poller
	next, delivered int64
	losesAnswer     bool
	crashed         bool // the receiver may see repeats
	seen            map[alarm.EventID]bool
	last            alarm.Event
}

// publish commits, and appends the events to the rows.
func (p *pager) publish() {
	p.commit()
	for i := range p.events {
		p.rows = append(p.rows, &sinks.Record{
			Offset: int64(len(p.rows)), Value: mustMarshal(p.events[i]),
			Headers: []eventlog.Header{{Key: alarm.AudienceHeader, Value: mustMarshal(p.events[i].Audience)}},
		})
	}
	p.events = nil
}

func (p *pager) open() {
	o := &notice.Notifier{KeepAll: true, Singly: 1000, Send: p.receive, Now: func() time.Time { return at(p.now).Time() }}
	o.Inquire = func(_ context.Context, _ *sinks.Partition, q alarm.Inquiry) ([]alarm.Event, int64, error) {
		events := p.Announce(&q, at(p.now))
		if p.publish(); p.losesAnswer {
			return nil, 0, errors.New("no answer")
		}
		return events, int64(len(p.rows)), nil
	}
	p.writer, p.next = o.Open(sinks.Partition{Sink: "ops", Skip: func(*sinks.Record) {}}).(sinks.Poller), p.delivered
}

// receive checks that each incident begins with its raise, after the previous incident has ended.
func (p *pager) receive(_ context.Context, _ *sinks.Partition, n *notice.Notice) (notice.Receipt, error) {
	var e alarm.Event
	p.must(json.Unmarshal(n.Last.Record.Value, &e))
	open := p.last.State != alarm.Cleared
	switch {
	case p.seen[e.ID()] && p.crashed:
	case p.seen[e.ID()], open == (e.State == alarm.Raised), open && !e.Since.Equal(p.last.Since):
		p.t.Fatalf("got %q after %q", brief(&e), brief(&p.last))
	default:
		p.seen[e.ID()], p.last = true, e
	}
	return notice.Receipt{}, nil
}

func (p *pager) read(rows int) {
	end := min(p.next+int64(rows), int64(len(p.rows)))
	p.must(p.writer.Write(p.t.Context(), sinks.Batch{From: p.next, Next: end, Records: p.rows[p.next:end]}))
	p.next = end
}

func (p *pager) flush() {
	delivered, _, err := p.writer.Flush(p.t.Context(), at(p.now).Time())
	p.must(err)
	p.delivered = max(p.delivered, delivered)
}

func TestASinkHearsWholeIncidentsInAnyOrderOfSteps(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 0))
		p := &pager{harness: newHarness(t, Options{}, notifying("ops")), seen: map[alarm.EventID]bool{}, last: alarm.Event{State: alarm.Cleared}}
		p.open()
		for p.now = 1; p.now < 200; p.now++ {
			p.losesAnswer = random.IntN(8) == 0
			switch n := random.IntN(24); {
			case n < 5:
				p.send(p.now, "d", []string{"hot", "cool"}[n%2])
			case n < 6:
				_, _ = p.Acknowledge(nil, "hot", "d", "ana", "", at(p.now)) // the alarm may be inactive
			case n < 8:
				p.must(p.Mute("hot", []string{"", "d"}[n%2], at(p.now+random.IntN(20)-4), at(p.now)))
			case n < 10:
				if random.IntN(4) == 0 {
					p.DeleteRule("hot", at(p.now))
					p.publish()
				}
				p.apply(p.now, notifying([]string{"ops", "ops", "other"}[random.IntN(3)]))
			case n < 11:
				p.restart(at(p.now), p.now)
			case n < 12 && seed%2 == 0:
				p.crashed = true
				p.open()
			case n < 17:
				p.writer.Poll(t.Context(), p.next)
			case n < 21:
				p.read(1)
			default:
				p.flush()
			}
			p.publish()
		}
		p.now, p.losesAnswer = 300, false
		p.apply(p.now, notifying("ops"))
		p.read(len(p.rows))
		p.writer.Poll(t.Context(), p.next)
		p.flush()
		want := alarm.Cleared
		for _, a := range p.List(Filter{}, at(p.now)).Alarms {
			want = a.State
		}
		if p.last.State != want {
			t.Fatalf("seed %d: the alarm is %s, but the sink has last heard %q", seed, want, brief(&p.last))
		}
	}
}
