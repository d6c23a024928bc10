package forward

import (
	"context"
	"math"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Reasons for which messages are dropped.
const (
	ReasonExpired   = "expired"              // the message has outlived its TTL
	ReasonStoreFull = "store_full"           // the store has reached its limit
	ReasonNoRoute   = devices.DroppedNoRoute // no route matched
	ReasonRefused   = devices.DroppedRefused // the sender was disabled or deleted before the message was routed, or the hub refused the message
	// ReasonDamaged counts the messages of an unanswered batch whose only copy is unreadable.
	ReasonDamaged = "damaged"
)

const (
	// maxRecount is how many bytes of records a restart may have to count again.
	maxRecount = 8 << 20
	// maxScan is how many expired messages are dropped before urgent messages get a turn.
	maxScan = 20_000
	// maxSlack bounds the room that one drop makes in a full store, so that not every message
	// causes a write.
	maxSlack = 4 << 20
)

// count adds new records to the backlog.
func (f *Forwarder) count(ctx context.Context) error {
	for i := range f.queues {
		q := &f.queues[i]
		for {
			b, err := q.tail.Read(ctx, 1024, 256<<10)
			if err != nil {
				return err
			}
			if b.Next > q.End {
				f.countRecords(i, b.Records)
				q.End, f.unsaved = b.Next, true
				if n := len(b.Records); n > 0 {
					q.Last = eventlog.MarkOf(b.Records[n-1])
				}
			}
			if q.Messages == 0 {
				q.Next = q.End
			}
			if b.Next == b.First && q.tail.Moved() != nil {
				break
			}
		}
	}
	f.mustSave = f.mustSave || f.counted > maxRecount
	return nil
}

func (f *Forwarder) countRecords(queue int, records []*eventlog.Record) {
	f.o.Clock.Observe()
	q := &f.queues[queue]
	if q.Messages == 0 {
		q.expires = time.Time{}
	}
	for _, r := range records {
		size := Size(r)
		f.counted += size
		if queue < Priorities {
			q.Messages, q.Bytes = q.Messages+1, q.Bytes+size
			continue
		}
		// These counts need no save, because the records stay until the next save.
		if string(eventlog.HeaderValue(r, devices.HeaderDropped)) == ReasonRefused {
			f.state.Dropped[ReasonRefused]++
		} else {
			f.state.Dropped[ReasonNoRoute]++
		}
		f.planTidy()
	}
	if len(records) > 0 && queue < Priorities {
		f.o.Clock.expiresIn(lifetime(records[len(records)-1])) // lets the clock save its reading
		f.planSweep()
	}
}

// take removes waiting records from the front of a position for as long as want returns true.
func (q *queue) take(ctx context.Context, at *position, want func(*eventlog.Record) bool) error {
	for at.Messages > 0 {
		q.cursor.MoveTo(at.Next)
		r, err := q.cursor.Peek(ctx, at.End)
		if err != nil {
			return err
		}
		if r == nil {
			break
		}
		if !want(r) {
			return nil
		}
		at.Next, at.Messages, at.Bytes = r.Offset+1, at.Messages-1, at.Bytes-Size(r)
	}
	at.Next, at.Messages, at.Bytes = at.End, 0, 0
	q.cursor.MoveTo(at.Next)
	return nil
}

// drop counts messages that have left a queue. The counts are saved before anyone sees them,
// because a restart might otherwise deliver a message that was reported as dropped.
func (f *Forwarder) drop(reason string, messages, bytes int64) {
	if messages == 0 {
		return
	}
	f.state.Dropped[reason] += messages
	f.garbage += bytes
	f.unsaved, f.mustSave = true, true
	f.planTidy()
}

func (f *Forwarder) backlogBytes() (bytes int64) {
	for i := range Priorities {
		bytes += f.queues[i].Bytes
	}
	return bytes
}

// storeBytes returns the limit that applies now. A deployment can only lower the gateway's limit.
func (f *Forwarder) storeBytes() int64 {
	if f.o.DeployedBytes != nil {
		if n := f.o.DeployedBytes(); n > 0 {
			return min(n, f.o.StoreBytes)
		}
	}
	return f.o.StoreBytes
}

// makeRoom drops the oldest messages of the lowest priority until the backlog is within the limit.
func (f *Forwarder) makeRoom(ctx context.Context) error {
	limit := f.storeBytes()
	for i := Priorities - 1; i >= 0; i-- {
		excess := f.backlogBytes() - limit
		if excess <= 0 {
			break
		}
		q := &f.queues[i]
		if q.Messages == 0 {
			continue
		}
		f.warnFull(limit)
		// The slack comes only from a priority that has to give up messages anyway.
		room := excess + min(limit/64, maxSlack)
		q.expires = time.Time{}
		f.planSweep()
		err := q.take(ctx, q.position, func(r *eventlog.Record) bool {
			size := Size(r)
			if excess <= 0 && size > room {
				return false
			}
			excess, room = excess-size, room-size
			if f.o.Clock.expiresIn(lifetime(r)) <= 0 {
				f.drop(ReasonExpired, 1, size)
			} else {
				f.drop(ReasonStoreFull, 1, size)
			}
			return true
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (f *Forwarder) warnFull(limit int64) {
	if time.Since(f.warnedFull) >= time.Hour {
		f.warnedFull = time.Now()
		f.o.Logger.Warn("the gateway's message store is full, so the oldest messages of the lowest priority are dropped; check the link to the hub, or raise edge.store_bytes and the deployment's storeLimits", "limit_bytes", limit)
	}
}

// planSweep makes sure that sweep runs soon, because the first message of a queue has changed.
func (f *Forwarder) planSweep() {
	if at := time.Now().Add(f.o.SweepAfter); f.sweepAt.IsZero() || at.Before(f.sweepAt) {
		f.sweepAt = at
	}
}

// sweep drops the expired messages at the front of each queue, and plans the next sweep. An expired
// message behind one with a longer TTL is dropped when its turn comes.
func (f *Forwarder) sweep(ctx context.Context) error {
	const never = 365 * 24 * time.Hour
	now := time.Now()
	var next time.Time
	for i := range Priorities {
		q := &f.queues[i]
		if q.Messages > 0 && !q.expires.After(now) {
			left, scanned := time.Duration(math.MaxInt64), 0
			err := q.take(ctx, q.position, func(r *eventlog.Record) bool {
				if left = f.o.Clock.expiresIn(lifetime(r)); left > 0 || scanned == maxScan {
					return false
				}
				scanned++
				f.drop(ReasonExpired, 1, Size(r))
				return true
			})
			if err != nil {
				return err
			}
			if left > 0 {
				left = min(max(left, f.o.SweepAfter), never)
			}
			q.expires = now.Add(left)
		}
		q.cursor.Close() // frees the records that were read ahead
		if q.Messages > 0 && (next.IsZero() || q.expires.Before(next)) {
			next = q.expires
		}
	}
	f.sweepAt = next
	return nil
}
