package connlimit

import (
	"cmp"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/share"
)

// Patience is how long a connection may keep the server waiting before it can be
// closed for a newcomer: longer than the round trip of a slow mobile network.
const Patience = time.Second

// totalPatience is like [Patience], for the sum of all waits for a peer that has not authenticated.
// Without it, a peer could keep its place by sending a byte now and then.
const totalPatience = 4 * Patience

// Limiter hands out places for connections.
//
// When all places are taken, a newcomer replaces a connection that the server is waiting for, if
// one of these is true:
//
//  1. The peer has been silent for [Patience].
//  2. The peer has not authenticated, and has kept the server waiting for totalPatience in all.
//  3. The peer has not authenticated, its address holds more than the seven eighths of the places
//     that a [share.Pool] would grant, and the newcomer has another address.
//
// The limiter chooses the address that holds the most places, and then the connection that has
// kept the server waiting longest. If no connection qualifies, the newcomer waits.
//
// A [share.Pool] cannot do this job, because it refuses the newcomers of an address that has used
// its share. Nobody knows yet who a newcomer is, so one stranger would lock out all devices and
// admins behind the same NAT or proxy.
type Limiter struct {
	places   chan struct{} // holds a token for each that is taken
	replaced func()
	made     time.Time

	mu        sync.Mutex // guards the following
	taken     map[*Conn]struct{}
	addresses map[share.Holder]*address // only those that hold places
	cuts      uint64                    // connections that were closed for a newcomer
}

// address counts the places of one address. Limiter.mu guards the count.
type address struct {
	holder share.Holder
	places int
}

// New returns a Limiter of n places. replaced, when not nil, is called for each
// connection that was closed for a newcomer.
func New(n int, replaced func()) *Limiter {
	if replaced == nil {
		replaced = func() {}
	}
	return &Limiter{places: make(chan struct{}, n), replaced: replaced, made: time.Now(), taken: map[*Conn]struct{}{}, addresses: map[share.Holder]*address{}}
}

// Enter waits for a place for a connection that was accepted. It returns nil,
// with the connection closed, when stop is closed first.
func (l *Limiter) Enter(nc net.Conn, stop <-chan struct{}) *Conn {
	from := share.Address(fmt.Sprint(nc.RemoteAddr()))
	select {
	case l.places <- struct{}{}:
		return l.seat(nc, from)
	default:
	}
	look := time.NewTimer(0)
	defer look.Stop()
	for {
		select {
		case l.places <- struct{}{}:
			return l.seat(nc, from)
		case <-stop:
			nc.Close()
			return nil
		case <-look.C:
			look.Reset(l.replace(from))
		}
	}
}

func (l *Limiter) seat(nc net.Conn, from share.Holder) *Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.addresses[from] == nil {
		l.addresses[from] = &address{holder: from}
	}
	c := &Conn{Conn: nc, limiter: l, from: l.addresses[from]}
	c.from.places++
	l.taken[c] = struct{}{}
	return c
}

// replace closes the connection that a newcomer replaces, if there is one, and
// returns when to look again: its place is given back by the goroutine that reads
// from it.
func (l *Limiter) replace(newcomer share.Holder) time.Duration {
	worst, since := l.choose(newcomer)
	if worst == nil {
		return Patience / 4
	}
	if worst.cut(since) {
		l.mu.Lock()
		l.cuts++
		l.mu.Unlock()
		l.replaced()
	}
	return Patience / 100
}

// choose applies the rules of [Limiter]. It returns the connection to replace and the start of the
// current wait for that connection, or nil.
func (l *Limiter) choose(newcomer share.Holder) (worst *Conn, worstSince int64) {
	now, fair := l.now(), cap(l.places)-cap(l.places)/8
	var longest time.Duration
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.taken {
		since := c.awaited()
		silent := now - time.Duration(since)
		total := silent + time.Duration(c.waited.Load())
		greedy := !c.trusted.Load() && c.from.places > fair && c.from.holder != newcomer
		if since == 0 || silent < Patience && total < totalPatience && !greedy {
			continue
		}
		if worst == nil || cmp.Or(cmp.Compare(c.from.places, worst.from.places), cmp.Compare(total, longest)) > 0 {
			worst, worstSince, longest = c, since, total
		}
	}
	return worst, worstSince
}

// Taken is how many places are taken.
func (l *Limiter) Taken() int { return len(l.places) }

func (l *Limiter) leave(c *Conn) {
	l.mu.Lock()
	delete(l.taken, c)
	if c.from.places--; c.from.places == 0 {
		delete(l.addresses, c.from.holder)
	}
	l.mu.Unlock()
	<-l.places
}

// Report lists the limiter among the pools of a node, and returns the limiter. The connections
// that it has replaced count as refused.
func (l *Limiter) Report(pools *share.Registry, name, what string) *Limiter {
	pools.Add(report{l, name, what})
	return l
}

type report struct {
	*Limiter
	name, what string
}

// Usage implements [share.Reporter].
func (r report) Usage(top int) share.Usage {
	r.mu.Lock()
	defer r.mu.Unlock()
	u := share.Usage{Name: r.name, What: r.what, Size: int64(cap(r.places)), Used: int64(len(r.taken)), Refused: r.cuts, Holders: len(r.addresses)}
	if top > 0 {
		held := make(map[share.Holder]int64, len(r.addresses))
		for holder, a := range r.addresses {
			held[holder] = int64(a.places)
		}
		u.Top = share.Top(held, top)
	}
	return u
}
