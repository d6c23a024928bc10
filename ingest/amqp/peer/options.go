package peer

import (
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

// Options configure a Server. Only Handler is required.
type Options struct {
	// Handler makes the one of a connection, whose protocol is "amqp" or "amqpws".
	Handler    func(c *Conn, protocol string) Handler
	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil registers nothing
	Clock      func() time.Time      // nil is time.Now; deadlines of sockets are always real
	Limits     Limits
	Pools      *share.Registry // lists the shared limits; may be nil
	// HandshakeData is the pool for large handshakes, which listeners share. Nil gives the server its own.
	HandshakeData *share.Pool
	// Gate, if not nil, has the server spare slow handshakes and turn excess connections away.
	Gate *connlimit.Gate
	// Refused is told of each connection that fails before it was opened; nil: nobody is.
	Refused func(ingest.Refusal)
}

// Limits bound what peers can make the server hold. A zero field means its default.
type Limits struct {
	// Connections is how many connections devices may have signed in on. Default 100,000.
	Connections int
	// Handshakes is how many connections may be between accept and open. Default 1000.
	Handshakes int
	// HandshakeTime is how long TLS, SASL and open may take together. Default 10 s.
	HandshakeTime time.Duration
	// Handshake is what a peer may send until it is trusted, in bytes. Default 256 KiB.
	Handshake int64
	// Links is how many links a trusted connection may have, and Untrusted another.
	// Defaults 8192 and 64.
	Links, Untrusted int
	// Unsettled is how many bytes of messages may wait for the handler; beyond, a connection is
	// no longer read. Default 4 MiB.
	Unsettled int
	// Unfinished is how many bytes a connection may have sent of messages whose last frame has not
	// come. Only reading on can finish them, so the link that adds more is ended. Default 16 MiB.
	Unfinished int
	// Shared is how many bytes all connections together may hold of messages that came in several
	// frames, beyond ownRoom each. The link that adds more is ended. Half as many
	// bytes may wait in the pooled queues of all connections, beyond ownQueued each. Default 64 MiB.
	Shared int64
	// Outbound bounds what waits to be written to a peer. Default 1 MiB.
	Outbound int
	// WriteTime is how long one write may take. Default 30 s.
	WriteTime time.Duration
	// Idle is after how long a silent peer counts as lost. Default 4 min.
	Idle time.Duration
}

func (l *Limits) ensureDefaults() {
	def(&l.Connections, 100_000)
	def(&l.Handshakes, 1000)
	def(&l.HandshakeTime, 10*time.Second)
	def(&l.Handshake, 256<<10)
	def(&l.Links, 8192)
	def(&l.Untrusted, 64)
	def(&l.Unsettled, 4<<20)
	def(&l.Unfinished, 16<<20)
	def(&l.Shared, 64<<20)
	def(&l.Outbound, 1<<20)
	def(&l.WriteTime, 30*time.Second)
	def(&l.Idle, 4*time.Minute)
}

func def[T int | int64 | time.Duration](v *T, d T) {
	if *v <= 0 {
		*v = d
	}
}

// Frames: what peers may send at once, and how many of them a session may have under way.
const (
	maxFrame       = 64 << 10
	incomingWindow = 2048
)

// Sessions of a connection. Azure's SDK for Java begins one for each of up to 1,000 devices before
// the first has signed in, and one for $cbs. One without links takes some 200 bytes.
const (
	maxSessions       = 4096
	untrustedSessions = 1024
)
