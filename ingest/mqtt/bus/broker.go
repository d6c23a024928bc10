package bus

import (
	"context"
	"errors"
	"net/netip"

	"github.com/gemello/gemello/ingest"
)

// Errors of a [Broker], besides ingest.ErrUnauthorized. Any other error means that the broker is
// unavailable for now.
var (
	ErrQuota  = errors.New("a limit of the MQTT broker is reached")
	ErrFilter = errors.New("invalid topic filter")
)

// Hello describes a connection that joins the broker.
type Hello struct {
	Who Principal
	// Secret is a user's password or a login's [Pass.Credential], which the broker verifies. The hub has
	// already admitted a device.
	Secret string
	// ClientID tells the sessions of a user apart. It is empty for a device, which has one session.
	ClientID   string
	CleanStart bool
	// SessionExpiry is how many seconds the session outlives the connection, or device.NeverExpires.
	SessionExpiry uint32
	// Window is the client's Receive Maximum, or 0 if the client names none.
	Window int
	Will   *Will // nil without a will
	// Leaving is set if a device's connection joins only to publish its last messages. Such a connection
	// cannot subscribe, and leaves the stored session to the connection that has taken over.
	Leaving bool

	// The following fields are shown in the lists of clients and refusals.
	Version  string // "3.1", "3.1.1" or "5"
	Listener string // as in ingest.Refusal
	Remote   netip.AddrPort
}

// Broker admits connections to publish and subscribe. It is safe for concurrent use.
type Broker interface {
	// Connect ends an earlier connection of the same session on any node, and returns the session. It may
	// block until ctx ends. The session delivers nothing until [Session.Resume] is called.
	Connect(ctx context.Context, h Hello, out Outlet) (Session, error)
	// HasSession reports whether the broker stores a session of a device. It does not wait. A device
	// that uses only Azure's topics has none, and need not call Connect.
	HasSession(who Principal) bool
}

// Outlet is the connection of a [Session]. Its methods never block, and never call the Session except
// for [Session.Writable]. They may be called before Connect has returned.
type Outlet interface {
	// Send queues the first deliveries for writing, and returns how many it took. If that is not all, it
	// calls Session.Writable when it can take more. Even a connection with nothing to write may take
	// none, for example if its owner's other connections hold too much memory. Send keeps nothing of all.
	Send(all []Delivery) int
	// Close ends the connection. [Session.Close] follows. After ingest.ReasonTakenOver, the connection
	// first publishes the messages that have already arrived.
	Close(ingest.Reason)
}

// Ack is a subscriber's answer to a [Delivery].
type Ack uint8

// The answers of a subscriber.
const (
	Complete Ack = iota // PUBACK, PUBCOMP, or a PUBREC that reports a failure
	Received            // PUBREC; the session sends the PUBREL
)

// Session is what a connection asks of the broker. Only the connection's reader calls its methods,
// except for Writable.
type Session interface {
	// Resumed reports whether an earlier session goes on, and returns its [Farewell.Unreleased].
	Resumed() (unreleased []uint16, ok bool)
	// Resume starts deliveries after CONNACK, and again after each SUBACK.
	Resume()

	// MayPublish reports whether the client may publish to a valid topic, and lists a refusal if not. It
	// does not block.
	MayPublish(topic string) bool
	// Retains reports whether the client's user or device has published the retained message of m's topic,
	// with m's payload and properties. It knows all messages from before Connect, and does not block.
	Retains(m *Message) bool
	// Publish stores messages in their order, and calls done once, when all are durable or have failed.
	// It blocks while the node's buffer is full. It keeps nothing of all, and done must not block.
	Publish(all []Message, done func(error))
	// TryPublish is Publish that never blocks. If it returns false, it has taken no message.
	TryPublish(all []Message, done func(error)) bool

	// Subscribe adds or replaces subscriptions, and pauses deliveries until Resume. It blocks until a
	// persistent session has stored them. refused has nil, or an error that wraps ErrFilter or ErrQuota,
	// for each subscription. After err, the server closes the connection.
	Subscribe(all []Subscription) (refused []error, err error)
	// Subscribed reports whether the session has a subscription with exactly this filter. It does not block.
	Subscribed(filter string) bool
	// Unsubscribe removes subscriptions, and reports for each filter whether it existed. It blocks like
	// Subscribe, but does not pause deliveries.
	Unsubscribe(filters []string) (existed []bool, err error)

	// Acknowledge takes the client's answer, and reports whether a delivery had that packet ID. It does
	// not block.
	Acknowledge(packetID uint16, a Ack) bool
	// HoldsPacketID reports whether a delivery with that ID awaits its answer. It takes no lock, so it
	// may be called from any goroutine and under the connection's lock.
	HoldsPacketID(packetID uint16) bool
	// Writable says that the outlet can take more. It may be called under the connection's lock.
	Writable()

	// Close tells the broker that the connection has ended. It does not block.
	Close(Farewell)
}

// Farewell says how a connection ended.
type Farewell struct {
	Reason ingest.Reason
	// Will is true unless the client has discarded its will with a normal DISCONNECT.
	Will bool
	// SessionExpiry is Hello.SessionExpiry, unless DISCONNECT has changed it.
	SessionExpiry uint32
	// Unreleased are the packet IDs of the client's stored QoS 2 messages whose PUBREL has not arrived.
	Unreleased []uint16
}

// Publisher publishes for a sink or for a user of the admin API. It is safe for concurrent use.
type Publisher interface {
	// Publish stores messages in their order, and returns when all are durable. It checks no rights. It
	// stores none, and the error wraps ingest.ErrInvalid or ingest.ErrTooLarge, if [Check] refuses one.
	Publish(ctx context.Context, from Principal, all []Message) error
}
