package eventlog

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog/signin"
	"github.com/gemello/gemello/persistence/logserver"
)

const (
	dialTimeout = 10 * time.Second

	// usualSpacing is the time between new connections to one broker. Amazon MSK accepts fewer
	// connections that sign in with IAM, and all nodes of a hub share that limit.
	usualSpacing = 10 * time.Millisecond
	iamSpacing   = 60 * time.Millisecond
	// widestSpacing stays just below the lowest known limit, 4 per second.
	widestSpacing = 270 * time.Millisecond
	// limitPeriod is the period in which brokers count connections. After a rejection, the broker
	// would reject all others in that period, whatever their spacing.
	limitPeriod = time.Second
	// usualBurst connections may start at once, which is enough to take over several partitions.
	usualBurst = 16
	// anonymousBurst applies without SASL, because brokers reject too many connections at the sign-in. A node
	// that takes over eight partitions opens about 150 connections, and would mostly wait for their slots.
	anonymousBurst = 256
	// slowPeriod is how long a broker's rejection keeps the spacing wide.
	slowPeriod = time.Minute
)

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// dialer opens the connections of all clients of a log, and limits their rate per broker.
//
// A node has a client for every partition's reader and producer, so it opens dozens of
// connections when it starts or takes over partitions. Hosted brokers limit that rate. The dialer
// spaces new connections evenly after a short burst. If a broker still answers "Too many connects"
// (see signInWatch), the dialer doubles the spacing for that broker, and returns to the usual
// spacing after a minute without a rejection.
//
// The newest waiting connection goes first. A client needs three connections in a row before it can
// commit. In order of arrival, each of the three would wait behind all other clients, and no client
// might finish before its deadline.
type dialer struct {
	next     dialFunc
	password string
	spacing  time.Duration
	burst    int
	logger   *slog.Logger
	rejected atomic.Int64

	mu      sync.Mutex
	brokers map[string]*brokerPace // by address
}

// brokerPace is the schedule of new connections to one broker.
// The dialer's mutex guards its fields.
type brokerPace struct {
	// One connection at a time has the turn and waits for its slot. The others take no slot yet,
	// so a wider spacing applies to them at once. Closing a waiter's channel passes the turn on.
	busy    bool
	waiting []chan struct{}

	last   time.Time     // the latest slot that was taken; it lags the clock while a burst is allowed
	slowed time.Time     // since when the wide spacing applies
	wide   time.Duration // the spacing until slowPeriod after slowed
}

func newDialer(o Options) *dialer {
	d := &dialer{next: o.DialContext, password: o.SASL.Password, spacing: usualSpacing, burst: usualBurst, logger: o.Logger, brokers: map[string]*brokerPace{}}
	switch {
	case strings.EqualFold(o.SASL.Mechanism, signin.AWSIAM):
		d.spacing, d.burst = iamSpacing, 1
	case o.SASL.Mechanism == "", o.SASL.User == logserver.NodeUser: // gemello's own log does not limit the rate
		d.burst = anonymousBurst
	}
	network := &net.Dialer{Timeout: dialTimeout}
	switch {
	case d.next != nil:
	case o.TLS != nil:
		d.next = (&tls.Dialer{NetDialer: network, Config: o.TLS}).DialContext
	default:
		d.next = network.DialContext
	}
	return d
}

func (d *dialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	pace := d.paceOf(address)
	turn := d.enqueue(pace)
	select {
	case <-turn:
	case <-ctx.Done():
	}
	due := ctx.Err() == nil && pause.For(ctx, d.takeSlot(pace, time.Now()))
	d.dequeue(pace, turn)
	if !due {
		return nil, ctx.Err()
	}
	started := time.Now()
	conn, err := d.next(ctx, network, address)
	if err != nil {
		return nil, err
	}
	conn = &signInWatch{Conn: conn, rejected: func() { d.slowDown(address, started, time.Now()) }}
	return signin.Redact(conn, d.password), nil
}

func (d *dialer) paceOf(address string) *brokerPace {
	d.mu.Lock()
	defer d.mu.Unlock()
	pace := d.brokers[address]
	if pace == nil {
		pace = &brokerPace{}
		d.brokers[address] = pace
	}
	return pace
}

// enqueue returns a channel that is closed when the caller has the turn.
func (d *dialer) enqueue(pace *brokerPace) chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	turn := make(chan struct{})
	if pace.busy {
		pace.waiting = append(pace.waiting, turn)
	} else {
		pace.busy = true
		close(turn)
	}
	return turn
}

// dequeue removes a connection that is still waiting, or passes its turn on to the newest waiter.
func (d *dialer) dequeue(pace *brokerPace, turn chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := slices.Index(pace.waiting, turn); i >= 0 {
		pace.waiting = slices.Delete(pace.waiting, i, i+1)
	} else if last := len(pace.waiting) - 1; last >= 0 {
		close(pace.waiting[last])
		pace.waiting = pace.waiting[:last]
	} else {
		pace.busy = false
	}
}

// takeSlot reserves the next time at which a connection may start, and returns the wait until then.
func (d *dialer) takeSlot(pace *brokerPace, now time.Time) time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	spacing, earliest := d.spacing, now.Add(-time.Duration(d.burst-1)*d.spacing)
	if now.Sub(pace.slowed) < slowPeriod {
		spacing, earliest = pace.wide, now
	}
	if pace.last = pace.last.Add(spacing); pace.last.Before(earliest) {
		pace.last = earliest
	}
	return max(0, pace.last.Sub(now))
}

// slowDown handles the rejection of a connection that started at the given time.
func (d *dialer) slowDown(address string, started, now time.Time) {
	d.rejected.Add(1)
	pace := d.paceOf(address)
	d.mu.Lock()
	defer d.mu.Unlock()
	if started.Before(pace.slowed) {
		return // the connection says nothing about the current spacing
	}
	if now.Sub(pace.slowed) >= slowPeriod {
		pace.wide = iamSpacing
		d.logger.Warn("a Kafka broker rejected a connection with \"Too many connects\"; the node retries and opens connections more slowly", "broker", address)
	} else {
		pace.wide = min(2*pace.wide, widestSpacing)
	}
	pace.last = now.Add(limitPeriod - pace.wide)
	pace.slowed = now.Add(limitPeriod)
}
