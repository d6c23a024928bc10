package connlimit

import (
	"time"

	"github.com/gemello/gemello/internal/share"
)

// candidate is a connection that a newcomer may replace. The zero value is no connection.
type candidate struct {
	conn   *Conn
	since  int64         // when the current wait for the peer began
	places int           // of the connection's address
	rank   time.Duration // among equal addresses, the highest rank is replaced
}

// consider keeps the candidate that should be replaced first.
func (c *candidate) consider(other candidate) {
	if other.places > c.places || other.places == c.places && other.rank > c.rank {
		*c = other
	}
}

// choose applies the rules of [Limiter], and returns the connection to replace. It also reports whether
// the places are hogged by silent clients or by another address. The newcomer should then wait for
// such a place, because strangers who reconnect fastest would win every place that becomes free.
func (l *Limiter) choose(newcomer share.Holder) (worst candidate, hogged bool) {
	now, size := l.now(), cap(l.places)
	var slowest [stages]candidate
	var awaited, slow [stages]int
	l.mu.Lock()
	defer l.mu.Unlock()
	own := l.addresses[newcomer]
	for _, c := range l.taken {
		hogged = hogged || c.from.places > size/8 && (own == nil || own.places < c.from.places/8)
		since, stage := c.awaited(), c.stage.Load()
		if since == 0 {
			continue
		}
		awaited[stage]++
		silent := now - time.Duration(since)
		total := silent + time.Duration(c.waited.Load())
		next := candidate{c, since, c.from.places, total}
		if stage == stageAnswered {
			next.rank = -total
		}
		if !c.trusted.Load() && c.from.places > size-size/8 && c.from != own {
			worst.consider(next)
		}
		if silent >= Patience || total >= totalPatience {
			slow[stage]++
			slowest[stage].consider(next)
		}
	}
	worst.consider(slowest[stageOrdinary])
	crowded := slow[stageOpening]+slow[stageAnswered] > size-max(size/8, 1)
	if crowded || slow[stageOpening] > size/4 {
		worst.consider(slowest[stageOpening])
	}
	if crowded {
		worst.consider(slowest[stageAnswered])
	}
	return worst, hogged || awaited[stageOpening] > size/2
}

// replace closes a candidate, unless its peer has answered in the meantime.
func (l *Limiter) replace(c candidate) {
	if c.conn.cut(c.since) {
		l.mu.Lock()
		l.cuts++
		l.mu.Unlock()
		l.replaced()
	}
}
