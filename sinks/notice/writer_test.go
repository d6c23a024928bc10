package notice

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/sinks"
)

var noon = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)

// rig does a worker's job with a simulated clock.
type rig struct {
	t *testing.T
	Notifier
	writer          sinks.Flusher
	now, again      time.Time
	next, delivered int64
	err             error

	refuse        func(*Notice) error
	sent          []*Notice
	sentAt        []time.Duration
	skipped, dead int
}

func newRig(t *testing.T, o Notifier) *rig {
	r := &rig{t: t, Notifier: o, now: noon, refuse: func(*Notice) error { return nil }}
	r.Console, r.Now = "http://console", func() time.Time { return r.now }
	r.Send = func(_ context.Context, _ *sinks.Partition, n *Notice) (Receipt, error) {
		err := r.refuse(n)
		if err == nil {
			r.sent, r.sentAt = append(r.sent, n), append(r.sentAt, r.now.Sub(noon))
		}
		return Receipt{}, err
	}
	r.writer = r.Open(sinks.Partition{
		Sink: "pager", Skip: func(*sinks.Record) { r.skipped++ },
		DeadLetter: func(context.Context, *sinks.Record, error) error { r.dead++; return nil },
	}).(sinks.Flusher)
	return r
}

func row(rule, key, state, more string) string {
	return fmt.Sprintf(`{"rule":%q,"key":%q,"state":%q,"severity":"major","notify":["other","pager"],"values":{"t":31}%s}`, rule, key, state, more)
}

func raises(from, to int) (rows []string) {
	for i := from; i < to; i++ {
		rows = append(rows, row("silent", fmt.Sprint("d", i), "raised", ""))
	}
	return rows
}

func (r *rig) flush() {
	var delivered int64
	if delivered, r.again, r.err = r.writer.Flush(r.t.Context(), r.now); r.err == nil {
		r.delivered = delivered
	}
}

// until moves the clock to a time after noon.
func (r *rig) until(d time.Duration) {
	for !r.again.IsZero() && !r.again.After(noon.Add(d)) {
		r.now = r.again
		r.flush()
	}
	r.now = noon.Add(d)
}

func (r *rig) write(at time.Duration, rows ...string) {
	r.until(at)
	b := sinks.Batch{From: r.next}
	for _, text := range rows {
		b.Records = append(b.Records, &sinks.Record{Offset: r.next, Value: []byte(text)})
		r.next++
	}
	b.Next = r.next
	if err := r.writer.Write(r.t.Context(), b); err != nil {
		r.t.Fatal(err)
	}
	r.flush()
}

// finish sends what is left, and checks that the notices count each of the events once.
func (r *rig) finish(events int) {
	r.t.Helper()
	r.until(r.now.Sub(noon) + time.Hour)
	total := 0
	for _, n := range r.sent {
		total += n.Total
	}
	if total != events || r.delivered != r.next {
		r.t.Fatalf("sent %d of %d events, and delivered %d of %d rows", total, events, r.delivered, r.next)
	}
}

func TestOnlyUnmutedEventsForTheSinkAreSent(t *testing.T) {
	r := newRig(t, Notifier{Pace: ForPeople()})
	r.write(0, row("a", "d1", "raised", `,"muted":true`), row("a", "d2", "raised", `,"notify":["other"]`), "no event")
	if r.delivered != 3 || !r.again.IsZero() || r.skipped != 2 || r.dead != 1 {
		t.Fatalf("delivered %d, skipped %d, %d dead letters", r.delivered, r.skipped, r.dead)
	}
	if r.write(0, row("a", "d3", "raised", "")); r.delivered != 3 {
		t.Error("the position passed an event that was not sent")
	}
	r.finish(1)
}

func TestARaiseAndItsClearAreTwoPromptMessages(t *testing.T) {
	r := newRig(t, Notifier{Pace: ForPeople()})
	r.write(0, row("a", "d1", "raised", ""))
	r.write(20*time.Second, row("a", "d1", "cleared", ""))
	r.write(time.Hour, row("a", "d1", "raised", ""))
	if r.finish(3); fmt.Sprint(r.sentAt) != "[3s 23s 1h0m3s]" {
		t.Errorf("sent at %v", r.sentAt)
	}
}

func TestAPowerCutIsAtMostTwoMessages(t *testing.T) {
	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 0))
		times := make([]time.Duration, 2+random.IntN(1<<(seed%8)))
		for i := range times[1:] {
			times[i+1] = time.Duration(random.Int64N(int64(time.Minute)))
		}
		slices.Sort(times)
		r := newRig(t, Notifier{Pace: ForPeople()})
		for i, at := range times {
			r.write(at, raises(i, i+1)...)
		}
		if r.finish(len(times)); len(r.sent) > 2 || r.sentAt[0] > 10*time.Second {
			t.Errorf("seed %d: %d alarms were sent at %v", seed, len(times), r.sentAt)
		}
	}
}

