package deviceactor

import (
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// Messages returns the types that device actors, connections and callers send each other.
func Messages() []wire.Type {
	return []wire.Type{
		wire.Of[*attach]("device.attach"),
		wire.Of[*attachReply]("device.attach.reply"),
		wire.Of[*detach]("device.detach"),
		wire.Of[*featureChange]("device.feature"),
		wire.Of[*subscriptionsChanged]("device.subscriptions"),
		wire.Of[*subscriptionsUnknown]("device.subscriptions-unknown"),
		wire.Of[*reply]("device.reply"),
		wire.Of[*invoke]("device.invoke"),
		wire.Of[*invoked]("device.invoke.reply"),
		wire.Of[*callable]("device.callable"),
		wire.Of[*callableReply]("device.callable.reply"),
		wire.Of[*methodAnswer]("device.method-answer"),
		wire.Of[*commandSettled]("device.command-settled"),
		wire.Of[*commandsReceived]("device.commands"),

		wire.Of[*closeSession]("session.close"),
		wire.Of[*desiredChanged]("session.desired"),
		wire.Of[*identityChanged]("session.identity"),
		wire.Of[*recordAgain]("session.record"),
		wire.Of[*resumeAgain]("session.resume"),
		wire.Of[*recorded]("device.recorded"),
		wire.Of[*undelivered]("device.undelivered"),
		wire.Of[*methodRequest]("session.method"),
		wire.Of[*ingest.TopicRequest]("session.topic-request"),
		wire.Of[*ingest.Command]("session.command"),

		wire.Of[*ToActor]("peer.actor"),
		wire.Of[*ToSession]("peer.session"),
		wire.Of[*Announcement]("peer.sessions"),
	}
}

// Requests returns the types of this package's requests to the devices cores.
func Requests() []registry.RequestType {
	return []registry.RequestType{
		registry.RequestOf[getDeviceInfo]("device.info"),
		registry.RequestOf[getConnected]("device.connected"),
	}
}

// The envelopes of messages to another process.
type (
	// ToActor is a message for the actor of a device or module.
	ToActor struct {
		Entity  string
		Message []byte
	}
	// ToSession is a message of an actor for the client of a session.
	ToSession struct {
		Entity, Session string
		Message         []byte
	}
)

// What a connection tells the actor of a device or module. Session is the id of the
// connection; an actor ignores those that are not the current one.
type (
	// attach asks to make a connection the session. Its credential was verified against
	// the identity with this etag and status.
	attach struct {
		Session  string
		ETag     string
		Status   device.Status
		Expiry   uint32
		Clean    bool
		Commands int
	}
	attachReply struct {
		Outdated  bool // the identity is another one by now
		Beginning Beginning
		Err       *wire.Error
	}
	// detach ends a connection. Expiry, when not nil, takes the place of what it began
	// with.
	detach struct {
		Session string
		At      time.Time
		Expiry  *uint32
	}
	// featureChange says what a client can be sent from now on.
	featureChange struct {
		Session string
		Feature ingest.Feature
		On      bool
		Change  int            // of this session, counted from 1
		Filters *mqtttopic.Set // all generic MQTT subscriptions; nil without any
	}
	// subscriptionsChanged tells the subscriptions of a session. The reply is a reply.
	subscriptionsChanged struct{ Session, Subscriptions string }
	// subscriptionsUnknown tells that the subscriptions may not have been stored.
	subscriptionsUnknown struct{ Session string }
	// commandSettled tells that the client has answered a command.
	commandSettled struct{ Session string }
	// methodAnswer is a client's answer to a method.
	methodAnswer struct {
		RID     string
		Status  int
		Payload []byte
	}
	// undelivered says that a method did not reach the client.
	undelivered struct{ RID string }
	// recorded says where in the log a connection has begun.
	recorded struct {
		Session string
		Offset  int64
	}
	reply struct{ Err *wire.Error }
)

// What others ask the actor of a device or module.
type (
	// invoke asks to have a method run.
	invoke  struct{ Call device.MethodCall }
	invoked struct {
		Status  int
		Payload []byte
		Err     *wire.Error
		// Stalled says that the call was not sent, because the owner has not committed lately.
		Stalled bool
	}
	// callable asks whether a method would reach the client now, on an MQTT topic if one is given.
	callable      struct{ Topic string }
	callableReply struct {
		Yes       bool
		Connected bool
		Filters   *mqtttopic.Set
	}
)

// Size is what the actor's mailbox counts.
func (m *invoke) Size() int { return len(m.Call.Payload) + methodOverhead }

// Size is what the actor's mailbox counts.
func (m *methodAnswer) Size() int { return len(m.Payload) + methodOverhead }

// What an actor tells the connection of its session, beside *ingest.Command and *ingest.TopicRequest.
type (
	closeSession   struct{ Reason string }
	desiredChanged struct {
		Version int64
		Patch   []byte
	}
	// identityChanged asks to verify the credential again.
	identityChanged struct{}
	// recordAgain asks to note the connection again: the log has another one as the newest.
	recordAgain struct{}
	// resumeAgain asks to tell the actor about the session, which it doesn't know.
	resumeAgain   struct{}
	methodRequest struct {
		RID, Name string
		Payload   []byte
	}
)
