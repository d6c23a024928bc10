package amqp

import (
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// attachMany sends the attach frames of so many devices, with handles from 10 on. The fake hub blocks
// once its channel of links is full.
func (f *frames) attachMany(devices int) {
	for i := range devices {
		address := fmt.Sprintf("/devices/many-%d/messages/events", i)
		f.send(&codec.Attach{Name: address, Handle: uint32(10 + i), Target: &codec.Target{Address: address}})
	}
}

func TestDevicesThatSignInDoNotStallConnectedDevices(t *testing.T) {
	f := openFrames(t, nil, "shared", "hub")
	f.attach(2, "/devices/d1/messages/events")
	connected := next(t, f.hub.links)
	devices := cap(f.hub.links) + 2*maxSignIns
	f.attachMany(devices)
	f.transfer(codec.Transfer{Handle: 2}, 1, plain([]byte("x")))
	next(t, connected.published).done(nil)
	for range devices {
		next(t, f.hub.links)
	}
}

func TestADeviceThatDetachesWhileItSignsInIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := openFrames(t, nil, "shared", "hub")
		for range cap(f.hub.links) {
			f.hub.links <- nil
		}
		f.attachMany(1)
		f.send(&codec.Detach{Handle: 10, Closed: true})
		await[*codec.Detach](f)
		for range cap(f.hub.links) {
			<-f.hub.links
		}
		next(t, next(t, f.hub.links).closed)
	})
}

func TestRenewingASharedTokenDoesNotStallConnectedDevices(t *testing.T) {
	f := openFrames(t, nil, "shared", "hub")
	f.attach(2, "/devices/d1/messages/events")
	l := next(t, f.hub.links)
	for range cap(l.renewed) {
		l.renewed <- "" // makes Renew block
	}
	put := codec.Message{HasValue: true, Value: "shared, later", ApplicationProperties: codec.Map{{Key: "operation", Value: "put-token"}, {Key: "name", Value: "hub"}}}
	f.transfer(codec.Transfer{Handle: 1}, 1, put.Append(nil))
	f.transfer(codec.Transfer{Handle: 2}, 2, plain([]byte("x")))
	next(t, l.published).done(nil)
	<-l.renewed
	await[*codec.Transfer](f)
}

func TestEachSessionEndsWhenItsNewestTokenExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, began := newRig(t, nil), time.Now()
		tokens := [][2]string{{"1h", "3s"}, {"6s", "6s"}, {"2s", "9s"}, {"forever", "12s"}, {"2s", "forever"}}
		var links []*fakeLink
		for i, pair := range tokens {
			r.signIn(r.session(), pair[0], fmt.Sprint("hub/devices/d", i))
			_, err := r.session().NewSender(r.ctx, fmt.Sprintf("/devices/d%d/messages/events", i), nil)
			r.must(err)
			links = append(links, r.link())
		}
		for i, pair := range tokens {
			r.signIn(r.session(), pair[1], fmt.Sprint("hub/devices/d", i))
		}
		for i, l := range links[:4] {
			reason := next(t, l.closed)
			if late := time.Since(l.Expires()); reason != ingest.ReasonExpired || late < 0 || late > time.Second || len(links[i+1].closed) > 0 {
				t.Errorf("the session with the tokens %v ended as %s after %v of simulated time", tokens[i], reason, time.Since(began))
			}
		}
	})
}

func TestSignInsAreBoundedForEachConnectionAndForTheServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spare, finish := make(chan struct{}, maxSignIns), make(chan struct{})
		start := func(done func()) { go func() { <-finish; done() }() }
		for _, want := range []int{maxSignIns, 2 * ownSignIns, ownSignIns} {
			q := newSignInQueue(spare, new(atomic.Int64))
			go func() {
				for range 2 * maxSignIns {
					q.add(maxQueuedSignIns/4, start)
				}
			}()
			synctest.Wait()
			if q.running != want || len(q.waiting) != 4 {
				t.Errorf("%d sign-ins run and %d wait, want %d and 4", q.running, len(q.waiting), want)
			}
		}
		close(finish)
		if synctest.Wait(); len(spare) > 0 {
			t.Errorf("%d spare turns were not returned", len(spare))
		}
	})
}

func TestWaitingSignInsShareOneBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const connections, size = 20, 64 << 10
		var total atomic.Int64
		finish := make(chan struct{})
		for range connections {
			q := newSignInQueue(nil, &total)
			go func() {
				defer q.discard()
				for range 2 * maxQueuedSignIns / size {
					q.add(size-queuedOverhead, func(done func()) { go func() { <-finish; done() }() })
				}
			}()
			if synctest.Wait(); q.running != ownSignIns {
				t.Errorf("%d sign-ins run, want %d whatever other connections do", q.running, ownSignIns)
			}
		}
		if got := total.Load(); got > sharedQueuedSignIns+connections*size {
			t.Errorf("%d bytes wait", got)
		}
		close(finish)
		if synctest.Wait(); total.Load() != 0 {
			t.Errorf("%d bytes were not returned", total.Load())
		}
	})
}

func TestADeviceKeepsWorkingWhenAFurtherLinkIsRefused(t *testing.T) {
	f := openFramesTo(t, Options{AdmitLink: func() error { return device.ErrBusy }}, "shared", "hub")
	f.attach(2, "/devices/d1/messages/events")
	connected := next(t, f.hub.links)
	f.send(&codec.Attach{Name: "twin", Handle: 3, Target: &codec.Target{Address: "/devices/d1/twin"}})
	if d := await[*codec.Detach](f); d.Handle != 3 || d.Error.Condition != peer.Throttled {
		t.Errorf("link %d was closed with %v", d.Handle, d.Error)
	}
	f.transfer(codec.Transfer{Handle: 2}, 1, plain([]byte("x")))
	next(t, connected.published).done(nil)
}

func TestRefusedLinksDoNotKeepTheirAttachFrames(t *testing.T) {
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	const links, nameBytes = 1000, 3000
	f := openFramesTo(t, Options{AdmitLink: func() error { return device.ErrBusy }}, "good", "hub/devices/d1")
	f.attach(2, "/devices/d1/messages/events")
	for i, address := range []string{"/devices/d1/twin", "/devices/not-signed-in/twin"} {
		before := heap()
		for j := range links {
			f.send(&codec.Attach{Name: strings.Repeat("n", nameBytes), Handle: uint32(10 + i*links + j), Target: &codec.Target{Address: address}})
			await[*codec.Detach](f)
		}
		if each := (heap() - before) / links; each > nameBytes/2 {
			t.Errorf("each refused link to %s keeps %d bytes", address, each)
		}
	}
}
