package registry

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

// orphanedSessions ends the sessions of a process that crashed: it could not record that
// they ended, and a client that never reconnects does not either.
//
//  1. When a partition moves here, or a process ends, a scan looks for devices that are
//     recorded as connected to a process that is gone.
//  2. From then on each client has its keep-alive timeout to reconnect
//     ([Registry.SessionName]); goneTimeout, if there are other processes to connect to.
//  3. Then a record says that its session has ended. The core ignores the record when
//     another session has begun meanwhile, so it does not matter when it is written.
//
// No state is kept for this: each scan goes through the connections of the partition, the
// next one when the shortest timeout is over. The interval grows by at least an eighth of
// the time so far, so that clients with many different timeouts cost few scans.
//
// A scan has its own goroutine, and reads one page at a time like any other request. It reads the
// next page only after the core has applied the records of the last page. So the end of a large
// fleet never puts more than one page of records ahead of a twin update.
type orphanedSessions struct {
	registry  *Registry
	partition int32

	again    atomic.Bool // another process is gone
	scanning atomic.Bool // the scan's goroutine owns the following; otherwise the host's does

	done        bool          // no connection of another process is left
	servedSince time.Time     // when the partition was first served; zero: not yet
	nextScan    time.Duration // after servedSince
}

// orphanScan is the progress of one scan.
type orphanScan struct {
	since        time.Duration // from servedSince to the start of the scan
	found        int           // connections of processes that are gone
	disconnected int           // of these, how many have timed out
	nextTimeout  time.Duration // the shortest timeout of the others
	appended     int64         // the offset after the scan's newest record
}

// goneTimeout is for sessions of a process that others have missed: a client notices that
// its connection is gone and finds another one.
const goneTimeout = 10 * time.Second

// A page has few devices and modules, because reading it blocks the core. The pause between two
// pages leaves the core to other work.
const (
	sessionScanLimit = 500
	sessionScanPause = 5 * time.Millisecond
)

// minScanInterval is the shortest time between scans, so that the core can apply the
// records of the last one.
const minScanInterval = time.Second

// reset is called when a term begins whose newest checkpoint is of another process, or
// that has none.
func (o *orphanedSessions) reset() { o.again.Store(true) }

// scan starts a scan if one is due. The host calls it while the core has caught up.
func (o *orphanedSessions) scan(c *devices.Core) {
	if o.scanning.Load() {
		return
	}
	reg := o.registry
	now := reg.group.Clocks().At
	if o.again.Swap(false) || o.servedSince.IsZero() {
		o.done, o.servedSince, o.nextScan = c.Statistics().Total == 0 && reg.options.Alive == nil, now, 0
		if reg.options.Alive != nil {
			o.nextScan = goneTimeout // an earlier scan could end nothing, and would slow down the failover
		}
	}
	s := orphanScan{since: now.Sub(o.servedSince)}
	if o.done || s.since < o.nextScan {
		return
	}
	o.scanning.Store(true)
	reg.background.Go(func() { // before Wait, which is called once the hosts have ended
		defer o.scanning.Store(false)
		err := o.readPages(&s, false)
		if err == nil {
			err = o.readPages(&s, true)
		}
		o.finishScan(&s, err)
	})
}

// readPages goes through the devices, or the modules, and disconnects those whose time is over.
func (o *orphanedSessions) readPages(s *orphanScan, modules bool) error {
	reg := o.registry
	for after, more := "", true; more; {
		var page []devices.Connection
		var readErr error
		err := reg.hosts[o.partition].Do(reg.ctx, func(c host.Core) {
			if core := c.(*devicesCore); core.Position() >= s.appended {
				after, more, readErr = core.Connections(after, modules, sessionScanLimit, func(k devices.Connection) { page = append(page, k) })
			}
		})
		if err = errors.Join(err, readErr); err != nil && !errors.Is(err, device.ErrBusy) {
			return err
		}
		expired := s.expired(reg, page)
		if o.again.Load() {
			return nil // the clients of the process that has just gone get their full time
		}
		if err := o.disconnect(s, expired); err != nil {
			return err
		}
		if more && !pause.For(reg.ctx, sessionScanPause) {
			return reg.ctx.Err()
		}
	}
	return nil
}

// expired counts the orphaned connections of a page, and returns those that have timed out.
func (s *orphanScan) expired(reg *Registry, page []devices.Connection) []devices.Connection {
	expired := page[:0]
	for _, c := range page {
		timeout, gone := reg.orphaned(c.Session)
		if !gone {
			continue
		}
		s.found++
		if timeout <= s.since {
			expired = append(expired, c)
		} else if s.nextTimeout == 0 || timeout < s.nextTimeout {
			s.nextTimeout = timeout
		}
	}
	return expired
}

// finishScan ends a scan and sets the time of the next one.
func (o *orphanedSessions) finishScan(s *orphanScan, err error) {
	reg := o.registry
	if s.disconnected > 0 {
		reg.logger.Info("marked devices as disconnected because they did not reconnect after their node stopped", "partition", o.partition, "connections", s.disconnected)
	}
	switch {
	case err == nil:
		o.done = s.found == 0
		o.nextScan = max(s.nextTimeout, s.since+s.since/8+minScanInterval)
	case errors.Is(err, device.ErrUnavailable) || reg.ctx.Err() != nil:
		o.nextScan = s.since + minScanInterval
	default:
		reg.logger.Warn("cannot check for devices that were connected to a node that is gone", "partition", o.partition, "err", err)
		o.nextScan = s.since + time.Minute
	}
}

// disconnect appends records that the connections have ended, and waits until the log has them. The
// expiry of their sessions counts from servedSince.
func (o *orphanedSessions) disconnect(s *orphanScan, sessions []devices.Connection) error {
	reg := o.registry
	ctx, cancel := context.WithTimeout(reg.ctx, RequestTimeout)
	defer cancel()
	offsets := make(chan int64, len(sessions))
	for _, c := range sessions {
		end := Connection{Ref: c.Ref, Session: c.Session, Expiry: expiryAfter(c.Expiry, s.since), Audit: device.Audit{Actor: "hub"}}
		reg.NotePresence(ctx, end, func(offset int64, err error) {
			if err != nil {
				cancel() // NotePresence has logged the error
				return
			}
			offsets <- offset
		})
		if reg.options.Orphaned != nil {
			reg.options.Orphaned(c.Ref)
		}
	}
	for range sessions {
		select {
		case offset := <-offsets:
			s.appended = max(s.appended, offset+1)
			s.disconnected++
		case <-ctx.Done():
			return device.ErrUnavailable
		}
	}
	return nil
}

// expiryAfter is what is left of a session's expiry, nil for all of it.
func expiryAfter(expiry uint32, since time.Duration) *uint32 {
	if expiry == 0 || expiry == device.NeverExpires {
		return nil
	}
	left := expiry - min(expiry, uint32(since/time.Second))
	return &left
}
