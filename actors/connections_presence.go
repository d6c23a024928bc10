package actors

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

// Limits of the retries of connection records.
const (
	firstPresenceRetry = time.Second
	maxPresenceRetry   = time.Minute
	maxPresenceWaits   = 100_000
)

// presenceRetries repeats the records of connects and disconnects that the log did not take. No client
// waits for such a record, so nobody else would repeat it. Without its connect, a device is not told of
// new commands. Without its disconnect, a device is shown as connected for as long as this node runs.
type presenceRetries struct{ waiting atomic.Int64 }

// repeat calls write, which has failed that many times, until it succeeds or ctx ends. The pause before
// each attempt doubles. repeat does not block, and reports false if too many records are waiting.
func (r *presenceRetries) repeat(ctx context.Context, failures int, write func(done func(error))) bool {
	if r.waiting.Add(1) > maxPresenceWaits && failures == 1 {
		r.waiting.Add(-1)
		return false
	}
	retry := pause.Backoff{First: firstPresenceRetry, Max: maxPresenceRetry}
	time.AfterFunc(retry.Delay(failures), func() {
		if ctx.Err() != nil {
			r.waiting.Add(-1)
			return
		}
		write(func(err error) {
			if err != nil {
				r.repeat(ctx, failures+1, write)
			}
			r.waiting.Add(-1)
		})
	})
	return true
}

func (n *Node) repeatPresence(write func(done func(error))) {
	if !n.presence.repeat(n.ctx, 1, write) {
		n.CountRefused()
	}
}

// record has the record appended that a connection has begun, whose place in the log says
// which of two connections of a device is newer. The channel receives the first attempt's outcome.
func (n *Node) record(ref device.Ref, id string, client Client) <-chan error {
	first := make(chan error, 1)
	n.recordOnce(ref, id, client, func(err error) {
		first <- err
		if err == nil {
			return
		}
		n.repeatPresence(func(done func(error)) {
			if n.connections.get(ref, id) == nil {
				done(nil) // the client has left
				return
			}
			n.recordOnce(ref, id, client, done)
		})
	})
	return first
}

func (n *Node) recordOnce(ref device.Ref, id string, client Client, done func(error)) {
	over := false
	n.connections.change(ref, id, func(s *sessionAt) { over = s.closed })
	recorder, records := client.(Recorder)
	switch {
	case over:
		// The log would have it behind the one that has taken its place.
		done(fmt.Errorf("a newer connection of %s has replaced this connection; a device can have only one connection at a time%.0w", id, device.ErrBusy))
	case !records:
		done(nil)
	default:
		recorder.Record(func(offset int64, err error) {
			if err == nil && n.owners != nil {
				n.connections.change(ref, id, func(s *sessionAt) { s.Offset = offset })
				n.send(ref.String(), &recorded{id, offset})
			}
			done(err)
		})
	}
}

// RecordDisconnect appends that a connection has ended, and repeats that until the log has the record.
// The core ignores a record that arrives after the device has connected again.
func (n *Node) RecordDisconnect(ctx context.Context, c registry.Connection) {
	n.NotePresence(ctx, c, func(_ int64, err error) {
		if err != nil {
			n.repeatPresence(func(done func(error)) {
				n.NotePresence(n.ctx, c, func(_ int64, err error) { done(err) })
			})
		}
	})
}
