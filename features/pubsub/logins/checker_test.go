package logins

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// checkerRig has a login with the password "right". Its clock stands still, even while a client waits.
type checkerRig struct {
	*checker
	t      *testing.T
	now    time.Time
	hashes atomic.Int32
}

func newCheckerRig(t *testing.T) *checkerRig {
	r := &checkerRig{t: t}
	r.checker = newChecker(func() time.Time { return r.now })
	r.sleep = func(context.Context, time.Duration) {}
	return r
}

func (r *checkerRig) want(want error, from, clientID, password string) {
	r.t.Helper()
	a := bus.Attempt{Name: "fleet", Password: password, ClientID: clientID, From: netip.MustParseAddr(from)}

	err := r.check(r.t.Context(), "credential", a, func(password string) bool {
		r.hashes.Add(1)
		return password == "right"
	})
	if !errors.Is(err, want) {
		r.t.Errorf("%s with %q from %s: got %v, want %v", clientID, password, from, err, want)
	}
}

func (r *checkerRig) useUpGuesses(from string) {
	r.t.Helper()
	for i := range guessBurst {
		r.want(ingest.ErrUnauthorized, from, "guesser", fmt.Sprint("guess", i))
	}
}

func TestAFleetNeedsOneSlowHash(t *testing.T) {
	r := newCheckerRig(t)

	var wg sync.WaitGroup
	for i := range 1000 {
		wg.Go(func() { r.want(nil, "10.0.0.1", fmt.Sprint(i), "right") })
	}
	wg.Wait()
	r.want(ingest.ErrUnauthorized, "10.0.0.1", "other", "wrong")

	if n := r.hashes.Load(); n != 1 {
		t.Errorf("%d hashes were computed", n)
	}
}

func TestAddressesTakeTurnsWithSlowHashes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, start := newCheckerRig(t), make(chan struct{})
		var hashed []string
		try := func(from, password string) {
			_ = r.check(t.Context(), "credential", bus.Attempt{Password: password, From: netip.MustParseAddr(from)}, func(string) bool {
				<-start
				hashed = append(hashed, password)
				return false
			})
		}

		var wg sync.WaitGroup
		for i := range guessBurst {
			wg.Go(func() { try("10.0.0.1", fmt.Sprint(i)) })
		}
		synctest.Wait()
		wg.Go(func() { try("10.0.0.2", "other") })
		synctest.Wait()
		close(start)
		wg.Wait()

		if slices.Index(hashed, "other") != 1 || len(hashed) != guessBurst+1 {
			t.Errorf("the order of the hashes is %v", hashed)
		}
	})
}

func TestAGuesserLearnsNothingBeyondItsGuesses(t *testing.T) {
	r := newCheckerRig(t)
	r.useUpGuesses("2001:db8::1")

	r.want(device.ErrBusy, "2001:db8::2", "guesser", "another")
	r.want(device.ErrBusy, "2001:db8::2", "guesser", "right")
	if n := r.hashes.Load(); n != guessBurst {
		t.Errorf("%d hashes were computed", n)
	}

	r.want(nil, "10.0.0.1", "elsewhere", "right")
	r.want(device.ErrBusy, "2001:db8::2", "guesser", "right")

	r.sleep = func(_ context.Context, d time.Duration) { r.now = r.now.Add(d) }
	r.want(nil, "2001:db8::2", "patient", "right")
}

func TestClientsBehindOneAddressDoNotLockEachOtherOut(t *testing.T) {
	r := newCheckerRig(t)
	for range 10 * guessBurst {
		r.want(ingest.ErrUnauthorized, "10.0.0.1", "misconfigured", "old")
	}
	r.want(nil, "10.0.0.1", "plug", "right")

	r.now = r.now.Add(guessInterval)
	r.useUpGuesses("10.0.0.1")
	r.want(nil, "10.0.0.1", "plug", "right")

	// A guesser that knows a client ID is limited all the same.
	for i := range guessBurst {
		r.want(ingest.ErrUnauthorized, "10.0.0.1", "plug", fmt.Sprint("further", i))
	}
	r.want(device.ErrBusy, "10.0.0.1", "plug", "right")
}
