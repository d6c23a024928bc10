package admission

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/ingest"
)

// tableItems bounds the devices whose connects are counted at a time.
const tableItems = 100_000

// Limiter counts what clients do. The buckets of a connection are its own, so
// that they end with it.
type Limiter struct {
	hub                *throttle.Limits
	messages, requests throttle.Rate // of one connection
	hubBurst           int           // messages that the hub's rate allows at once; 0: any number
	connects           *throttle.Table
	registrations      *throttle.Table
	posts, polls       *throttle.Table      // messages and idle polls over HTTPS, where a device has no connection
	Elapsed            func() time.Duration // by the monotonic clock
	Sleep              func(ctx context.Context, d time.Duration)
	Stopped            <-chan struct{} // nobody sleeps on; nil: never
	counted            *prometheus.CounterVec
	compressed         *compressedLimit
	logger             *slog.Logger
}

// NewLimiter makes the limiter of a validated configuration.
func NewLimiter(c *config.ThrottleConfig, registerer prometheus.Registerer) (*Limiter, error) {
	rates, err := c.Rates()
	if err != nil {
		return nil, err
	}
	own := [6]throttle.Rate{}
	for i, text := range [6]string{c.DeviceMessages, c.DeviceRequests, c.DeviceConnections, c.DevicePolls, c.DeviceRegistrations, c.DeviceCompressedValues} {
		if text == "" {
			continue
		}
		if own[i], err = throttle.ParseRate(text); err != nil {
			return nil, err
		}
	}
	started := time.Now()
	l := &Limiter{
		hub: throttle.NewLimits(rates), messages: own[0], requests: own[1], hubBurst: rates[throttle.D2C].N,
		connects: throttle.NewTable(own[2], tableItems), Elapsed: func() time.Duration { return time.Since(started) },
		posts: throttle.NewTable(own[0], tableItems), polls: throttle.NewTable(own[3], tableItems),
		registrations: throttle.NewTable(own[4], tableItems), counted: throttledCounter(),
		compressed: newCompressedLimit(own[5]), logger: slog.New(slog.DiscardHandler),
	}
	l.Sleep = l.sleepFor
	if registerer != nil {
		if err := registerer.Register(l.counted); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// Share tells how many nodes take clients. The rates of the hub are shared out evenly among
// them; those of one device or connection are not.
func (l *Limiter) Share(nodes int) { l.hub.Share(nodes) }

func (l *Limiter) sleepFor(ctx context.Context, d time.Duration) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	case <-l.Stopped:
	}
}

// Take counts operations of the service side.
func (l *Limiter) Take(c throttle.Class, n int) time.Duration {
	wait := l.hub.Take(c, l.Elapsed(), n)
	if wait > 0 {
		l.counted.WithLabelValues(string(c), "hub", "refused").Inc()
	}
	return wait
}

// Connection counts a connect whose credential is good. Others are not counted:
// who guesses must not use up what the device has.
func (l *Limiter) Connection(id string) error {
	if wait := l.connects.Take(id, l.Elapsed(), 1); wait > 0 {
		l.counted.WithLabelValues(string(throttle.Connections), "device", "refused").Inc()
		return &ingest.Throttled{What: "connections from device " + id, Wait: wait}
	}
	if wait := l.Take(throttle.Connections, 1); wait > 0 {
		return &ingest.Throttled{What: "new connections", Wait: wait}
	}
	return nil
}

// Registration counts a request to the provisioning service whose credential is good, and returns how
// long the device has to wait if the request is refused.
func (l *Limiter) Registration(id string, poll bool) time.Duration {
	if !poll {
		if wait := l.registrations.Take(id, l.Elapsed(), 1); wait > 0 {
			l.counted.WithLabelValues(string(throttle.Registrations), "device", "refused").Inc()
			return wait
		}
	}
	return l.Take(throttle.Registrations, 1)
}

// Usage is what one connection has used.
type Usage struct{ messages, requests throttle.Bucket }

