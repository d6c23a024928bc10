package connlimit

import (
	"container/list"
	"crypto/tls"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// maxWait is how long a handshake waits for a turn, and how long newcomers must have queued for places
// before they are turned away. A client that needs five seconds itself still meets the listeners'
// deadline of ten seconds.
const maxWait = 3 * time.Second

// ErrTurnedAway ends a handshake that the node has no capacity for. It wraps [net.ErrClosed], so that
// listeners do not report it as a mistake of the client.
var ErrTurnedAway = fmt.Errorf("too many clients are connecting: %w", net.ErrClosed)

// Gate bounds the CPU that the TLS handshakes of all device listeners take together.
//
//  1. When the ClientHello has arrived, the connection waits for one of a few turns. The addresses
//     of each listener are served in rotation, so a crowd at one address mostly delays itself.
//  2. The turn covers the key exchange and the signature. It ends as soon as the server writes or
//     reads, so a slow client never holds a turn.
//  3. A connection that gets no turn within maxWait is closed before any cryptography is done.
//
// The rest of a handshake needs no turn, because it cannot happen more often than step 2.
//
// A limit on the handshakes in progress cannot do this job. With a small limit, a few slow clients
// block everyone. With a large limit, the messages of connected devices wait behind a thousand
// runnable goroutines. A fixed rate would have to be tuned for each machine and kind of key.
type Gate struct {
	handshakes, turnedAway *prometheus.CounterVec

	mu       sync.Mutex // guards the following
	free     int        // turns; 0 while a connection waits
	queues   map[*address]*turnQueue
	rotation list.List // of the *turnQueue in queues
}

// turnQueue holds the waiting connections of one address. It is never empty.
type turnQueue struct {
	from     *address
	position *list.Element // in Gate.rotation
	waiting  list.List     // of chan struct{}, which is closed to grant the turn
}

// NewGate returns a Gate that lets so many handshakes compute at a time.
func NewGate(turns int) *Gate {
	return &Gate{
		free: turns, queues: map[*address]*turnQueue{},
		handshakes: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "gemello_tls_handshakes_total",
			Help: "TLS handshakes on the device listeners, by listener and by whether the client resumed an earlier session."}, []string{"listener", "resumed"}),
		turnedAway: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "gemello_tls_turned_away_total",
			Help: "Connections that were closed before their TLS handshake because too many clients were connecting, by listener and by the limit that was reached: cpu or connections (limits.handshakes or limits.http_connections)."}, []string{"listener", "reason"}),
	}
}

// Config returns a copy of a TLS configuration whose handshakes pass the gate. TLS must run on a
// [Budget] over a [Conn].
func (g *Gate) Config(listener string, base *tls.Config) *tls.Config {
	noCPU := g.turnedAway.WithLabelValues(listener, "cpu")
	pass := func(hello *tls.ClientHelloInfo) error {
		below := hello.Conn
		if wrapper, ok := below.(interface{ NetConn() net.Conn }); ok {
			below = wrapper.NetConn()
		}
		c := below.(*Budget).Conn.(*Conn)
		switch {
		case c.turn.Load() != nil:
			return nil
		case g.takeTurn(c.from):
			return c.beginTurn(g)
		}
		noCPU.Inc()
		reset(c.Conn)
		return ErrTurnedAway
	}
	config := base.Clone()
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if err := pass(hello); err != nil || base.GetConfigForClient == nil {
			return nil, err
		}
		return base.GetConfigForClient(hello)
	}
	// A HelloRetryRequest ends the first turn, and the signature then needs another turn.
	config.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if err := pass(hello); err != nil || base.GetCertificate == nil {
			return nil, err
		}
		return base.GetCertificate(hello)
	}
	config.VerifyConnection = func(s tls.ConnectionState) error {
		g.handshakes.WithLabelValues(listener, strconv.FormatBool(s.DidResume)).Inc()
		if base.VerifyConnection == nil {
			return nil
		}
		return base.VerifyConnection(s)
	}
	return config
}

// takeTurn waits for a turn, and reports whether it got one in time.
func (g *Gate) takeTurn(from *address) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.free > 0 {
		g.free--
		return true
	}
	q := g.queues[from]
	if q == nil {
		q = &turnQueue{from: from}
		g.queues[from], q.position = q, g.rotation.PushBack(q)
	}
	granted := make(chan struct{})
	waiter := q.waiting.PushBack(granted)

	g.mu.Unlock()
	select {
	case <-granted:
	case <-time.After(maxWait):
	}
	g.mu.Lock()

	select {
	case <-granted:
		return true
	default:
		g.removeLocked(q, waiter)
		return false
	}
}

// endTurn passes a turn on to the next address.
func (g *Gate) endTurn() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.rotation.Len() == 0 {
		g.free++
		return
	}
	q := g.rotation.Front().Value.(*turnQueue)
	g.rotation.MoveToBack(q.position)
	close(q.waiting.Front().Value.(chan struct{}))
	g.removeLocked(q, q.waiting.Front())
}

func (g *Gate) removeLocked(q *turnQueue, waiter *list.Element) {
	if q.waiting.Remove(waiter); q.waiting.Len() == 0 {
		g.rotation.Remove(q.position)
		delete(g.queues, q.from)
	}
}

// Describe implements [prometheus.Collector].
func (g *Gate) Describe(out chan<- *prometheus.Desc) {
	g.handshakes.Describe(out)
	g.turnedAway.Describe(out)
}

// Collect implements [prometheus.Collector].
func (g *Gate) Collect(out chan<- prometheus.Metric) {
	g.handshakes.Collect(out)
	g.turnedAway.Collect(out)
}
