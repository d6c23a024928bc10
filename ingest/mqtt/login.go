package mqtt

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/connlimit"
)

// This file holds the clients of shared logins. Once such a client has signed in, its connection is that
// of a user (user.go), except that sensor rules see its messages.

// attempt returns what a client shows to use a shared login. It reports false for a client that signs in
// by Azure's conventions or with a certificate alone.
func (c *conn) attempt(msg *connect) (a bus.Attempt, ok bool) {
	a = bus.Attempt{Name: msg.userName, Password: msg.password, ClientID: msg.clientID, From: ingest.AddrPort(c.nc.RemoteAddr()).Addr()}
	if a.Name == "" {
		return a, c.mayBeAnonymous() && !credential.IsToken(a.Password)
	}
	return a, msg.generic
}

// mayBeAnonymous is false for a WebSocket. Any web page can open one, so the address of a browser proves nothing.
func (c *conn) mayBeAnonymous() bool { return c.listener != "https" }

// admitPlain finishes the handshake of a client that may use a shared login. asDevice admits the client
// as a device instead. A device may have the name of a login, and then the password tells them apart.
func (s *Server) admitPlain(ctx context.Context, c *conn, msg *connect, budget *connlimit.Budget, confidential, certified bool, asDevice func() error) error {
	a, ok := c.attempt(msg)
	if !ok || (certified && a.Password == "") {
		return asDevice()
	}

	// Firmware often sends a default name and password. Such a client could get in without them anyway.
	if c.mayBeAnonymous() && !isGeneratedKey(a.Password) && s.logins.IsStranger(ctx, a) {
		a.Name, a.Password = "", ""
	}

	_, notKey := credential.ParseKey(a.Password)
	mayBeDevice := validID(a.Name) && (notKey == nil || certified)
	if !s.logins.Claims(ctx, a, mayBeDevice) {
		if a.Name != "" {
			return asDevice()
		}
		c.clientID = visible(msg.client())
		return refuseUserName.withCause("the MQTT user name is missing; use the device ID as the user name and the device's key as the password, or admit the client's network with gemello mqtt logins set NAME --anonymous NETWORK")
	}

	pass, refused := s.signIn(ctx, c, a, confidential)
	if refused != nil && mayBeDevice && confidential {
		if err := asDevice(); !errors.Is(err, device.ErrNotFound) {
			return err
		}
	}

	who := bus.Principal{Kind: bus.Login, Name: visible(a.Name)}
	if refused != nil {
		c.clientID = strings.TrimSpace(who.String())
		return refused
	}

	who.Name = pass.Name
	c.clientID = who.String()
	if err := checkClientID(msg); err != nil {
		return err
	}

	m := newMember(msg)
	m.user, m.clientID, m.gateway = pass.Name, shortClientID(msg.clientID), pass.Gateway
	return s.admitMember(ctx, c, msg, budget, m, pass.Credential)
}

// isGeneratedKey reports whether a password has the form of the keys that the hub makes. Its client is a deleted or
// mistyped device, whose telemetry an anonymous login would acknowledge and drop.
func isGeneratedKey(password string) bool {
	const generatedBytes = 32
	key, err := base64.StdEncoding.DecodeString(password)
	return err == nil && len(key) == generatedBytes
}

// signIn returns a client's pass, or its refusal.
func (s *Server) signIn(ctx context.Context, c *conn, a bus.Attempt, confidential bool) (bus.Pass, error) {
	switch {
	case !confidential && a.Name != "":
		return bus.Pass{}, refuseUnencrypted.withCause("a shared login accepts its password only over TLS; connect to the port of listeners.mqtts, or set mqtt.passwords_without_tls: true on a trusted network")
	case !s.acceptsAddress(c, true):
		return bus.Pass{}, refuseFiltered.withCause("the IP filter rejects the address, which a shared login needs for both devices and service; check the rules with gemello ipfilter list, and add an accept rule if the address is yours")
	}

	pass, err := s.logins.SignIn(ctx, a)
	if err != nil {
		return pass, &refusalCause{refusalOf(err), err}
	}
	return pass, nil
}

// shortClientID returns the name of a client ID's session. Each message repeats that name in the broker's
// log, so the end of a long client ID is replaced by a hash.
func shortClientID(id string) string {
	if len(id) <= maxUserClientID {
		return id
	}
	hash := fmt.Sprintf("-%x", sha256.Sum256([]byte(id)))
	return strings.ToValidUTF8(id[:maxUserClientID-len(hash)], "") + hash
}

// submitForSensors passes the messages of a shared login to the sensor rules, and then to the broker.
func (c *conn) submitForSensors(g *gathered) {
	done := c.completer(g.first, len(g.shared), true)

	c.leaveWorker()
	c.member.gateway.Store(g.published, done)
	c.publishShared(g.shared, done)
}
