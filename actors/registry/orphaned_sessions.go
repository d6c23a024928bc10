package registry

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
)

// orphanedSessions ends the sessions of a process that crashed: it could not record that
// they ended, and a client that never reconnects does not either.
//
//  1. When a partition moves here, or a process ends, a scan looks for devices that are
//     recorded as connected to a process that is gone.
//  2. From then on each client has its keep-alive timeout to reconnect
//     ([Registry.NewSession]); goneTimeout, if there are other processes to connect to.
//  3. Then a record says that its session has ended. The core ignores the record when
//     another session has begun meanwhile, so it does not matter when it is written.
//
// No state is kept for this: each scan goes through the connections of the partition, the
// next one when the shortest timeout is over. The interval grows by at least an eighth of
// the time so far, so that clients with many different timeouts cost few scans.
//
// All fields but appending are owned by the host's goroutine.
type orphanedSessions struct {
	registry  *Registry
	partition int32

	done        bool          // no connection of another process is left
	servedSince time.Time     // when the partition was first served; zero: not yet
	nextScan    time.Duration // after servedSince

	// The present scan, which takes several calls.
	modules      bool   // it has reached the modules, after the devices
	after        string // the last key that was scanned
	found        int    // connections of other processes
	disconnected int    // of these, how many have timed out
	nextTimeout  time.Duration

	appending atomic.Bool // records are being appended
	again     atomic.Bool // another process is gone
}

// goneTimeout is for sessions of a process that others have missed: a client notices that
// its connection is gone and finds another one.
const goneTimeout = 10 * time.Second

// sessionScanLimit is how many devices and modules one call of scan reads, since it blocks
// the core.
const sessionScanLimit = 2000

// minScanInterval is the shortest time between scans, so that the core can apply the
// records of the last one.
const minScanInterval = time.Second

// reset is called when a term begins whose newest checkpoint is of another process, or
// that has none.
func (o *orphanedSessions) reset() {
	o.done, o.servedSince, o.nextScan = false, time.Time{}, 0
	o.resetScan()
}

func (o *orphanedSessions) resetScan() {
	o.modules, o.after, o.found, o.disconnected, o.nextTimeout = false, "", 0, 0, 0
}

func (o *orphanedSessions) scan(c *devices.Core) {
	if o.again.Swap(false) {
		o.reset()
	}
	if o.done || o.appending.Load() {
		return
	}
	now := o.registry.group.Clocks().At
	if o.servedSince.IsZero() {
		o.servedSince = now
	}
	since := now.Sub(o.servedSince)
	if since < o.nextScan {
		return
	}
	var expired []devices.Connection
	last, more, err := c.Connections(o.after, o.modules, sessionScanLimit, func(s devices.Connection) {
		remaining, gone := o.registry.orphaned(s.Session)
		if !gone {
			return
		}
		o.found++
		if remaining <= since {
			expired = append(expired, s)
			return
		}
		if o.nextTimeout == 0 || remaining < o.nextTimeout {
			o.nextTimeout = remaining
		}
	})
	if err != nil {
		o.registry.logger.Warn("cannot check for devices that were connected to a node that is gone", "partition", o.partition, "err", err)
		o.nextScan = since + time.Minute
		o.resetScan()
		return
	}
	o.after = last
	o.disconnected += len(expired)
	o.disconnect(expired, since)
	switch {
	case more:
	case !o.modules:
		o.modules, o.after = true, ""
	default:
		o.finishScan(since)
	}
}

// finishScan ends a scan and sets the time of the next one.
func (o *orphanedSessions) finishScan(since time.Duration) {
	if o.disconnected > 0 {
		o.registry.logger.Info("marked devices as disconnected because they did not reconnect after their node stopped", "partition", o.partition, "connections", o.disconnected)
	}
	o.done = o.found == 0
	o.nextScan = max(o.nextTimeout, since+since/8+minScanInterval)
	o.resetScan()
}

// disconnect appends records that the connections have ended. The expiry of their sessions
// counts from servedSince. It uses a goroutine, since the appender may block and the core
// must not.
func (o *orphanedSessions) disconnect(sessions []devices.Connection, since time.Duration) {
	if len(sessions) == 0 {
		return
	}
	reg := o.registry
	o.appending.Store(true)
	reg.background.Add(1) // before Wait, which is called once the hosts have ended
	go func() {
		defer reg.background.Done()
		defer o.appending.Store(false)
		ctx, cancel := context.WithTimeout(reg.ctx, RequestTimeout)
		defer cancel()
		for _, s := range sessions {
			reg.Presence(ctx, Connection{Ref: s.Ref, Session: s.Session, Expiry: expiryAfter(s.Expiry, since), Audit: device.Audit{Actor: "hub"}})
		}
	}()
}

// expiryAfter is what is left of a session's expiry, nil for all of it.
func expiryAfter(expiry uint32, since time.Duration) *uint32 {
	if expiry == 0 || expiry == device.NeverExpires {
		return nil
	}
	left := expiry - min(expiry, uint32(since/time.Second))
	return &left
}
