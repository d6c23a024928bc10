package hawkbit

import (
	"cmp"
	"context"
	"time"

	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/share"
)

// Limits bound what devices can make the server do and hold. A zero field means its default.
type Limits struct {
	// Downloads is how many images are sent at a time. As many requests again may wait. Default 200.
	Downloads int
	// Requests is the rate of one device's polls and, separately, of its reports. The default is 10 per
	// second with a burst of 50, because one installation makes about ten requests in a second.
	Requests throttle.Rate
	// RequestTime is how long a request may take until its response begins. Default 30 s.
	RequestTime time.Duration
	// Stall is how long a response may make no progress. Default 2 minutes.
	Stall time.Duration
}

func (l Limits) withDefaults() Limits {
	return Limits{
		Downloads:   cmp.Or(l.Downloads, 200),
		Requests:    cmp.Or(l.Requests, throttle.Rate{N: 50, Per: 5 * time.Second}),
		RequestTime: cmp.Or(l.RequestTime, 30*time.Second),
		Stall:       cmp.Or(l.Stall, 2*time.Minute),
	}
}

const (
	maxBody   = 2 << 20  // bytes of one request body
	maxBodies = 32 << 20 // bytes of all bodies in flight beyond connlimit.OwnBytes each

	// maxRateKeys is how many devices a table of rate limits holds.
	maxRateKeys = 100_000
	// waitingDownloads is how many downloads of one device may wait for their turn.
	waitingDownloads = 4
)

// class is a group of operations with a common rate limit. The classes are separate so that a device
// that polls too fast can still report its outcome.
type class int

const (
	reads class = iota
	reports
	download
	classes
)

// downloadRate is the rate of one device's download requests. It is high because a client that streams
// an image, as RAUC can, sends many small Range requests.
var downloadRate = throttle.Rate{N: 200, Per: time.Second}

// reminderRate is how often polls ask for the attributes of a device whose success is not confirmed.
// If every poll asked, SWUpdate would never sleep: it polls again as soon as it has sent its attributes.
var reminderRate = throttle.Rate{N: 1, Per: 10 * time.Second}

// limitRate counts a request that has signed in. Other requests are not counted, so that a stranger
// cannot use up a device's rate. A request over the rate waits for the next turn, and is refused only
// if another request of the same device takes that turn.
func (x *exchange) limitRate() error {
	table := x.rates[x.class]
	wait := table.Take(x.deviceID, x.o.Elapsed(), 1)
	if wait == 0 {
		return nil
	}
	x.metrics.delayed.Inc()
	if !pause.For(x.ctx, wait) {
		return x.ctx.Err()
	}
	if wait = table.Take(x.deviceID, x.o.Elapsed(), 1); wait > 0 {
		return &ingest.Throttled{What: "hawkBit requests from one device", Wait: wait}
	}
	return nil
}

// crowded reports whether three quarters of the downloads are in use. The last quarter is for the
// devices that have seen their offer and are about to download, or that resume a download. The
// device with the most downloads counts once, so that it cannot hold up the offers of the others.
func (s *Server) crowded() bool {
	u := s.downloads.Usage(1)
	if len(u.Top) > 0 && u.Used < u.Size {
		u.Used -= u.Top[0].Places - 1
	}
	return u.Used >= u.Size-u.Size/4
}

// beginDownload waits for a device's turn to download, unless too many requests are waiting.
func (s *Server) beginDownload(ctx context.Context, deviceID string) (*share.Lease, error) {
	if s.downloads.Usage(0).Waiting >= s.o.Limits.Downloads {
		return s.downloads.Take(share.Device(deviceID), 1)
	}
	return s.downloads.Wait(ctx, share.Device(deviceID), 1)
}
