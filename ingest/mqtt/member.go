package mqtt

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// member is the state that Options.Broker adds to a connection.
//
// A user joins the broker during the handshake, and so does a device with a generic sign-in. A device
// with Azure's sign-in joins only when it needs the broker, so that a fleet which uses only Azure's
// topics costs the broker nothing. Such a device has no member until then, unless it speaks MQTT 5,
// whose CONNECT sets limits that the member must remember.
type member struct {
	// Set by the handshake.
	user           string      // or the name of a shared login; empty for a device
	gateway        bus.Gateway // nil unless the client uses a shared login
	clientID       string      // of a user
	generic        bool        // a device has signed in without Azure's user name
	receiveMaximum int         // of the client; 0 if it names none

	// session is nil until the connection joins. The reader sets it under conn.mu.
	session bus.Session

	// Owned by the reader.
	received   receivedAliases
	aliases    charged // for received
	packet     charged // for a large read buffer
	inherited  int     // unreleased packet IDs that an earlier connection has left
	topic      string  // of the latest message, because most clients repeat their topics
	topicError error   // of bus.CheckTopic(topic)

	// Guarded by conn.mu.
	sent    sentAliases
	writes  charged // for what has not been written yet
	largest int     // size of the largest delivery, by which the connection may exceed Limits.OutboundBytes
	blocked bool    // Send has left deliveries to the session
	// unacked holds the packet IDs of deliveries that count toward the client's Receive Maximum. It is
	// nil unless the deliveries share that limit with cloud-to-device messages.
	unacked map[uint16]struct{}
}

func newMember(msg *connect) *member {
	return &member{
		generic: msg.generic, receiveMaximum: int(msg.props.receiveMaximum),
		sent: sentAliases{limit: min(msg.props.topicAliasMax, maxAliases)},
	}
}

// isUser reports whether the client is a user or uses a shared login.
func (c *conn) isUser() bool { return c.member != nil && c.member.user != "" }

func (c *conn) isLogin() bool { return c.member != nil && c.member.gateway != nil }

// brokerSession returns the connection's session in the broker, or nil. The caller must be the reader,
// or hold conn.mu.
func (c *conn) brokerSession() bus.Session {
	if c.member == nil {
		return nil
	}
	return c.member.session
}

// principal returns the user, shared login or device that has signed in.
func (c *conn) principal() bus.Principal {
	if c.isLogin() {
		return bus.Principal{Kind: bus.Login, Name: c.member.user}
	}
	if c.isUser() {
		return bus.Principal{Kind: bus.User, Name: c.member.user}
	}
	return bus.Principal{Kind: bus.Device, Name: c.clientID}
}

// join connects to the broker, and reports whether an earlier session goes on. The caller fills in
// the fields of h that only the CONNECT packet has.
func (c *conn) join(ctx context.Context, h bus.Hello) (resumed bool, err error) {
	if c.isClosing() { // joining would end the connection that has taken over from this one
		return false, ingest.ErrClosed
	}
	m := c.member
	if m == nil {
		m = &member{}
	}
	h.Who, h.ClientID, h.SessionExpiry, h.Window = c.principal(), m.clientID, c.expiry, m.receiveMaximum
	h.Version, h.Listener, h.Remote = c.version(), c.listener, ingest.AddrPort(c.nc.RemoteAddr())
	h.Leaving = c.lastRead.Load() != nil
	sharesWindow := !c.isUser() && m.receiveMaximum > 0
	if sharesWindow {
		h.Window = max(m.receiveMaximum-1, 1) // leaves room for a cloud-to-device message
	}
	session, err := c.s.broker.Connect(ctx, h, c)
	if err != nil {
		return false, err
	}
	earlier, resumed := session.Resumed()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.member, m.session, m.inherited = m, session, len(earlier)
	if sharesWindow {
		m.unacked = map[uint16]struct{}{}
	}
	for _, id := range earlier {
		c.unreleased.repeats(id)
	}
	return resumed, nil
}

func (c *conn) version() string {
	switch {
	case c.level == level5:
		return "5"
	case c.mqtt31:
		return "3.1"
	}
	return "3.1.1"
}

