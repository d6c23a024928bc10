package syncwait

import (
	"sync/atomic"
	"time"
)

const (
	// senderSlots is the size of the table of senders. Senders that share a slot count as one
	// sender, which at worst costs an extra sync or an extra wait.
	senderSlots = 4096

	// A load is steady if, during the last censusWaits waits, at least minSenders senders sent
	// at least one message per wait.
	censusWaits = 10
	minSenders  = 4

	// echoTime is how soon after an acknowledgement a message counts as a reaction to it. The time
	// includes the few milliseconds for which a server may collect arrivals before it reads them.
	echoTime = 6 * time.Millisecond
	// A sender with minEchoes echoes in a row is waiting for its acknowledgements. The count
	// goes up to maxEchoes, so that a single late message does not make a fast sender wait.
	minEchoes = 2
	maxEchoes = 16

	// A sync with this many messages or bytes is cheap enough without further waiting.
	enoughMessages = 512
	enoughBytes    = 256 << 10
	// These limits are per usualWait, up to maxEnoughWaits. Otherwise a longer wait would end early on a
	// busy node, and could not fill the batches of many partitions.
	usualWait      = 20 * time.Millisecond
	maxEnoughWaits = 10

	// maxPauseWaits is the longest pause after useless waits, counted in waits.
	maxPauseWaits = 128

	// gatherTime is how long a commit waits for other commits if the load is not steady.
	gatherTime = 2 * time.Millisecond
)

// policy holds the rules for waiting. Times are durations since any fixed moment of a monotonic
// clock, so setting the wall clock has no effect.
//
// Under a steady load, writes are released once per wait. A message that arrives in between is
// held until the next release. The wait is counted from the previous release, not from the
// message. A disk whose sync takes as long as the wait is therefore not slowed down.
//
// A fixed wait for every message would be simpler, but a client that sends its next message only
// after an acknowledgement would then get 50 messages through per second instead of thousands.
// So a message is not held in these cases:
//
//  1. The load is not steady: there were few messages recently, or few senders.
//  2. The sender is waiting for its acknowledgements. Its messages are echoes: they follow its
//     own acknowledgements immediately. A device that sends by its own clock can produce an echo
//     by chance, but not once its messages are no longer held.
//  3. Enough is held already, as under a load at full speed without acknowledgements.
//  4. The last waits were useless. This rule catches a client that waits for acknowledgements but
//     sends for many devices in turn, such as a bridge. Waiting then pauses, for twice as long
//     after each further useless wait.
//
// A hostile device can at most prevent waiting, which costs no more than having no wait at all.
//
// A policy is not safe for concurrent use, except for the method acknowledged.
type policy struct {
	wait    time.Duration
	senders [senderSlots]sender
	acked   atomic.Int64 // time of the last acknowledgement to any sender

	census census
	steady bool // the result of the previous census

	released time.Duration // time of the last release
	due      time.Duration // time of the next release; 0 if nothing is held
	passed   time.Duration // arrival of the last message that was not held
	gap      time.Duration // moving average of the time between messages that were not held
	held     heldMessages

	useless     int // number of useless waits in a row
	pausedUntil time.Duration
}

// sender is the recent behavior of the senders that share a slot.
type sender struct {
	acked    atomic.Int64  // time of the last acknowledgement
	answered time.Duration // the acknowledgement that the last echo followed
	census   uint32        // number of the last census that counted the sender
	echoes   uint8
}

// census counts messages and senders for a period of censusWaits waits.
type census struct {
	number            uint32
	end               time.Duration
	messages, senders int
}

// heldMessages describes the messages since the last release.
type heldMessages struct {
	count, bytes int
	last         time.Duration // arrival of the newest message
	lastWasEcho  bool          // the newest message followed an acknowledgement to any sender
}

// message reports whether a message is held until p.due.
func (p *policy) message(slot uint32, bytes int, now time.Duration) bool {
	held := p.holds(&p.senders[slot], bytes, now)
	if !held {
		p.gap += (min(now-p.passed, time.Second) - p.gap) / 8
		p.passed = now
	}
	return held
}

func (p *policy) holds(s *sender, bytes int, now time.Duration) bool {
	p.count(s, now)
	if s.waitsForAcks(now) || !p.steady || now < p.pausedUntil {
		return false
	}
	if p.due == 0 || p.due > p.released+p.wait { // a commit may wait longer than a message
		if now >= p.released+p.wait {
			p.released = now
			return false
		}
		p.due = p.released + p.wait
	}
	h := &p.held
	h.count, h.bytes = h.count+1, h.bytes+bytes
	h.last, h.lastWasEcho = now, now-time.Duration(p.acked.Load()) < echoTime
	waits := int(min(max(1, p.wait/usualWait), maxEnoughWaits))
	return h.count < waits*enoughMessages && h.bytes < waits*enoughBytes
}

// commit holds a commit that nobody waits for until p.due.
//
// Every sync writes at least one disk page. If messages are too rare to be held, but the next message
// is likely to arrive within the commit's patience, the commit waits to share that message's sync.
func (p *policy) commit(patience, now time.Duration) {
	due := now + min(gatherTime, p.wait)
	switch {
	case p.holding(now):
		due = max(due, p.released+p.wait)
	case p.gap <= patience && now-p.passed < 4*p.gap:
		due = max(due, now+patience)
	}
	if p.due == 0 || p.held.count == 0 && due < p.due {
		p.due = due
	}
}

// holding reports whether the load is steady enough for messages to be held.
func (p *policy) holding(now time.Duration) bool {
	return p.steady && now < p.census.end+p.wait && now >= p.pausedUntil
}

// release ends the current wait.
func (p *policy) release(now time.Duration) {
	h := p.held
	// A timer that fires late must not stretch the following waits as well.
	p.released = max(min(p.due, now), now-p.wait/4)
	p.due, p.held = 0, heldMessages{}
	switch {
	case h.count == 0:
		// Only commits were held.
	case h.count == 1 || h.lastWasEcho && now-h.last >= p.wait/2:
		// Nobody came, or everybody who came at once then waited for the release. That happens
		// by chance too, so the first useless wait is free.
		if p.useless = min(p.useless+1, 8); p.useless > 1 {
			p.pausedUntil = now + p.wait*time.Duration(min(1<<p.useless, maxPauseWaits))
		}
	default:
		p.useless = 0
	}
}

// acknowledged notes that a sender's message is on disk.
func (p *policy) acknowledged(slot uint32, now time.Duration) {
	p.senders[slot].acked.Store(int64(now))
	p.acked.Store(int64(now))
}

// count adds a message to the census, and starts the next census when the period is over.
func (p *policy) count(s *sender, now time.Duration) {
	c, period := &p.census, censusWaits*p.wait
	if now >= c.end {
		p.steady = now < c.end+period && c.messages >= censusWaits && c.senders >= minSenders
		*c = census{number: c.number + 1, end: now + period}
	}
	c.messages++
	if s.census != c.number {
		s.census = c.number
		c.senders++
	}
}

// waitsForAcks notes a message, and reports whether the sender is waiting for its acknowledgements.
func (s *sender) waitsForAcks(now time.Duration) bool {
	switch acked := time.Duration(s.acked.Load()); {
	case acked == 0 || now-acked >= echoTime:
		s.echoes /= 4
	case acked != s.answered:
		// A burst of messages after one acknowledgement is one echo.
		s.answered, s.echoes = acked, min(s.echoes+1, maxEchoes)
	}
	return s.echoes >= minEchoes
}
