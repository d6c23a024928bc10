package connlimit

import (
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
// A device listener ([Limiter.ForDevices]) has further rules, because a microcontroller may be silent
// for seconds while it computes, and a whole fleet may arrive at once:
//
//   - Rules 1 and 2 spare slow handshakes as long as those hold at most seven eighths of the places.
//     Clients that have not even sent a ClientHello are spared only up to a quarter. The other places
//     keep turning over, so strangers who imitate slow devices cannot lock out fast devices.
//   - Among clients whose ClientHello was answered, the newest is replaced. If the oldest were, no
//     device of a large and slow fleet would ever finish.
//   - Once newcomers have had to queue for maxWait, those that find no place are turned away. They
//     would otherwise time out in the listen queue, and the server would then compute handshakes for
//     clients that have left.
//
// A [share.Pool] cannot do this job, because it refuses the newcomers of an address that has used
// its share. Nobody knows yet who a newcomer is, so one stranger would lock out all devices and
// admins behind the same NAT or proxy.
type Limiter struct {
	places     chan struct{} // holds a token for each that is taken
	replaced   func()
	made       time.Time
	turnedAway func() // nil unless this is a device listener

	mu        sync.Mutex // guards the following
	taken     []*Conn
	addresses map[share.Holder]*address // only those that hold places
	cuts      uint64                    // connections that were closed for a newcomer
	// The first and the latest time at which a newcomer found no place, without a pause in between.
	fullSince, fullUntil time.Duration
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
	return &Limiter{places: make(chan struct{}, n), replaced: replaced, made: time.Now(), addresses: map[share.Holder]*address{}}
}

// ForDevices applies the rules for a device listener, unless the gate is nil. It returns the limiter.
func (l *Limiter) ForDevices(g *Gate, listener string) *Limiter {
	if g != nil {
		l.turnedAway = g.turnedAway.WithLabelValues(listener, "connections").Inc
	}
	return l
}

// Enter waits for a place for a connection that was accepted. It returns nil,
// with the connection closed, when stop is closed first.
func (l *Limiter) Enter(nc net.Conn, stop <-chan struct{}) *Conn { return l.enter(nc, stop, false) }

// EnterBeforeTLS is like [Limiter.Enter], but also returns nil if a device listener turns the
// connection away.
func (l *Limiter) EnterBeforeTLS(nc net.Conn, stop <-chan struct{}) *Conn {
	return l.enter(nc, stop, l.turnedAway != nil)
}

func (l *Limiter) enter(nc net.Conn, stop <-chan struct{}, mayTurnAway bool) *Conn {
	from := share.Address(fmt.Sprint(nc.RemoteAddr()))
	select {
	case l.places <- struct{}{}:
		return l.seat(nc, from)
	default:
	}
	look := time.NewTimer(0)
	defer look.Stop()
	for {
		overloaded := l.noteFull()
		select {
		case l.places <- struct{}{}:
			return l.seat(nc, from)
		case <-stop:
			nc.Close()
			return nil
		case <-look.C:
		}
		switch worst, hogged := l.choose(from); {
		case worst.conn != nil:
			l.replace(worst)
			mayTurnAway = false
			look.Reset(Patience / 100) // the goroutine that reads from it gives its place back
		case mayTurnAway && overloaded && !hogged:
			reset(nc)
			l.turnedAway()
			return nil
		default:
			look.Reset(Patience / 4)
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
	c.index, l.taken = len(l.taken), append(l.taken, c)
	if l.turnedAway != nil {
		c.stage.Store(stageOpening)
	}
	return c
}

// noteFull records that a newcomer has no place, and reports whether that has gone on for maxWait.
func (l *Limiter) noteFull() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	if l.fullUntil == 0 || now-l.fullUntil > Patience {
		l.fullSince = now
	}
	l.fullUntil = now
	return now-l.fullSince >= maxWait
}

// Taken is how many places are taken.
func (l *Limiter) Taken() int { return len(l.places) }

func (l *Limiter) leave(c *Conn) {
	l.mu.Lock()
	last := len(l.taken) - 1
	l.taken[c.index] = l.taken[last]
	l.taken[c.index].index = c.index
	l.taken[last] = nil
	l.taken = l.taken[:last]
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