// joinAtConnect joins the broker for a device that the hub has admitted, if the device needs the broker
// from the start. It reports whether CONNACK says that a session is present.
func (c *conn) joinAtConnect(ctx context.Context, msg *connect) (present bool, err error) {
	if c.s.broker == nil {
		return c.resumed, nil
	}
	will, _ := msg.busWill() // a will that the broker refuses is still the device's telemetry
	// HasSession says no while the broker loads, but the hub's half of the session has the generic filters too.
	stored := c.storedBrokerSubscriptions()
	subscribes := msg.generic || len(stored) > 0
	if !subscribes && will == nil && !c.s.broker.HasSession(c.principal()) {
		return c.resumed, nil
	}
	if will != nil && c.will != nil {
		will.Bag = c.will.Bag
		if !slices.Equal(c.will.Body, will.Message.Payload) {
			will.Telemetry = c.will.Body
		}
	}
	resumed, err := c.join(ctx, bus.Hello{CleanStart: !c.resumed, Will: will})
	if err == nil && resumed {
		if err = c.addMissingSubscriptions(stored); err != nil {
			c.leaveBroker(ingest.ReasonBusy, false)
		}
	}
	if err != nil {
		return false, &refusalCause{refusalOf(err), fmt.Errorf("cannot join the MQTT broker: %w", err)}
	}
	// A device that is told of a session does not subscribe again, so its generic filters need both halves.
	return c.resumed && (resumed || !subscribes), nil
}

// ensureJoined joins the broker for a device with Azure's sign-in that uses its first generic topic.
func (c *conn) ensureJoined() error {
	if c.brokerSession() != nil {
		return nil
	}
	c.mayWait()
	ctx, cancel := context.WithTimeout(context.Background(), c.s.limits.HandshakeTime)
	defer cancel()
	if _, err := c.join(ctx, bus.Hello{CleanStart: !c.resumed}); errors.Is(err, ingest.ErrClosed) {
		return errLost
	} else if err != nil {
		c.s.tellRefused(c, errHubBusy.label, fmt.Errorf("%w because the device cannot join the MQTT broker: %w", ingest.ErrDisconnected, err))
		return c.withDetail(errHubBusy, []byte(err.Error()))
	}
	c.member.session.Resume()
	return nil
}

// leaveBroker ends the connection's part in the broker. will is false if the client's will is void.
func (c *conn) leaveBroker(reason ingest.Reason, will bool) {
	if session := c.brokerSession(); session != nil {
		session.Close(bus.Farewell{Reason: reason, Will: will, SessionExpiry: c.expiry, Unreleased: c.storedUnreleased()})
	}
}

// storedUnreleased returns the packet IDs of the QoS 2 messages that are stored but not released. It
// waits a short time for messages that are being stored, which the client will send again.
func (c *conn) storedUnreleased() []uint16 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.unreleased.n == 0 || c.expiry == 0 {
		return nil
	}
	late := false
	timer := time.AfterFunc(closeGrace, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		late = true
		c.space.Broadcast()
	})
	defer timer.Stop()
	for c.queue.n > 0 && !late {
		c.space.Wait()
	}
	for i := range uint64(c.queue.n) {
		if e := c.queue.at(c.queue.base + i); e.qos == 2 && !e.done {
			c.unreleased.remove(e.id)
		}
	}
	return c.unreleased.sorted()
}

// busWill returns the will that subscribers get, or nil if the client has no will. The error says why
// the broker cannot publish the will.
func (c *connect) busWill() (*bus.Will, error) {
	if !c.hasWill || isBridgeState(string(c.willTopic)) {
		return nil, nil
	}
	m := bus.Message{
		Topic: string(c.willTopic), Payload: slices.Clone(c.willPayload), QoS: c.willQoS, Retain: c.willRetain,
		Properties: c.willProps.appendForwarded(nil), Expiry: c.willProps.messageExpiry, Expires: c.willProps.has(propMessageExpiry),
	}
	if err := bus.Check(&m); err != nil {
		return nil, err
	}
	if !c.willProps.validResponseTopic() {
		return nil, errors.New("the response topic is empty, or contains + or #")
	}
	return &bus.Will{Message: m, Delay: c.willProps.willDelay}, nil
}
