package mqtt

import (
	"context"
	"math"
	"testing"
	"time"

	"github.com/gemello/gemello/ingest"
)

// mourned is a client of level 5 whose session lives for an hour and whose will waits for
// seconds.
func mourned(seconds byte) hello {
	return hello{level: 5, persist: true, props: []byte{propSessionExpiry, 0, 0, 0x0e, 0x10},
		will: events + "a=b", willBody: "bye", willProp: []byte{propWillDelay, 0, 0, 0, seconds}}
}

// waiting is how many wills wait.
func (w *wills) waiting() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.byClient)
}

func TestAWillWaitsForItsDelay(t *testing.T) {
	short := mourned(60)
	short.props = []byte{propSessionExpiry, 0, 0, 0, 20}
	for name, tt := range map[string]struct {
		h     hello
		after time.Duration
	}{
		"its own":          {mourned(60), time.Minute},
		"up to the expiry": {short, 20 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			f := start(t, Limits{})
			c, _ := f.connect(tt.h)
			l := f.link()
			c.Conn.Close()
			if e := take(f, l.ended, "end"); e.reason != ingest.ReasonLost || e.will != nil {
				t.Fatalf("ended %+v", e)
			}
			f.clock.advance(tt.after - time.Second)
			f.s.sweep(false)
			if len(l.wills) > 0 || f.s.wills.waiting() != 1 {
				t.Fatal("the will came early")
			}
			f.clock.advance(time.Second)
			f.s.sweep(false)
			if m := take(f, l.wills, "will"); string(m.Body) != "bye" || m.Bag != "a=b&iothub-MessageType=Will" {
				t.Errorf("will %q %q", m.Body, m.Bag)
			}
		})
	}
}

// TestAClientThatIsBackInTimeIsNotMourned, whether or not the hub knew that it was gone;
// one that begins anew has ended its session, and so the delay.
func TestAClientThatIsBackInTimeIsNotMourned(t *testing.T) {
	for _, known := range []bool{true, false} {
		for _, clean := range []bool{true, false} {
			f := start(t, Limits{})
			c, _ := f.connect(mourned(60))
			l := f.link()
			if known {
				c.Conn.Close()
				take(f, l.ended, "end")
			}
			again := mourned(60)
			again.persist = !clean
			f.connect(again)
			f.link()
			if !known {
				take(f, l.ended, "end")
			}
			f.eventually("a decision", func() bool { return f.s.wills.waiting() == 0 })
			if clean {
				take(f, l.wills, "will")
			}
			f.clock.advance(time.Hour / 2)
			f.s.sweep(false)
			if len(l.wills) > 0 {
				t.Errorf("known %t, clean %t: there is a will of a client that is back", known, clean)
			}
		}
	}
}

func TestAWillWithoutDelayOrSessionComesAtOnce(t *testing.T) {
	gone := mourned(60)
	gone.props = nil
	for name, h := range map[string]hello{"no delay": mourned(0), "no session": gone} {
		f := start(t, Limits{})
		c, _ := f.connect(h)
		l := f.link()
		c.Conn.Close()
		if e := take(f, l.ended, "end"); e.will == nil {
			t.Errorf("%s: the will waits", name)
		}
	}
}

// TestAStopSendsTheWillsThatWait: they would be lost.
func TestAStopSendsTheWillsThatWait(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(mourned(60))
	l := f.link()
	c.Conn.Close()
	take(f, l.ended, "end")
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := f.s.Shutdown(ctx); err != nil {
		t.Fatal(err)
	}
	if len(l.wills) != 1 {
		t.Error("the will is lost")
	}
}

func TestWillsThatWaitAreBounded(t *testing.T) {
	w := wills{pool: newWillPool(nil)}
	large := delayedWill{message: &ingest.Message{Body: make([]byte, maxWillBytes*2/5)}, due: 1}
	for _, tt := range []struct {
		client string
		want   bool
	}{{"a", true}, {"b", true}, {"c", false}} {
		if got := w.add(tt.client, tt.client, large); got != tt.want {
			t.Errorf("will of %s kept: %t", tt.client, got)
		}
	}
	w.take("a")
	if !w.add("c", "c", large) {
		t.Error("what was taken still counts")
	}
	if due := w.takeDue(math.MaxInt64); len(due) != 2 || w.pool.Usage(0).Used != 0 {
		t.Errorf("%d were due, %d bytes are left", len(due), w.pool.Usage(0).Used)
	}
}
