package deviceactor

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

func (c *Connections) repeatPresence(write func(done func(error))) {
	if !c.presence.repeat(c.system.ctx, 1, write) {
		c.system.registry.CountRefused()
	}
}

// record has the record appended that a connection has begun, whose place in the log says
// which of two connections of a device is newer. The channel receives the first attempt's outcome.
func (c *Connections) record(ref device.Ref, id string, client Client) <-chan error {
	first := make(chan error, 1)
	c.recordOnce(ref, id, client, func(err error) {
		first <- err
		if err == nil {
			return
		}

		c.repeatPresence(func(done func(error)) {
			if c.get(ref, id) == nil {
				done(nil) // the client has left
				return
			}
			c.recordOnce(ref, id, client, done)
		})
	})
	return first
}

func (c *Connections) recordOnce(ref device.Ref, id string, client Client, done func(error)) {
	over := false
	c.change(ref, id, func(s *sessionAt) { over = s.closed })

	recorder, records := client.(Recorder)
	switch {
	case over:
		// The log would have it behind the one that has taken its place.
		done(fmt.Errorf("a newer connection of %s has replaced this connection; a device can have only one connection at a time%.0w", id, device.ErrBusy))
	case !records:
		done(nil)
	default:
		recorder.Record(func(offset int64, err error) {
			if err == nil && c.system.owners != nil {
				c.change(ref, id, func(s *sessionAt) { s.Offset = offset })
				c.system.send(ref.String(), &recorded{id, offset})
			}
			done(err)
		})
	}
}

// RecordDisconnect appends that a connection has ended, and repeats that until the log has the record.
// The core ignores a record that arrives after the device has connected again.
func (c *Connections) RecordDisconnect(ctx context.Context, ended registry.Connection) {
	c.system.registry.NotePresence(ctx, ended, func(_ int64, err error) {
		if err != nil {
			c.repeatPresence(func(done func(error)) {
				c.system.registry.NotePresence(c.system.ctx, ended, func(_ int64, err error) { done(err) })
			})
		}
	})
}
