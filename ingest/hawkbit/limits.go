package hawkbit

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/pause"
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
	maxBodies = 32 << 20 // bytes of all bodies in flight that are larger than smallBody
	// smallBody is the size up to which a body is always read, so that large logs from some devices
	// cannot keep out the outcomes of other devices.
	smallBody = 16 << 10
	// maxRateKeys is how many devices a table of rate limits holds.
	maxRateKeys = 100_000
	// A device may have maxDeviceDownloads at a time, and fairDeviceDownloads while more than half
	// of the slots are taken.
	maxDeviceDownloads  = 32
	fairDeviceDownloads = 4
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

// slots limits the downloads in progress, in total and for each device.
type slots struct {
	taken chan struct{} // holds a token for each download in progress

	mu       sync.Mutex     // guards the following
	requests int            // in progress or waiting
	byDevice map[string]int // the same for each device
}

func newSlots(n int) *slots {
	return &slots{taken: make(chan struct{}, n), byDevice: map[string]int{}}
}

// crowded reports whether three quarters of the slots are taken. The last quarter is for the devices
// that have seen their offer and are about to download, or that resume a download.
func (s *slots) crowded() bool { return len(s.taken) >= cap(s.taken)-cap(s.taken)/4 }

// take waits for a slot until ctx ends, and returns the function that frees the slot.
func (s *slots) take(ctx context.Context, deviceID string) (release func(), err error) {
	if err := s.enter(deviceID); err != nil {
		return nil, err
	}
	select {
	case s.taken <- struct{}{}:
		return func() {
			<-s.taken
			s.leave(deviceID)
		}, nil
	case <-ctx.Done():
		s.leave(deviceID)
		return nil, errDownloads
	}
}

func (s *slots) enter(deviceID string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	allowed := maxDeviceDownloads
	if s.requests > cap(s.taken)/2 {
		allowed = fairDeviceDownloads
	}
	if s.byDevice[deviceID] >= allowed {
		return &ingest.Throttled{What: "simultaneous downloads by one device", Wait: retryAfter}
	}
	if s.requests >= 2*cap(s.taken) {
		return errDownloads
	}
	s.requests++
	s.byDevice[deviceID]++
	return nil
}

func (s *slots) leave(deviceID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests--
	if s.byDevice[deviceID]--; s.byDevice[deviceID] == 0 {
		delete(s.byDevice, deviceID)
	}
}
