package queries

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/pause"
)

const (
	pollWait        = time.Second      // for a change; the answer that there is none proves that the follower is up to date
	followerTimeout = 30 * time.Second // after the last request of a follower
	maxFollowers    = 256              // of one partition
)

// Messages are the types that live queries of different processes send each other.
func Messages() []wire.Type {
	return []wire.Type{wire.Of[*getChanges]("queries.changes"), wire.Of[*changesFound]("queries.changes.reply")}
}

// LiveMessage is a message for [Live.Answer].
type LiveMessage interface{ toLive() }

func (*getChanges) toLive() {}

// follower is another process whose live queries follow the partition. Its changes stay in
// the buffer until it asks for those after them, since an answer may get lost.
type follower struct {
	changeBuffer
	lost   int64         // changes up to this position are not known any more
	wake   chan struct{} // holds one token while there are changes
	expiry *time.Timer

	readsLatest bool
	askedLatest time.Time // when the follower last sent a query that reads latest values
}

// noteQueries notes whether the follower needs the changes of latest values. The need outlasts the
// queries for a while, because an older request, which lacks a new query, may still be in flight.
func (r *follower) noteQueries(queries []*query.Query) {
	if slices.ContainsFunc(queries, (*query.Query).ReadsLatest) {
		r.readsLatest, r.askedLatest = true, time.Now()
	} else if r.readsLatest && time.Since(r.askedLatest) > followerTimeout {
		r.readsLatest = false
	}
}

// signal wakes the goroutine that answers the follower.
func (r *follower) signal() { pause.Wake(r.wake) }

// after returns what has changed since a position that the follower has reached.
func (r *follower) after(position int64) liveBatch {
	if r.missed || position < r.lost {
		r.take()
		r.lost = r.position
		return liveBatch{position: r.position, missed: true}
	}
	r.drop(position)
	return liveBatch{changes: slices.Clone(r.list), position: max(r.position, position)}
}

// followerLocked returns a follower, which it adds if it is new; nil when there are too many.
func (f *liveFeed) followerLocked(name string, c *devices.Core) *follower {
	r := f.followers[name]
	if r == nil && len(f.followers) < maxFollowers {
		r = &follower{changeBuffer: newChangeBuffer(f.live.Pending), lost: c.Position(), wake: make(chan struct{}, 1)}
		r.position = c.Position()
		r.expiry = time.AfterFunc(followerTimeout, func() {
			f.mu.Lock()
			defer f.mu.Unlock()
			delete(f.followers, name)
		})
		f.followers[name] = r
	}
	return r
}

// Answer serves a message from the live queries of another process.
func (l *Live) Answer(ctx context.Context, m LiveMessage) (any, error) {
	q, ok := m.(*getChanges)
	if !ok || q.Partition < 0 || int(q.Partition) >= len(l.feeds) || slices.Contains(q.Queries, nil) {
		return nil, fmt.Errorf("%w: unexpected request type %T for a live query; check that all nodes run the same version", device.ErrArgument, m)
	}
	return l.feeds[q.Partition].answer(ctx, q)
}

func (f *liveFeed) answer(ctx context.Context, q *getChanges) (*changesFound, error) {
	var r *follower
	var b liveBatch
	var found scanned
	if err := f.live.registry.Do(ctx, f.partition, func(c *devices.Core) {
		f.mu.Lock()
		f.attendLocked(c)
		if r = f.followerLocked(q.Follower, c); r != nil {
			r.expiry.Reset(followerTimeout)
			b = r.after(q.From)
			if r.noteQueries(q.Queries); r.readsLatest {
				c.WatchLatest(true)
			}
		}
		f.mu.Unlock()
		if r != nil && q.Scan != nil {
			found.foundRows, found.unreadable = q.Scan.Serve(c)
		}
	}); err != nil {
		return nil, err
	}
	if r == nil {
		return nil, fmt.Errorf("cannot start the live query: the maximum of %d nodes already run live queries on partition %d; close other live queries, or use one of those nodes%.0w", maxFollowers, f.partition, device.ErrBusy)
	}
	if q.Wait && !b.missed && len(b.changes) == 0 {
		b = f.awaitChanges(ctx, r, q.From)
	}
	a := changesOf(q, &b)
	switch {
	case found.unreadable != nil:
		a.Unreadable = found.unreadable.Error()
	case q.Scan != nil && a.Next == b.position:
		a.Found = &found.foundRows
	}
	return a, nil
}

// awaitChanges waits until there is something to answer a follower, or for pollWait.
func (f *liveFeed) awaitChanges(ctx context.Context, r *follower, from int64) (b liveBatch) {
	over := time.NewTimer(pollWait)
	defer over.Stop()
	for waiting := true; waiting && !b.missed && len(b.changes) == 0; {
		select {
		case <-r.wake:
		case <-over.C:
			waiting = false
		case <-ctx.Done():
			waiting = false
		case <-f.live.ctx.Done():
			waiting = false
		}
		f.mu.Lock()
		b = r.after(from)
		f.mu.Unlock()
	}
	return b
}

// changesOf evaluates changes for a follower, in the order of the log and up to about
// maxFoundBytes. What one record has changed is not divided.
func changesOf(q *getChanges, b *liveBatch) *changesFound {
	a := &changesFound{Next: b.position, Missed: b.missed}
	slices.SortFunc(b.changes, func(x, y devices.Change) int { return int(x.Next - y.Next) })
	bytes := 0
	for i := range b.changes {
		c := &b.changes[i]
		if bytes > maxFoundBytes && c.Next > b.changes[i-1].Next {
			a.Next = b.changes[i-1].Next
			break
		}
		d := changedDocument{Key: c.Key, Next: c.Next}
		for n, one := range q.Queries {
			if row, ok := rowOfChange(one, c); ok {
				d.Rows = append(d.Rows, rowOfQuery{n, row})
				bytes += len(row)
			}
		}
		bytes += eventOverhead + len(c.Key)
		a.Changes = append(a.Changes, d)
	}
	return a
}
