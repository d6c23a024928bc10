package monitor

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

const (
	// scrapeWait is how long a scrape waits for a remote value.
	scrapeWait = time.Second
	// readTimeout limits one reading of a remote value.
	readTimeout = 10 * time.Second
	// A reading is used again for reuseFor, and is discarded after staleAfter.
	reuseFor   = 500 * time.Millisecond
	staleAfter = 5 * time.Minute
)

// readers runs the readings of remote values.
type readers struct {
	ctx     context.Context
	cancel  context.CancelFunc
	elapsed func() time.Duration
	wait    time.Duration // scrapeWait, except in tests
	logger  *slog.Logger

	mu      sync.Mutex // guards the state of all remote values, and orders running.Go before stop
	running sync.WaitGroup
}

func newReaders(elapsed func() time.Duration, logger *slog.Logger) *readers {
	r := &readers{elapsed: elapsed, wait: scrapeWait, logger: logger}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	return r
}

// stop cancels the readings in flight and waits for them. No reading starts afterwards.
func (r *readers) stop() {
	r.mu.Lock()
	r.cancel()
	r.mu.Unlock()
	r.running.Wait()
}

// remote is a value that has to be requested from the log or from other nodes.
//
//  1. A scrape starts a reading, unless one is in flight or the last one is recent.
//  2. The scrape waits for the reading, but no longer than scrapeWait. A slower reading continues
//     in the background, and the scrape gets the result of the previous one.
//  3. After a reading, the value rests for at least twice as long as the reading took. However
//     often clients scrape, they cannot keep the log busy.
//
// Reading within the scrape would be simpler, but then a log that is down would make the scrape
// time out, and all metrics would be missing just when they are needed. Reading on a timer would
// cost every hub, including those that nobody scrapes.
type remote[T any] struct {
	*readers
	name string // for log messages
	read func(context.Context) (T, error)

	// The following are guarded by readers.mu.
	inFlight  chan struct{} // closed when the reading ends; nil: none is in flight
	value     T
	known     bool          // the last reading succeeded
	at, again time.Duration // when it ended, and when the next one may start
}

// get returns the value, and whether it is known.
func (v *remote[T]) get() (T, bool) {
	if done := v.start(); done != nil {
		timeout := time.NewTimer(v.wait)
		defer timeout.Stop()
		select {
		case <-done:
		case <-timeout.C:
		}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.value, v.known && v.elapsed()-v.at < staleAfter
}

// start begins a reading if one is due. It returns the channel of the reading in flight, or nil.
func (v *remote[T]) start() <-chan struct{} {
	v.mu.Lock()
	defer v.mu.Unlock()
	began := v.elapsed()
	if v.inFlight != nil || began < v.again || v.ctx.Err() != nil {
		return v.inFlight
	}
	v.inFlight = make(chan struct{})
	v.running.Go(func() {
		ctx, cancel := context.WithTimeout(v.ctx, readTimeout)
		defer cancel()
		value, err := v.read(ctx)
		if err != nil {
			v.logger.Debug("cannot determine the value of a metric", "metric", v.name, "err", err)
		}
		v.mu.Lock()
		defer v.mu.Unlock()
		v.value, v.known, v.at = value, err == nil, v.elapsed()
		v.again = v.at + max(reuseFor, 2*(v.at-began))
		close(v.inFlight)
		v.inFlight = nil
	})
	return v.inFlight
}

// fillFrom returns a gauges.fill that calls set with the value that read returns, if it is known.
func fillFrom[T any](r *readers, name string, read func(context.Context) (T, error), set func(T)) func() func() {
	v := &remote[T]{readers: r, name: name, read: read}
	return func() func() {
		value, known := v.get()
		return func() {
			if known {
				set(value)
			}
		}
	}
}
