package mqtt

import (
	"testing"
	"time"

	"github.com/gemello/gemello/ingest"
)

func TestSilenceOfOneAndAHalfKeepAlivesCloses(t *testing.T) {
	bothWays(t, silenceOfOneAndAHalfKeepAlivesCloses)
}

func silenceOfOneAndAHalfKeepAlivesCloses(t *testing.T) {
	tests := []struct {
		rule string
		keep uint16
		want time.Duration
	}{
		{"as asked", 100, 150 * time.Second},
		{"none", 0, 1767 * time.Second},
		{"very large", 65535, 1767 * time.Second},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			f := start(t, Limits{})
			c, _ := f.connect(hello{level: 5, keep: tt.keep})
			l := f.link()
			f.s.sweep(false)
			c.Ping()
			waiting(f)
			f.clock.advance(tt.want)
			f.s.sweep(false)
			c.Ping()
			waiting(f)
			f.clock.advance(tt.want + time.Second)
			f.s.sweep(false)
			if code := c.closed(); code != codeKeepAlive {
				t.Errorf("DISCONNECT %#x", code)
			}
			if e := take(f, l.ended, "end"); e.reason != ingest.ReasonLost {
				t.Errorf("ended %v", e.reason)
			}
		})
	}
}

// waiting waits until all readers are back at their sockets and all is written.
func waiting(f *fixture) {
	f.Helper()
	f.eventually("all readers wait", func() bool {
		all := true
		f.s.each(func(c *conn) { all = all && !c.busy.Load() && c.writeSince.Load() == 0 })
		return all
	})
}

// A client that is silent because the hub keeps it waiting is not silent.
func TestKeepAliveStandsStillWhileTheHubIsSlow(t *testing.T) {
	f := start(t, Limits{InFlight: 1, ReceiveMaximum: 1})
	f.hub.hold.Store(true)
	c, _ := f.connect(hello{keep: 10})
	l := f.link()
	c.Send(c.publishPacket(2, events, 1, nil, "x"), c.publishPacket(2, events, 2, nil, "y"))
	first := take(f, l.published, "message")
	f.eventually("CONNACK", func() (written bool) {
		f.s.each(func(c *conn) { written = c.writeSince.Load() == 0 })
		return written
	})
	f.clock.advance(time.Hour)
	f.s.sweep(false)
	first.done(nil)
	c.Acked(1)
	take(f, l.published, "message").done(nil)
	c.Acked(2)
}

func TestExpiredTokenCloses(t *testing.T) {
	f := start(t, Limits{})
	f.hub.expires = f.clock.now().Add(time.Minute)
	c, _ := f.connect(hello{level: 5})
	l := f.link()
	waiting(f)
	f.clock.advance(time.Minute - time.Second)
	f.s.sweep(false)
	c.Ping()
	f.clock.advance(time.Second)
	f.s.sweep(false)
	if code := c.closed(); code != codeNotAuthorized {
		t.Errorf("DISCONNECT %#x", code)
	}
	if e := take(f, l.ended, "end"); e.reason != ingest.ReasonExpired {
		t.Errorf("ended %v", e.reason)
	}
	// Who comes with an expired one is not let in.
	late := f.dial()
	late.Send(hello{}.packet())
	if p := late.Expect(typeConnack); p.Body[1] != connNotAuthorized {
		t.Errorf("CONNACK %x", p.Body)
	}
}

func TestIdleConnectionsGiveTheirBufferBack(t *testing.T) { t.Run(unpolled, giveBufferBack) }

func giveBufferBack(t *testing.T) {
	f := start(t, Limits{})
	c, _ := f.connect(hello{})
	c.publish(2, events, 1, string(make([]byte, 4*idleBufferSize)))
	c.Acked(1)
	big := func() (big bool) {
		f.s.each(func(c *conn) { big = c.pooledBuf.Load() })
		return big
	}
	if !big() {
		t.Fatal("no large buffer")
	}
	waiting(f)
	f.clock.advance(idleBuffer)
	f.s.sweep(false)
	f.eventually("return of the buffer", func() bool { return !big() })
	c.publish(2, events, 2, "x")
	c.Acked(2)
}

func TestWhoDoesNotReadIsClosed(t *testing.T) { bothWays(t, whoDoesNotReadIsClosed) }

func whoDoesNotReadIsClosed(t *testing.T) {
	for _, tt := range []struct {
		rule string
		l    Limits
		time time.Duration
	}{
		{"bytes", Limits{OutboundBytes: 1 << 20, OutboundPackets: 1 << 20}, 0},
		{"packets", Limits{OutboundBytes: 1 << 40, OutboundPackets: 100}, 0},
		{"time", Limits{OutboundBytes: 1 << 40, OutboundPackets: 1 << 20, WriteTime: time.Minute}, 2 * time.Minute},
	} {
		t.Run(tt.rule, func(t *testing.T) {
			f := start(t, tt.l)
			c, _ := f.connect(hello{})
			l := f.link()
			c.Subscribe(0, desiredFilter)
			patch := make([]byte, 64<<10)
			for range 400 { // more than any socket buffer holds
				l.session.DesiredChanged(1, patch)
				if len(l.ended) > 0 {
					break
				}
			}
			if tt.time > 0 {
				// The write that is seen first may still succeed.
				f.eventually("timeout of a write", func() bool {
					writing := false
					f.s.each(func(c *conn) { writing = c.writeSince.Load() != 0 })
					if writing {
						f.clock.advance(tt.time)
						f.s.sweep(false)
					}
					return len(l.ended) > 0
				})
			}
			if e := take(f, l.ended, "end"); e.reason != ingest.ReasonSlow {
				t.Errorf("ended %v", e.reason)
			}
			if got := f.metric("refused_total", "slow_reader"); got != 1 {
				t.Errorf("counted %v", got)
			}
		})
	}
}

func TestSweepsSkipAnIdleConnectionUntilItNeedsACheck(t *testing.T) {
	for _, tt := range []struct {
		rule string
		then func(*fixture)
		code byte
	}{
		{"its keep-alive ends", func(f *fixture) { f.clock.advance(150 * time.Second) }, codeKeepAlive},
		{"the wall clock is set past its token", func(f *fixture) {
			for i := range f.s.shards {
				f.s.shards[i].checkDue(f.hub.expires.UnixNano(), f.s.now())
			}
		}, codeNotAuthorized},
	} {
		t.Run(tt.rule, func(t *testing.T) {
			f := start(t, Limits{})
			f.hub.expires = f.clock.now().Add(time.Hour)
			c, _ := f.connect(hello{level: 5, keep: 100})
			skipped := func() (skipped bool) {
				f.s.sweep(false)
				f.s.each(func(c *conn) { skipped = c.due > f.s.now()+time.Minute })
				return skipped
			}
			for range 2 {
				c.Ping()
				waiting(f)
				if skipped() {
					t.Fatal("sweeps skip an active connection")
				}
				f.clock.advance(idleBuffer)
				f.eventually("sweeps that skip the idle connection", skipped)
			}
			tt.then(f)
			f.s.sweep(false)
			if code := c.closed(); code != tt.code {
				t.Errorf("DISCONNECT %#x, want %#x", code, tt.code)
			}
		})
	}
}
