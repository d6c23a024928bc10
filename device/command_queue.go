package device

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// CommandQueue holds the commands of a device in the order in which they were
// sent. Its methods change no array that an earlier copy of the queue refers to,
// so a copy by assignment is a snapshot.
//
// A delivery to a session ends with the client's answer. Without one:
//
//  1. The lock ends on a live connection: the command is delivered anew, with
//     another packet id, and the delivery counts.
//  2. The connection ends and the session lives on: the command waits, expires
//     as any other, and keeps packet id and session. The next connection of the
//     session gets it again as the same delivery, which is not counted twice.
//     The lock may end before anybody knows of the connection's end, as after a
//     crash; another session id at the next Receive tells that from 1.
//  3. The session ends: the next delivery is a new one, as after an abandon.
type CommandQueue struct {
	items  []Command
	packet uint16 // the last packet id that was given; clients may answer late, so ids go round
}

// Len counts the commands that have not ended.
func (q *CommandQueue) Len() int { return len(q.items) }

// Commands returns the heads, oldest first; the caller must not change them.
func (q *CommandQueue) Commands() []Command { return q.items }

// Waiting counts the commands that can be delivered.
func (q *CommandQueue) Waiting() int {
	n := 0
	for i := range q.items {
		if !q.items[i].Locked() {
			n++
		}
	}
	return n
}

// WaitingFor counts the commands that can be delivered to a receiver.
func (q *CommandQueue) WaitingFor(to Receiver) int {
	n := 0
	for i := range q.items {
		if c := &q.items[i]; !c.Locked() && to.Takes(c) {
			n++
		}
	}
	return n
}

// Next returns when time alone will change the queue, zero if never.
func (q *CommandQueue) Next() time.Time {
	var next time.Time
	for i := range q.items {
		c := &q.items[i]
		at := c.Expires
		if c.Locked() {
			at = c.LockedUntil
		}
		if next.IsZero() || at.Before(next) {
			next = at
		}
	}
	return next
}

// Send adds a command that arrived at now; ErrQueueFull when there is no room.
func (q *CommandQueue) Send(c Command, now time.Time) error {
	if len(q.items) >= MaxCommands {
		return fmt.Errorf("%w: the device already has %d pending messages; wait until the device receives them, or purge the queue", ErrQueueFull, len(q.items))
	}
	c.Enqueued = now
	switch latest := now.Add(MaxCommandTTL); {
	case c.Expires.IsZero():
		c.Expires = now.Add(CommandTTL)
	case c.Expires.After(latest):
		c.Expires = latest
	}
	c.MaxDeliveries, c.FeedbackTTL = cmp.Or(c.MaxDeliveries, MaxDeliveries), cmp.Or(c.FeedbackTTL, FeedbackTTL)
	c.Deliveries, c.Lock, c.Session, c.LockedUntil, c.Packet = 0, "", "", time.Time{}, 0
	q.items = append(q.items[:len(q.items):len(q.items)], c)
	return nil
}

// Advance does what is due at now: locks time out, and what waits longer than
// it may has expired. A command under delivery does not expire: its device may
// be about to complete it.
func (q *CommandQueue) Advance(now time.Time) []EndedCommand {
	if next := q.Next(); next.IsZero() || next.After(now) {
		return nil
	}
	return q.filter(func(c *Command) CommandEnd {
		if c.Locked() && !c.LockedUntil.After(now) {
			c.unlock()
			if c.Deliveries >= c.MaxDeliveries {
				return EndDeliveries
			}
		}
		if !c.Locked() && !c.Expires.After(now) {
			return EndExpired
		}
		return ""
	})
}

// Receive locks the first commands that wait for the receiver, up to max of them and up to size
// bytes, but at least one, and returns them without their contents. token makes
// the lock of the i-th, which is in force for the given time.
func (q *CommandQueue) Receive(session string, to Receiver, now time.Time, lock time.Duration, max, size int, token func(i int) string) []Delivery {
	var out []Delivery
	sum := 0
	q.filter(func(c *Command) CommandEnd {
		if c.Locked() || !to.Takes(c) || len(out) >= max || len(out) > 0 && sum+c.Size > size {
			return ""
		}
		sum += c.Size
		again := session != "" && c.Packet != 0 && c.Session != session
		if !again {
			c.Deliveries = min(c.Deliveries+1, c.MaxDeliveries)
			c.Packet = 0
			if session != "" {
				c.Packet = q.nextPacket()
			}
		}
		c.Lock, c.Session, c.LockedUntil = token(len(out)), session, now.Add(lock)
		out = append(out, Delivery{Command: *c, Again: again})
		return ""
	})
	return out
}

// nextPacket gives the packet id after the last that no command has.
func (q *CommandQueue) nextPacket() uint16 {
	for {
		q.packet++
		if q.packet != 0 && !slices.ContainsFunc(q.items, func(c Command) bool { return c.Packet == q.packet }) {
			return q.packet
		}
	}
}

// Settle ends a delivery; the error is ErrLockLost when the lock is not that of
// a delivery under way of the session.
func (q *CommandQueue) Settle(session, lock string, o Outcome) ([]EndedCommand, error) {
	found := false
	ended := q.filter(func(c *Command) CommandEnd {
		if lock == "" || c.Lock != lock || c.Session != session {
			return ""
		}
		found = true
		switch o {
		case OutcomeComplete:
			return EndSuccess
		case OutcomeReject:
			return EndRejected
		}
		return c.release()
	})
	if !found {
		return nil, fmt.Errorf("%w: no message is locked with the lock token %.64q; receive the message again", ErrLockLost, lock)
	}
	return ended, nil
}

// Release takes back what sessions other than the one that stays were given:
// their connections are lost. With resume their session lives on, and what it was
// given is delivered again as it was; else that has counted. Polls have no
// session and keep their locks.
func (q *CommandQueue) Release(stays string, resume bool) []EndedCommand {
	return q.filter(func(c *Command) CommandEnd {
		switch {
		case c.Session == "" || c.Session == stays:
			return ""
		case resume:
			c.unlock()
			return ""
		}
		return c.release()
	})
}

// Purge ends all commands.
func (q *CommandQueue) Purge() []EndedCommand {
	return q.filter(func(*Command) CommandEnd { return EndPurged })
}

// unlock ends the lock without an answer of the client.
func (c *Command) unlock() { c.Lock, c.LockedUntil = "", time.Time{} }

// release puts a command back into the queue as one whose delivery is over,
// unless it was delivered too often.
func (c *Command) release() CommandEnd {
	c.unlock()
	c.Session, c.Packet = "", 0
	if c.Deliveries >= c.MaxDeliveries {
		return EndDeliveries
	}
	return ""
}

// filter calls f with a copy of each command and keeps those that f gives no end.
func (q *CommandQueue) filter(f func(*Command) CommandEnd) []EndedCommand {
	var ended []EndedCommand
	kept := make([]Command, 0, len(q.items))
	for _, c := range q.items {
		if end := f(&c); end != "" {
			ended = append(ended, EndedCommand{c, end})
		} else {
			kept = append(kept, c)
		}
	}
	q.items = kept
	return ended
}
