package ingest

import (
	"context"
	"crypto/x509"
	"errors"
	"net/netip"
	"time"

	"github.com/gemello/gemello/device"
)

// Errors that a Hub answers with. A protocol maps each to its own code; any
// other error means that the hub is unavailable for now (MQTT CONNACK 3).
var (
	ErrUnauthorized = errors.New("not authorized")
	ErrNotFound     = errors.New("not found")
	ErrTooLarge     = errors.New("too large")
	ErrInvalid      = errors.New("invalid request")
	ErrPrecondition = errors.New("the twin's version does not match")
	ErrClosed       = errors.New("the client's connection is closed")
)

// Credentials are what a client showed when it connected. Token is the SAS text
// as received; PeerCertificates is the TLS chain, leaf first. DeviceID and
// ModuleID come from the client id (azure-iot-wire 1.5), Host from the user name.
// A generic MQTT client has its DeviceID in the user name, and sends Key, the
// base64 text of the device's own key, instead of Token.
type Credentials struct {
	Protocol         string // "mqtt", "mqttws", "amqp", "amqpws", "https"
	DeviceID         string
	ModuleID         string
	Host             string
	ModelID          string
	Agent            string // DeviceClientType or User-Agent
	Token            string
	Key              string
	PeerCertificates []*x509.Certificate
	Remote           netip.AddrPort
	Silence          time.Duration // after which the client counts as lost; 0: it has no session
	Commands         int           // that the client takes before it has settled one; 0: it doesn't say
	CleanStart       bool          // an earlier session of the client ends
	SessionExpiry    uint32        // seconds that this one outlives its connection, or device.NeverExpires
}

// Hub admits sessions. Connect is called from the connection's own goroutine
// and may block until ctx ends. It closes an earlier connection of the client with
// ReasonTakenOver.
type Hub interface {
	Connect(ctx context.Context, c Credentials, s Session) (Link, error)
}

// Reason says why a session ends; protocols map it to their codes and metrics
// use it as a label.
type Reason string

// Reasons of a disconnect.
const (
	ReasonClient    Reason = "client"     // the client disconnected
	ReasonLost      Reason = "lost"       // the connection broke or went silent
	ReasonTakenOver Reason = "taken_over" // a newer connection of the same identity
	ReasonExpired   Reason = "expired"    // its token expired
	ReasonDisabled  Reason = "disabled"   // the identity was disabled, deleted or re-keyed
	ReasonProtocol  Reason = "protocol"   // it broke the protocol
	ReasonForbidden Reason = "forbidden"  // it used a topic that is not its own
	ReasonTooLarge  Reason = "too_large"  // it exceeded a size limit
	ReasonShutdown  Reason = "shutdown"   // the node stops
	ReasonSlow      Reason = "slow"       // it did not read what was sent to it
	ReasonBusy      Reason = "busy"       // the hub could not take its message; it may try again
)

// Session is what the hub may do to a live connection. Its methods never block
// and may be called from any goroutine, also before Connect has returned.
type Session interface {
	// Close ends the connection for the reason given; it is idempotent.
	Close(Reason)
	// DesiredChanged delivers a patch of desired properties that already
	// carries $version; it is dropped when the client has not subscribed.
	DesiredChanged(version int64, patch []byte)
	// Method asks the client to run a method. rid has at most 16 letters and digits;
	// payload is JSON and not changed any more.
	// false means that the request can't reach the client: it is not
	// subscribed, its connection ends, or it takes no message of that size.
	Method(rid, name string, payload []byte) bool
	// Command delivers a command under its lock. false means that it can't reach
	// the client for now: it stays locked, and is delivered again afterwards.
	Command(c Command) bool
}

// Command is a cloud-to-device message on its way to a client. Bag is canonical;
// neither it nor Body is changed any more. Packet numbers the delivery, from 1, as
// long as the client has not answered, also on its next connections: there Again is
// set, as the client may have the command already.
type Command struct {
	Lock   string
	Topic  string // MQTT topic; set only for a client whose TopicLink.Filters match it
	Bag    string
	Body   []byte
	Packet uint16
	Again  bool

	Sequence   int64 // rises with each command of a device
	Enqueued   time.Time
	Deliveries int // with this one
}

// Feature is what a client can be sent beside answers, once it asks for it.
type Feature uint8

// The features.
const (
	FeatureMethods  Feature = iota // direct methods
	FeatureCommands                // cloud-to-device messages
	Features                       // how many there are
)

// Message is one piece of telemetry. Bag is the canonical property bag; Body and
// Bag belong to the hub from the call on.
type Message struct {
	Body []byte
	Bag  string
}

// Link is what an admitted session asks of the hub. done callbacks run on any
// goroutine, exactly once, also after Close; they must not block.
type Link interface {
	// ID names the session uniquely over all nodes and restarts.
	ID() string
	// Expires is when the credential ends; the zero time means never.
	Expires() time.Time
	// Renew takes a new token in place of what the client was admitted by. An error
	// leaves all as it was.
	Renew(ctx context.Context, token string) error
	// Resumed returns the subscriptions of an earlier session that goes on; ok is
	// false when a new one begins.
	Resumed() (subscriptions string, ok bool)
	// Subscribed keeps all that the client has subscribed to, in a form that the
	// protocol alone reads and of at most device.MaxSubscriptions bytes, for the next
	// connection of a session that outlives this one. done's nil says that it also
	// outlives the hub's process.
	Subscribed(subscriptions string, done func(error))
	// Expire changes how many seconds the session outlives its connection. Close
	// follows.
	Expire(seconds uint32)
	// Publish appends telemetry to the device log and calls done after the log
	// has acknowledged it with acks=all, or with the error that refused it. It
	// blocks while the node is over its buffer limits: that is how a fast
	// sender is slowed down.
	Publish(m Message, done func(error))
	// PublishAll is Publish for messages that come together, in their order. done is called
	// once: with nil when the log has all of them.
	PublishAll(all []Message, done func(error))
	// Twin answers with {"desired":{…},"reported":{…}} as azure-iot-wire 2.4 has it.
	Twin(done func(body []byte, err error))
	// PatchReported merges a JSON patch; version is the new reported version. With
	// an ifVersion above 0 the patch depends on the reported version being that
	// one, else the error is ErrPrecondition.
	PatchReported(patch []byte, ifVersion int64, done func(version int64, err error))
	// MethodResponse is the client's answer to a method; payload belongs to the
	// hub from the call on. A rid that no call has is dropped and counted.
	MethodResponse(rid string, status int, payload []byte)
	// Ready says that the client has subscribed to a feature, or has taken a
	// session up again that had, or no longer has. It does not block.
	Ready(f Feature, on bool)
	// Settle ends the delivery of the command that has the lock; the error says
	// that the lock is not in force any more.
	Settle(lock string, o device.Outcome, done func(error))
	// Close tells the hub that the connection has ended. will is published as
	// telemetry first, when not nil.
	Close(r Reason, will *Message)
	// Will publishes a will that was to wait. Close came before.
	Will(m Message)
}

// TryPublisher is a Link that can take telemetry from a goroutine that must not block.
type TryPublisher interface {
	// TryPublish is PublishAll that never waits. If a rate limit or a full buffer would delay the
	// messages, it takes none, does not call done and returns false. It does not keep the slice.
	TryPublish(all []Message, done func(error)) bool
}
