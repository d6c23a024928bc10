package mqtt

import (
	"log/slog"
	"net/netip"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

// Options configure a Server. Only Hub is required.
type Options struct {
	Hub        ingest.Hub
	Registrar  ingest.Registrar      // nil: devices cannot register
	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil registers nothing
	Clock      func() time.Time      // nil is time.Now; deadlines of sockets are always real
	Limits     Limits
	Pools      *share.Registry // lists the shared limits; may be nil
	// HandshakeData is the pool for large handshakes, which listeners share. Nil gives the server its own.
	HandshakeData *share.Pool
	// Gate, if not nil, has the server spare slow handshakes and turn excess connections away.
	Gate *connlimit.Gate
	// Generic accepts devices that do not follow Azure's conventions (the setting mqtt.generic).
	Generic bool
	// Broker, if not nil, lets users sign in, and passes generic messages to subscribers (the setting
	// mqtt.broker). It implies Generic.
	Broker bus.Broker
	// MaxMessage is the size limit of a message for the broker. It must be nil without a broker.
	MaxMessage bus.Limit
	// AcceptsUser, if not nil, reports whether a user may connect from an address. Call
	// Server.RecheckUsers when its answers change.
	AcceptsUser func(netip.Addr) bool
	// Logins, if not nil, signs in the clients of shared logins. It must be nil without a broker.
	Logins bus.Logins
	// AcceptsLogin is AcceptsUser for the clients of shared logins.
	AcceptsLogin func(netip.Addr) bool
	// PasswordsWithoutTLS accepts keys and secrets on unencrypted connections.
	PasswordsWithoutTLS bool
	// WrapValues stores a bare value from a generic topic as a JSON object.
	WrapValues bool
	// Refused, if not nil, receives each failed sign-in (unless the client only fell silent
	// or left) and each disconnect that a client's mistake caused. It must not block.
	Refused func(ingest.Refusal)
	// HeldUntil, if not nil, returns the time until which the hub holds back the sync that would
	// acknowledge a new message, or the zero time. Until then, the server reads in batches.
	HeldUntil func() time.Time
}

// Limits bound what clients can make the server hold. A zero field means its
// default.
type Limits struct {
	// Handshakes is how many connections may be between accept and CONNACK;
	// further ones wait in the listen queue. Default 1000.
	Handshakes int
	// HandshakeTime is how long TLS, CONNECT and the hub's answer may take
	// together. Default 10 s.
	HandshakeTime time.Duration
	// Failures is how many refused CONNECTs a minute an address has before its
	// next refusals are delayed. Default 20.
	Failures int
	// FailureDelay is the first delay; each further failure doubles it, up to
	// 32 times. Default 1 s.
	FailureDelay time.Duration
	// ReceiveMaximum is what clients of MQTT 5 are told. Only QoS 2 messages for a broker are held
	// to the limit. Default 64, or 10,000 with a broker.
	ReceiveMaximum int
	// InFlight is how many messages of a connection may wait for the hub before
	// it is no longer read. Default 256.
	InFlight int
	// TwinRequests is how many twin requests of a connection may wait for the
	// hub before it is no longer read. Default 16.
	TwinRequests int
	// OutboundBytes and OutboundPackets bound what waits to be written to a
	// connection; beyond, it is closed. Defaults 256 KiB and 4096.
	OutboundBytes   int
	OutboundPackets int
	// BufferBytes bounds the large buffers of all of the broker's clients. Default 32 MiB.
	BufferBytes int
	// LastReadTime is how long a connection that was taken over, or whose write has failed, may take to
	// handle the packets that have arrived. Default 2 s, which is less than the broker waits.
	LastReadTime time.Duration
	// WriteTime is how long one write may take before the connection is closed.
	// Default 30 s.
	WriteTime time.Duration
	// SessionExpiry caps what clients of MQTT 5 ask for. Default 7 days. The
	// sessions of MQTT 3.1.1 don't expire: their owners don't subscribe again.
	SessionExpiry time.Duration
	// RegistrationTime is how long the connection of a device that registers may stay open.
	// Default 1 hour, because a device polls for as long as its hub is down.
	RegistrationTime time.Duration
}

func (l *Limits) ensureDefaults() {
	def(&l.Handshakes, 1000)
	def(&l.HandshakeTime, 10*time.Second)
	def(&l.Failures, 20)
	def(&l.FailureDelay, time.Second)
	def(&l.ReceiveMaximum, 64)
	l.ReceiveMaximum = min(l.ReceiveMaximum, 1<<16-1)
	def(&l.InFlight, 256)
	def(&l.BufferBytes, 32<<20)
	def(&l.TwinRequests, 16)
	def(&l.OutboundBytes, 256<<10)
	def(&l.OutboundPackets, 4096)
	def(&l.LastReadTime, 2*time.Second)
	def(&l.WriteTime, 30*time.Second)
	def(&l.RegistrationTime, time.Hour)
	def(&l.SessionExpiry, 7*24*time.Hour)
	l.SessionExpiry = min(l.SessionExpiry, (1<<32-2)*time.Second)
}

func def[T int | time.Duration](v *T, d T) {
	if *v <= 0 {
		*v = d
	}
}

// Sizes in bytes. A packet holds a message of the greatest size and the
// greatest topic; other packets than PUBLISH are small.
const (
	maxTopic   = 8 << 10
	maxPacket  = ingest.MaxMessage + maxTopic + 4<<10
	maxControl = 64 << 10 // all but PUBLISH, SUBSCRIBE and UNSUBSCRIBE
	preAuth    = 64 << 10 // what a client may send before it is admitted
)

// packetLimit is maxPacket with room for the largest message that the broker takes.
func (s *Server) packetLimit() int { return maxPacket - ingest.MaxMessage + s.maxMessage.Bytes() }
