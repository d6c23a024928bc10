package mqtt

import (
	"context"
	"crypto/rand"
	"fmt"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// This file holds the connections of users: people and applications that sign in with a user's name
// and secret. The broker verifies the secret. A user has no ingest.Link, so none of its packets may
// reach the code for Azure's topics.

// maxUserClientID is the length of the longest client ID of a user, in bytes.
const maxUserClientID = 256

// admitUser finishes the handshake of a user. It returns the errors of Server.admit.
func (s *Server) admitUser(ctx context.Context, c *conn, msg *connect, budget *connlimit.Budget, confidential bool) error {
	c.clientID = bus.Principal{Kind: bus.User, Name: visible(msg.userName)}.String()
	if err := s.checkUser(c, msg, confidential); err != nil {
		return err
	}

	m := newMember(msg)
	m.user, m.clientID = msg.userName, msg.clientID
	return s.admitMember(ctx, c, msg, budget, m, msg.password)
}

// admitMember joins the broker for a user or a shared login. It returns the errors of Server.admit.
func (s *Server) admitMember(ctx context.Context, c *conn, msg *connect, budget *connlimit.Budget, m *member, secret string) error {
	will, err := msg.busWill()
	if err != nil {
		return refuseWillTopic.withCause("the MQTT will for the topic %s cannot be published: %w", visible(msg.willTopic), err)
	}
	if m.clientID == "" {
		msg.assignedID = "auto-" + rand.Text()
		m.clientID = msg.assignedID
	}
	c.member = m
	c.negotiate(msg)
	present, err := c.join(ctx, bus.Hello{Secret: secret, CleanStart: msg.clean, Will: will})
	if err != nil {
		return &refusalCause{refusalOf(err), err}
	}
	budget.Lift()
	if err := s.register(c, msg, present); err != nil {
		return err
	}
	s.closeIfFiltered(c) // the filter may have changed before the connection was listed
	return nil
}

// checkUser returns why a user is refused whatever its secret is, or nil.
func (s *Server) checkUser(c *conn, msg *connect, confidential bool) error {
	switch {
	case s.broker == nil:
		return refuseNoBroker.withCause("the MQTT password is a user's secret, but users can sign in only with mqtt.broker: true; set that key on a hub, or sign in as a device")
	case !confidential:
		return refuseUnencrypted.withCause("a user can sign in only over TLS; connect to the port of listeners.mqtts, or set mqtt.passwords_without_tls: true on a trusted network; rotate the secret if it was sent over an untrusted network")
	case !s.acceptsAddress(c, false):
		return refuseFiltered.withCause("the IP filter rejects the address for the target service; check the rules with gemello ipfilter list, and add an accept rule if the address is yours")
	case msg.userName == "" || secret.MatchString(msg.userName):
		return refuseUserName.withCause("the MQTT user name is missing or looks like a secret; use the user's name as the user name and its secret as the password")
	case len(msg.clientID) > maxUserClientID:
		return refuseClientID.withCause("the MQTT client ID has %d bytes; at most %d are allowed", len(msg.clientID), maxUserClientID)
	}
	return checkClientID(msg)
}

// checkClientID returns why a user or a shared login cannot have a session with its client ID, or nil.
func checkClientID(msg *connect) error {
	switch {
	case msg.clientID == "" && !msg.clean && msg.level != level5: // [MQTT-3.1.3-8]
		return refuseClientID.withCause("a persistent MQTT 3.1.1 session needs a client ID; set a client ID, or ask for a clean session")
	case containsUserSecret.MatchString(msg.clientID):
		return refuseClientID.withCause("the MQTT client ID contains a secret, which other users could see in the list of clients; choose another client ID")
	}
	return nil
}

func (s *Server) acceptsAddress(c *conn, ofLogin bool) bool {
	accepts := s.acceptsUser
	if ofLogin {
		accepts = s.acceptsLogin
	}
	return accepts == nil || accepts(ingest.AddrPort(c.nc.RemoteAddr()).Addr())
}

func (s *Server) closeIfFiltered(c *conn) {
	if !s.acceptsAddress(c, c.isLogin()) {
		c.Close(ingest.ReasonDisabled)
	}
}

// RecheckUsers disconnects the users and the clients of shared logins whose addresses are no longer accepted.
func (s *Server) RecheckUsers() {
	if s.broker == nil {
		return
	}
	s.each(func(c *conn) {
		c.mu.Lock()
		user := c.isUser()
		c.mu.Unlock()
		if user {
			s.closeIfFiltered(c)
		}
	})
}

// sessionName tells the sessions of all users and devices apart, and is safe to log.
func (c *conn) sessionName() string {
	if c.isUser() {
		return fmt.Sprintf("%s (%s)", c.clientID, visible(c.member.clientID))
	}
	return c.clientID
}

// publishAsUser passes a user's message to the broker. MQTT 3.1.1 has no way to refuse a message but to
// disconnect, after which the client would send it again, so a refused message is acknowledged there.
func (c *conn) publishAsUser(p publication) error {
	topic, invalid := c.member.checkTopic(p.topic)
	switch {
	case invalid != nil && isBridgeState(topic):
		return c.acknowledge(p, codeSuccess)
	case invalid != nil && mqtttopic.IsAzure(topic):
		return c.drop(errForbiddenTopic, p, invalid.Error())
	case invalid != nil:
		return c.drop(errInvalidTopic, p, invalid.Error())
	case !c.member.session.MayPublish(topic): // lists the refusal
		return c.drop(errForbiddenTopic, p, "")
	}
	m, err := p.busMessage(topic)
	if err != nil {
		return err
	}
	if size := len(m.Payload) + len(m.Properties); !c.s.maxMessage.Allows(size) {
		return c.dropOversized(errMessageSize, p, size)
	}
	isNew := c.replay == nil || !c.isLogin() || !c.isRepeat(m, p)
	g, err := c.reserve(p)
	if err != nil {
		return err
	}
	g.share(m)
	if g.mapped && isNew {
		g.published = append(g.published, p.generic(topic))
	}
	return nil
}
