package nodetime

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

// Options of a clock. All may be left out.
type Options struct {
	// Now is the wall clock with its monotonic reading; nil: time.Now.
	Now func() time.Time
	// Logger hears when the wall clock was set; nil discards.
	Logger *slog.Logger
}

// Clock is safe for concurrent use.
//
// # Stamps
//
// Windows by arrival close by the stamps of records, and the greatest stamp is
// never forgotten. So stamps go on at the pace of the monotonic clock:
//
//  1. They begin at the wall clock, or after the newest stamp that the log holds.
//  2. When the wall clock is set ahead, they take no notice for a minute (believed).
//     If it still says so then, they jump to it: for windows that is a silence. A
//     step that is taken back sooner leaves no trace.
//  3. When the wall clock is behind them, for whatever reason, they go a tenth
//     slower until it has caught up: ten hours for an hour.
//
// Invariants: a stamp is never less than one given before; in any second of real
// time stamps advance by at least nine tenths of one.
//
// Another log stamps its records itself. Then stamps are an estimate of its clock
// (Follow): they take its time and go on with the wall clock less its steps.
//
// Why not the wall clock itself: after a step back by an hour all records of that
// hour would count as of one moment. Why not the monotonic clock alone: it does not
// run while a machine is suspended, and a node that started before the machine knew
// the time would be wrong until it is started again. Why not a jump ahead at once:
// it can't be taken back, and a wrong one makes the event times of all devices late.
type Clock struct {
	now   func() time.Time
	log   *slog.Logger
	start time.Time

	mu   sync.Mutex // guards the making of pieces
	line atomic.Pointer[piece]
}

const (
	// lookEvery is how old a comparison of stamps with the wall clock may be.
	lookEvery = 100 * time.Millisecond
	// believed is how long the wall clock has to be ahead before stamps follow.
	believed = time.Minute
	// noStep is a difference that is no step: stamps follow the wall clock over it.
	noStep = time.Second
	// slowing is the part of each second by which stamps stay behind while they
	// are ahead of the wall clock.
	slowing = 10
)

// piece is a straight piece of the line of stamps.
type piece struct {
	from  time.Duration // since the start of the clock
	stamp time.Time     // there
	ahead time.Duration // of the wall clock; while there is some left, stamps go slower

	offset time.Duration // of the wall clock from the monotonic one, to see that it was set
	lead   time.Duration // by which the wall clock is ahead without being followed
	since  time.Duration // when it got that lead

	follows bool          // another clock
	skew    time.Duration // of that clock from the wall clock
}

// New returns a clock that starts at the wall clock.
func New(o Options) *Clock {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	c := &Clock{now: o.Now, log: o.Logger, start: o.Now()}
	c.line.Store(&piece{stamp: c.start.Round(0)})
	return c
}

// Now returns the wall clock, with its monotonic reading.
func (c *Clock) Now() time.Time { return c.now() }

// Elapsed returns the time since the clock was made, however the wall clock was set.
func (c *Clock) Elapsed() time.Duration { return c.now().Sub(c.start) }

// Stamp returns the time that a record gets which arrives at this moment.
func (c *Clock) Stamp() time.Time { return c.StampAt(c.now()) }

// StampAt is Stamp for a moment that Now has just returned.
func (c *Clock) StampAt(now time.Time) time.Time {
	elapsed := now.Sub(c.start)
	p := c.line.Load()
	if elapsed-p.from >= lookEvery {
		p = c.look(now, elapsed)
	}
	return p.at(elapsed)
}

// Ahead returns by how much stamps are ahead of the wall clock; negative: behind.
// Stamps count milliseconds: less is the drift between two clocks that agree.
func (c *Clock) Ahead() time.Duration {
	now := c.now()
	return c.StampAt(now).Sub(now.Round(0)).Truncate(time.Millisecond)
}

// After has stamps go on after those that were given earlier, until last.
func (c *Clock) After(last time.Time) {
	now := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	elapsed := now.Sub(c.start)
	p := *c.line.Load()
	if stamp := p.at(elapsed); last.After(stamp) {
		p.from, p.stamp, p.ahead = elapsed, last.Round(0), max(0, last.Sub(now.Round(0)))
		c.line.Store(&p)
		if p.ahead > noStep {
			c.log.Warn("the system clock is behind the newest record in the log; new records get timestamps after that record until the clock catches up",
				"clock", now.UTC(), "newest", last.UTC())
		}
	}
}

// Follow has stamps show the time of another clock, which read stamp at the moment now.
// A step of the wall clock does not move them from then on.
func (c *Clock) Follow(stamp, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	elapsed, wall := now.Sub(c.start), now.Round(0)
	c.line.Store(&piece{
		from: elapsed, stamp: stamp.Round(0), offset: wall.Sub(c.start.Round(0)) - elapsed,
		follows: true, skew: stamp.Sub(wall),
	})
}

// Follows reports whether stamps show another clock's time.
func (c *Clock) Follows() bool { return c.line.Load().follows }

func (p *piece) at(elapsed time.Duration) time.Time {
	d := max(0, elapsed-p.from)
	return p.stamp.Add(d - min(d/slowing, p.ahead))
}

// look compares stamps with the wall clock and begins another piece.
func (c *Clock) look(now time.Time, elapsed time.Duration) *piece {
	c.mu.Lock()
	defer c.mu.Unlock()
	old := c.line.Load()
	if elapsed-old.from < lookEvery {
		return old
	}
	wall := now.Round(0)
	p := &piece{from: elapsed, stamp: old.at(elapsed), offset: wall.Sub(c.start.Round(0)) - elapsed, follows: old.follows, skew: old.skew}
	by := p.offset - old.offset
	if by.Abs() >= noStep {
		c.log.Warn("the system clock jumped; rate limits, timeouts and record ages are not affected", "by", by.Round(time.Millisecond), "to", wall.UTC())
	}
	if p.follows {
		if by.Abs() >= noStep {
			p.skew -= by
		}
		wall = wall.Add(p.skew)
	}
	switch lead := wall.Sub(p.stamp); {
	case lead < 0:
		p.ahead = -lead
	case lead <= noStep:
		p.stamp = wall
	case (lead - old.lead).Abs() > noStep:
		p.lead, p.since = lead, elapsed
	case elapsed-old.since < believed:
		p.lead, p.since = lead, old.since
	default:
		p.stamp = wall
		c.log.Warn("record timestamps now follow the system clock, which was set ahead", "by", lead.Round(time.Millisecond))
	}
	c.line.Store(p)
	return p
}