// Messages delays messages that are over a rate: the connection isn't read
// meanwhile, which slows its sender down.
func (l *Limiter) Messages(ctx context.Context, u *Usage, n int) {
	at := l.Elapsed()
	own := u.messages.Reserve(l.messages, at, n)
	if own > 0 {
		l.counted.WithLabelValues(string(throttle.D2C), "device", "delayed").Inc()
	}
	all := l.hub.Reserve(throttle.D2C, at, n)
	if all > 0 {
		l.counted.WithLabelValues(string(throttle.D2C), "hub", "delayed").Inc()
	}
	if wait := max(own, all); wait >= throttlePause {
		l.Sleep(ctx, wait)
	}
}

// tryMessages calls publish if the rates allow n messages at once, and counts the messages if publish
// has taken them. It reports whether they were published.
func (l *Limiter) tryMessages(u *Usage, n int, publish func() bool) bool {
	at := l.Elapsed()
	if !u.messages.Allows(l.messages, at, n) || !l.hub.Allows(throttle.D2C, at, n) || !publish() {
		return false
	}
	u.messages.Reserve(l.messages, at, n)
	l.hub.Reserve(throttle.D2C, at, n)
	return true
}

// PartSize returns how many messages of a batch are counted and published together: no
// more than the rates allow in one burst. If a whole batch were counted at once, a device
// could leave before its wait is over, and all other devices would wait for messages
// that were never sent.
func (l *Limiter) PartSize() int {
	size := ingest.MaxPart
	for _, burst := range [...]int{l.messages.N, l.hubBurst} {
		if burst > 0 {
			size = min(size, burst)
		}
	}
	return size
}

// throttlePause is how far ahead of its rate a sender may get before it waits, then
// for all of it: messages that come together cost the hub, and so all others, far
// less than as many that come one by one.
const throttlePause = 50 * time.Millisecond

// Request counts a twin request of a device.
func (l *Limiter) Request(c throttle.Class, u *Usage) error {
	if wait := u.requests.Take(l.requests, l.Elapsed(), 1); wait > 0 {
		l.counted.WithLabelValues(string(c), "device", "refused").Inc()
		return fmt.Errorf("%w: this device has exceeded its request rate limit; send requests less often", device.ErrBusy)
	}
	if l.Take(c, 1) > 0 {
		return fmt.Errorf("%w: the rate limit for %s was exceeded", device.ErrBusy, c)
	}
	return nil
}

// post counts the messages of a request over HTTPS.
func (l *Limiter) post(id string, n int) error {
	if wait := l.posts.Take(id, l.Elapsed(), n); wait > 0 {
		l.counted.WithLabelValues(string(throttle.D2C), "device", "refused").Inc()
		return &ingest.Throttled{What: "messages from one device", Wait: wait}
	}
	if wait := l.Take(throttle.D2C, n); wait > 0 {
		return &ingest.Throttled{What: "messages", Wait: wait}
	}
	return nil
}

// poll counts a poll for commands.
func (l *Limiter) poll() error {
	if wait := l.Take(throttle.C2DReceive, 1); wait > 0 {
		return &ingest.Throttled{What: "cloud-to-device message polls", Wait: wait}
	}
	return nil
}

// idle counts a poll that found nothing. One that comes too soon is held back, as
// Java polls without pause and knows no Retry-After; who then polls more than once
// at a time is refused. waited says that it is worth to look again.
func (l *Limiter) idle(ctx context.Context, id string) (waited bool, err error) {
	wait := l.polls.Take(id, l.Elapsed(), 1)
	if wait == 0 {
		return false, nil
	}
	l.counted.WithLabelValues(string(throttle.C2DReceive), "device", "delayed").Inc()
	l.Sleep(ctx, wait)
	if wait := l.polls.Take(id, l.Elapsed(), 1); wait > 0 {
		l.counted.WithLabelValues(string(throttle.C2DReceive), "device", "refused").Inc()
		return false, &ingest.Throttled{What: "polls from one device", Wait: wait}
	}
	return true, nil
}
