package share

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
	"testing/synctest"
)

// grab takes n places again and again until the pool refuses, and returns the leases.
func grab(p *Pool, h Holder, n int64) (leases []*Lease) {
	for {
		l, err := p.Take(h, n)
		if err != nil {
			return leases
		}
		leases = append(leases, l)
	}
}

func TestGreedyHoldersLeaveRoomForOthersAndForAdmins(t *testing.T) {
	p := New(Options{Size: 64, Reserved: 4})
	for _, step := range []struct {
		holder Holder
		want   int
	}{{User("a"), 56}, {Device("a"), 7}, {Address("192.0.2.1"), 1}, {User("b"), 0}, {Admin("a"), 3}, {Admin("b"), 1}, {Admin("c"), 0}} {
		if got := len(grab(p, step.holder, 1)); got != step.want {
			t.Errorf("%s got %d places, want %d", step.holder, got, step.want)
		}
	}
}

func TestAGreedyAdminUsesTheReservedPlacesFirst(t *testing.T) {
	p := New(Options{Size: 32, Reserved: 8})
	if admin, user := len(grab(p, Admin("a"), 1)), len(grab(p, User("u"), 1)); admin != 35 || user != 4 {
		t.Errorf("the admin got %d places and the user %d, want 35 and 4", admin, user)
	}
}

func TestTheLargestRequestOfAnotherHolderAlwaysFits(t *testing.T) {
	p := New(Options{Size: 100, Largest: 40})
	if got := len(grab(p, Device("greedy"), 1)); got != 60 {
		t.Errorf("the greedy device got %d places, want 60", got)
	}
	l, _ := p.Take(Device("modest"), 0)
	for i := range 40 {
		if err := l.Grow(1); err != nil {
			t.Fatalf("place %d: %v", i+1, err)
		}
	}
	l.Shrink(15)
	if got := p.Held(Device("modest")); got != 25 {
		t.Errorf("the lease has %d places, want 25", got)
	}
	l.Release()
	l.Release()
	if u := p.Usage(0); u.Used != 60 || u.Holders != 1 {
		t.Errorf("after the release: %+v, want 60 places of one holder", u)
	}
}

func TestGreedyHoldersConvergeOnEqualShares(t *testing.T) {
	p := New(Options{Size: 220})
	random := rand.New(rand.NewPCG(1, 2))
	holders := []Holder{User("a"), User("b"), User("c")}
	var leases []*Lease
	for range 2000 {
		for _, i := range random.Perm(len(holders)) {
			leases = append(leases, grab(p, holders[i], 1)...)
		}
		leases[0].Release()
		leases = leases[1:]
	}
	for _, h := range holders {
		if got := p.Held(h); got < 63 || got > 77 {
			t.Errorf("%s has %d places, want about 70", h, got)
		}
	}
}

func TestWaitersWithTheFewestPlacesAreServedFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(Options{Size: 3, Largest: 2, Waiting: 1})
		first, _ := p.Take(User("a"), 1)
		second, _ := p.Take(User("b"), 2)
		ctx, cancel := context.WithCancel(t.Context())
		results := make(chan string, 3)
		for _, name := range []string{"a", "c", "d"} {
			go func() {
				_, err := p.Wait(ctx, User(name), 1)
				results <- fmt.Sprint(name, " ", err == nil, " ", errors.Is(err, context.Canceled))
			}()
			synctest.Wait()
		}
		var refusal *Refusal
		if _, err := p.Wait(ctx, User("a"), 1); !errors.As(err, &refusal) {
			t.Errorf("a second waiter of one holder: %v, want a refusal", err)
		}
		if _, err := p.Wait(ctx, User("e"), 4); !errors.As(err, &refusal) {
			t.Errorf("a request larger than the pool: %v, want a refusal", err)
		}
		for _, step := range []struct {
			do   func()
			want string
		}{{func() { second.Shrink(1) }, "c true false"}, {first.Release, "a true false"}, {cancel, "d false true"}} {
			step.do()
			if got := <-results; got != step.want {
				t.Errorf("got %q, want %q", got, step.want)
			}
		}
		if u := p.Usage(0); u.Used != 3 || u.Waiting != 0 || u.Refused != 3 || len(p.waiting) != 0 {
			t.Errorf("at the end: %+v, with waiters %v", u, p.waiting)
		}
	})
}

func TestARefusalNamesTheLimitButNoOtherHolder(t *testing.T) {
	p := New(Options{Name: "bodies", What: "request bodies", Bytes: true, Size: 32 << 20})
	grab(p, Device("pump"), 1<<20)
	for h, want := range map[Holder]string{
		Device("pump"): "device pump already uses 28 MiB, which is its share of the node's limit of 32 MiB for request bodies (bodies); end some of its requests, or try again later",
		Device("fan"):  "the node's limit of 32 MiB for request bodies (bodies) leaves no room for this request; try again later",
	} {
		if _, err := p.Take(h, 5<<20); err == nil || err.Error() != want {
			t.Errorf("got %v\nwant %s", err, want)
		}
	}
}

func TestAddressesOfOneCustomerAreOneHolder(t *testing.T) {
	for address, want := range map[string]string{
		"192.0.2.1:80": "192.0.2.1", "[::ffff:192.0.2.1]:80": "192.0.2.1", "192.0.2.1": "192.0.2.1",
		"[2001:db8::1:2%eth0]:80": "2001:db8::/64", "2001:db8::7": "2001:db8::/64", "@": "@",
	} {
		if got := Address(address).Name; got != want {
			t.Errorf("%s: %s, want %s", address, got, want)
		}
	}
}

func TestTheRegistryReportsTheTopHolders(t *testing.T) {
	var r Registry
	p := r.New(Options{Name: "readers", What: "readers", Size: 100, Reserved: 2})
	r.New(Options{Name: "exports", Size: 1})
	for name, n := range map[string]int64{"a": 1, "b": 5, "c": 3, "d": 2} {
		if _, err := p.Take(User(name), n); err != nil {
			t.Fatal(err)
		}
	}
	want := []Usage{
		{Name: "exports", Size: 1},
		{Name: "readers", What: "readers", Size: 100, Reserved: 2, Used: 11, Holders: 4, Top: []Holding{{User("b"), 5}, {User("c"), 3}}},
	}
	if got := r.Usage(2); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}
