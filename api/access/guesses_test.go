package access

import (
	"net/netip"
	"testing"
	"time"
)

func TestGuessesAreCountedByAddress(t *testing.T) {
	g := limiter[netip.Prefix]{most: maxGuesses}
	address := func(s string) netip.Prefix { return guesser(netip.MustParseAddr(s)) }
	for range maxGuesses {
		if wait := g.take(address("2001:db8::1"), 0); wait != 0 {
			t.Fatalf("too early: wait %v", wait)
		}
	}
	for a, want := range map[string]time.Duration{
		"2001:db8::1": time.Minute, "2001:db8::2:3": time.Minute, "2001:db8:0:1::1": 0, "10.0.0.1": 0, "::ffff:10.0.0.2": 0,
	} {
		if wait := g.take(address(a), 0); wait != want {
			t.Errorf("%s waits %v, want %v", a, wait, want)
		}
	}
	if address("::ffff:10.0.0.2") != address("10.0.0.2") || guesser(netip.Addr{}).IsValid() {
		t.Error("an address has two counts")
	}
	if wait := g.take(address("2001:db8::1"), limitPeriod); wait != 0 {
		t.Errorf("a minute later: wait %v", wait)
	}
}

func TestGuessesFromManyAddressesShareOneCount(t *testing.T) {
	g := limiter[netip.Prefix]{most: maxGuesses}
	refused := 0
	for i := range 2 * maxCounted {
		if g.take(guesser(netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)})), 0) > 0 {
			refused++
		}
	}
	if want := maxCounted - maxGuesses; refused != want || len(g.counts) > maxCounted+1 {
		t.Errorf("%d were refused, want %d; %d are counted", refused, want, len(g.counts))
	}
}
