package router

import (
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
)

const (
	// lookupTime bounds the search for the owners' rights. An owner whose rights are unknown may read all.
	lookupTime = 5 * time.Second
	// maxDeniedBytes is how much is copied for an owner that may not read it. A client should find its
	// commands after a rule was missing for a while.
	maxDeniedBytes = 64 << 10
)

// demand divides the room for copies among the owners of sessions.
//
// A message's depth is the number of bytes that its owner waits for, up to and including that message. The
// messages with the least depth get the room, so all owners can keep the same amount, and what one owner
// does not need goes to the others. A message for several owners is copied once, and has its least depth.
//
// A share.Pool serves callers as they come, so a few greedy owners with old messages would leave almost
// nothing. A round can do better, because it sees all messages before it decides.
type demand struct {
	now    time.Time
	maxAge time.Duration

	owners   map[bus.Principal]*owner
	waiters  []*waiter
	queues   mqtttopic.Tree[*waitingQueue]
	inflight map[int64][]*waiter // by offset
	needs    map[uint32]int64    // bytes by rank
	limit    uint32              // the lowest rank whose messages do not all have room
	spare    int64               // the room for that rank
	room     int64               // for all ranks; it runs out only if rights change during the round
	waiting  []*waiter           // for the current message
}

type owner struct {
	grant         Grant // nil if it is unknown
	sessions      int64
	bytes, denied int64 // up to the current message
	next          int64 // the offset after the last message in those sums
	mayRead       bool  // that message
}

// waiter is a session that waits for messages.
type waiter struct {
	key               state.Key
	owner             *owner
	waiting, uncopied state.Spans // when the round began
	refused           state.Spans
	bytes, next       int64 // bytes is the sum of the messages before the offset next
}

type waitingQueue struct {
	*waiter
	sub     *state.Subscription
	backlog state.Spans
}

// collect notes what the stored sessions wait for, and returns all those offsets.
func (d *demand) collect(st *state.State) (all state.Spans) {
	d.owners, d.inflight, d.needs = map[bus.Principal]*owner{}, map[int64][]*waiter{}, map[uint32]int64{}
	for s := range st.Sessions() {
		if s.Queued() == 0 {
			continue
		}
		if d.owners[s.Who()] == nil {
			d.owners[s.Who()] = &owner{}
		}
		w := &waiter{key: s.Key, owner: d.owners[s.Who()], waiting: s.Waiting(), uncopied: s.Uncopied}
		w.owner.sessions++
		d.waiters, all = append(d.waiters, w), append(all, w.waiting...)
		backlog := slices.Clone(s.Backlog)
		for _, sub := range s.Subscriptions {
			if sub.QoS > 0 || sub.Earlier.QoS > 0 {
				d.queues.Add(sub.Pattern, &waitingQueue{w, sub, backlog})
			}
		}
		for _, q := range s.Inherited {
			d.queues.Add(q.Subscription.Pattern, &waitingQueue{w, q.Subscription, slices.Clone(q.Backlog)})
		}
		for _, f := range s.Inflight {
			d.inflight[f.Offset] = append(d.inflight[f.Offset], w)
		}
	}
	return all.Union(nil, math.MaxInt)
}

// lookUp finds the rights of the owners. The caller must release them.
func (d *demand) lookUp(ctx context.Context, rights Rights) {
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	for part := range slices.Chunk(slices.Collect(maps.Keys(d.owners)), maxLookups) {
		var wg sync.WaitGroup
		for _, who := range part {
			wg.Go(func() {
				switch grant, err := rights.Lookup(ctx, who, ""); {
				case err != nil:
				case grant.Disabled(): // its rights are unknown until the device is enabled again
					grant.Release()
				default:
					d.owners[who].grant = grant
				}
			})
		}
		wg.Wait()
	}
}

func (d *demand) release() {
	for _, o := range d.owners {
		if o.grant != nil {
			o.grant.Release()
		}
	}
}

func (d *demand) tooOld(m *bus.Message) bool { return d.now.Sub(time.UnixMilli(m.Time)) > d.maxAge }

// rank returns the rounded depth of the next message, or false if nobody needs the message. It lists the
// sessions that would miss the message in d.waiting.
func (d *demand) rank(m *bus.Message) (rank uint32, needed bool) {
	d.waiting = d.waiting[:0]
	size, depth := state.CopySize(m), int64(math.MaxInt64)
	if d.tooOld(m) {
		size = 0
	}
	count := func(w *waiter) {
		o := w.owner
		if o.next <= m.Offset {
			o.next, o.mayRead = m.Offset+1, o.grant == nil || o.grant.MayRead(m) || o.grant.Undecided()
			if o.mayRead {
				o.bytes += size
			} else {
				o.denied += size
			}
		}
		switch {
		case o.mayRead && w.next <= m.Offset:
			w.bytes, w.next, d.waiting = w.bytes+size, m.Offset+1, append(d.waiting, w)
			// A session keeps its part of its owner's share, even if the owner has abandoned a busy session.
			depth = min(depth, o.bytes, w.bytes*o.sessions)
		case !o.mayRead && o.denied <= maxDeniedBytes:
			depth = min(depth, maxCopyBytes+o.denied) // behind all messages that may be read
		}
	}
	for _, w := range d.inflight[m.Offset] {
		count(w)
	}
	if _, alive := m.Remaining(d.now); alive && m.QoS > 0 {
		for q := range d.queues.Match(m.Topic) {
			if q.backlog.Has(m.Offset) && q.sub.Takes(m, &q.key) {
				count(q.waiter)
			}
		}
	}
	// The exponent and four bits of the fraction round a depth by 6% at most.
	return math.Float32bits(float32(depth)) >> 19, depth < math.MaxInt64
}

// measure takes the messages in their order, and reports whether a session needs m.
func (d *demand) measure(m *bus.Message) bool {
	rank, needed := d.rank(m)
	if needed && !d.tooOld(m) {
		d.needs[rank] += state.CopySize(m)
	}
	return needed
}

// divide decides which of the measured messages fit into some bytes.
func (d *demand) divide(room int64) {
	d.limit, d.spare, d.room = math.MaxUint32, room, room
	for _, rank := range slices.Sorted(maps.Keys(d.needs)) {
		if d.needs[rank] > d.spare {
			d.limit = rank
			break
		}
		d.spare -= d.needs[rank]
	}
	for _, w := range d.waiters {
		w.bytes, w.next, w.owner.bytes, w.owner.denied, w.owner.next = 0, 0, 0, 0, 0
	}
}

// admit takes the messages a second time, and reports whether m is to be copied. If not, admit notes that
// with the sessions that wait for m.
func (d *demand) admit(m *bus.Message) bool {
	rank, needed := d.rank(m)
	size := state.CopySize(m)
	if !needed || d.tooOld(m) || size > d.room || rank > d.limit || rank == d.limit && size > d.spare {
		for _, w := range d.waiting {
			w.refused = w.refused.Add(state.Span{From: m.Offset, To: m.Offset + 1}, state.MaxUncopiedSpans)
		}
		return false
	}
	if d.room -= size; rank == d.limit {
		d.spare -= size
	}
	return true
}