func TestAFlappingAlarmNeitherFloodsNorDelaysOthers(t *testing.T) {
	r := newRig(t, Notifier{Pace: ForPeople()})
	const changes, other = 360, 50 * time.Minute
	for i := range changes {
		at := time.Duration(i) * 10 * time.Second
		r.write(at, row("a", "d1", []string{"raised", "cleared"}[i%2], fmt.Sprintf(`,"flapping":%v`, i >= 8)))
		if at == other {
			r.write(at, row("a", "d2", "raised", ""))
		}
	}
	r.finish(changes + 1)
	if len(r.sent) > 12 || !slices.Contains(r.sentAt, other+3*time.Second) {
		t.Errorf("sent at %v", r.sentAt)
	}
	last := r.sent[len(r.sent)-1]
	if !strings.HasSuffix(last.Subject(), "(flapping)") || !strings.Contains(last.Text(1000), "and last:\n0001-01-01 00:00:00 UTC  a cleared for d1") {
		t.Errorf("the last message is %s\n%s", last.Subject(), last.Text(1000))
	}
}

func TestABurstIsOneSummaryOfBoundedSize(t *testing.T) {
	checkSummaryOfBurst(t, 3)
}

func TestALargeBurstIsOneSummaryOfBoundedSize(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	checkSummaryOfBurst(t, 100)
}

func checkSummaryOfBurst(t *testing.T, batches int) {
	r := newRig(t, Notifier{Pace: ForPeople()})
	for i := range batches {
		r.write(time.Duration(i)*50*time.Millisecond, raises(i*1000, (i+1)*1000)...)
	}
	r.write(5*time.Second/100*time.Duration(batches), row("fire", "d7", "raised", `,"severity":"critical","description":"Leave."`), row("silent", "d0", "cleared", ""))
	r.finish(batches*1000 + 2)
	n := r.sent[0]
	if want := fmt.Sprintf("[critical] fire and 1 other rule: %d alarms raised, 1 cleared", batches*1000+1); len(r.sent) != 1 || n.Subject() != want {
		t.Fatalf("got %d messages, the first with the subject %q", len(r.sent), n.Subject())
	}
	text := n.Text(16 << 10)
	for _, part := range []string{"[critical] fire: 1 raised\n  Leave.\n[major] silent: ", "silent raised for d49 (t = 31)", "fire raised for d7", "\nhttp://console/#/alarms\n"} {
		if !strings.Contains(text, part) {
			t.Errorf("the text lacks %q:\n%s", part, text)
		}
	}
	if len(n.Events) != maxListed+2 || len(n.Text(1000)) > 1100 {
		t.Errorf("the notice keeps %d events, and its short text has %d bytes", len(n.Events), len(n.Text(1000)))
	}
}

func TestARefusedListIsSplitAndOnlyTheBadEventIsLost(t *testing.T) {
	r := newRig(t, Notifier{KeepAll: true})
	r.refuse = func(n *Notice) error {
		if slices.ContainsFunc(n.Events, func(e Event) bool { return e.Key == "d70" }) {
			return sinks.Refused(errors.New("bad"))
		}
		return nil
	}
	r.write(0, raises(0, 100)...)
	if r.finish(99); r.dead != 1 || len(r.sent) > 7 {
		t.Errorf("%d dead letters, %d messages", r.dead, len(r.sent))
	}
}

func TestARefusedSummaryIsSentAgain(t *testing.T) {
	r := newRig(t, Notifier{})
	r.refuse = func(*Notice) error { return sinks.Refused(errors.New("bad")) }
	if r.write(0, raises(0, 100)...); r.err == nil || errors.Is(r.err, sinks.ErrRefused) || r.delivered > 0 || r.dead > 0 {
		t.Errorf("error %v, delivered %d, %d dead letters", r.err, r.delivered, r.dead)
	}
}

func TestAFailureKeepsTheProgressBeforeIt(t *testing.T) {
	r := newRig(t, Notifier{Singly: 10})
	down := errors.New("down")
	r.refuse = func(n *Notice) error { return map[string]error{"d3": down}[n.Last.Key] }
	r.write(0, raises(0, 5)...)
	if r.until(time.Second); !errors.Is(r.err, down) || r.delivered != 3 || len(r.sent) != 3 {
		t.Errorf("error %v, delivered %d, %d messages", r.err, r.delivered, len(r.sent))
	}
}

func TestALinkKeepsAnyKey(t *testing.T) {
	r := newRig(t, Notifier{})
	r.write(0, row("a", "x y&z=#1+.", "raised", ""))
	if link := r.sent[0].Link(); link != "http://console/#/alarms?rule=a&key=x%20y%26z%3D%231%2B%2E" {
		t.Error(link)
	}
}

func TestAFlappingNeighborNeverDelaysAFirstAlarm(t *testing.T) {
	for _, period := range []time.Duration{time.Second, 10 * time.Second} {
		for other := max(2*period, 6*time.Second); other < 10*time.Minute; other += 17 * period {
			r := newRig(t, Notifier{Pace: ForPeople()})
			for i := 0; time.Duration(i)*period <= other+time.Minute; i++ {
				at := time.Duration(i) * period
				if r.write(at, row("a", "d1", []string{"raised", "cleared"}[i%2], fmt.Sprintf(`,"flapping":%v`, i >= 8))); at == other {
					r.write(at, row("a", "d2", "raised", ""))
				}
			}
			i := slices.IndexFunc(r.sent, func(n *Notice) bool { return strings.Contains(n.Subject()+n.Text(16<<10), "raised for d2") })
			if i < 0 || r.sentAt[i] > other+3*time.Second {
				t.Errorf("the alarm of %s is in message %d of those at %v", other, i, r.sentAt)
			}
		}
	}
}
