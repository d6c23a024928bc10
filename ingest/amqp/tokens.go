package amqp

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// Plain implements peer.Handler. The user name is ID@sas.HUB or POLICY@sas.root.HUB with a token as
// the password, or the name of a policy with the policy's key as the password.
func (n *connection) Plain(ctx context.Context, name, password string) error {
	id, hub, ok := strings.Cut(name, "@sas.")
	switch {
	case id == "":
		return errors.New("the SASL user name must be DEVICE@sas.HUB, POLICY@sas.root.HUB or the name of a shared access policy")
	case !ok:
		return n.takeKey(name, password)
	}
	if strings.HasPrefix(hub, "root.") {
		_, err := n.takePolicy(path(commandsAddress), password)
		return err
	}
	dev, module, _ := strings.Cut(id, "/")
	return verdict(n.take(ctx, n.signerOf(ctx, identity{dev, module}, password), password))
}

// putToken keeps a token for the links that will come, and prolongs those that there are.
func (n *connection) putToken(audience, _, token string, done func(error)) {
	if id, ok := parseAudience(audience); ok {
		n.signIn(inAnyOrder, func(ctx context.Context) {
			done(verdict(n.take(ctx, n.signerOf(ctx, holderOf(id, token), token), token)))
		})
		return
	}
	replaced, err := n.takePolicy(segmentsOf(audience), token)
	if !replaced {
		done(verdict(err))
		return
	}
	n.signIn(n.inOrderOf(identity{}), func(context.Context) {
		n.renewShared()
		done(verdict(err))
	})
}

// verdict tells a token that is refused, after which SDKs give up, from a hub that can't look at it
// now, which they ask again.
func verdict(err error) error {
	if err == nil || errors.Is(err, ingest.ErrUnauthorized) {
		return err
	}
	return condition(err)
}

// take verifies a token of a device. Its session begins with its first link, which says what
// model the device is.
func (n *connection) take(ctx context.Context, id identity, token string) error {
	n.mu.Lock()
	d := n.devices.get(id)
	n.mu.Unlock()
	var err error
	if d != nil {
		err = n.renew(ctx, d, token)
	} else {
		err = n.s.verify(ctx, n.credentials(id, token))
	}
	if err == nil {
		err = n.conn.TrustDevice(id.device)
	}
	if err != nil {
		n.s.tellRefused(n.conn, n.protocol, id, err)
		return err
	}
	n.mu.Lock()
	n.tokens[id.clone(&n.s.ids)] = token
	n.mu.Unlock()
	if id.module == "" && isOfPolicy(token) {
		n.renewModules(id.device, token)
	}
	return n.noteGateway(ctx, id, token)
}

// trustCertificate authenticates the connection by the device that its certificate names. A device
// with a certificate sends no token, and may attach its first link long after it has connected. If
// the certificate's common name is not the device's ID, only a link can identify the device.
func (n *connection) trustCertificate() {
	ctx, cancel := context.WithTimeout(context.Background(), signInTime)
	defer cancel()
	dev, module, _ := strings.Cut(n.conn.Certificates()[0].Subject.CommonName, "/")
	if n.s.verify(ctx, n.credentials(identity{dev, module}, "")) == nil {
		_ = n.conn.TrustDevice(dev) // a refused connection ends with the handshake timeout
	}
}

// credentials are those of a device. Without a token the certificate of the connection stands for
// it.
func (n *connection) credentials(id identity, token string) ingest.Credentials {
	c := ingest.Credentials{
		Protocol: n.protocol, DeviceID: id.device, ModuleID: id.module, Token: token, Remote: n.conn.Remote(),
		Silence: n.conn.Idle(), Commands: 1,
	}
	if token == "" {
		c.PeerCertificates = n.conn.Certificates()
	}
	if o := n.conn.Opened(); o != nil {
		c.Host = o.Hostname
	}
	return c
}

// takePolicy takes a token that names no device. By the rights of its policy it stands for a back end,
// for all devices, or for both. takePolicy reports whether the token has replaced an earlier token for
// all devices.
func (n *connection) takePolicy(audience []string, token string) (replaced bool, err error) {
	err = n.admitService(audience, token)
	if n.s.verifyShared != nil && n.s.verifyShared(token, n.conn.Remote()) == nil {
		replaced = n.share(token)
		if errors.Is(err, ingest.ErrUnauthorized) {
			return replaced, nil
		}
	}
	if err != nil {
		n.s.tellRefused(n.conn, n.protocol, identity{}, err)
	}
	return replaced, err
}

// share makes a token that of all devices without one of their own. The SDK for .NET puts no other
// when a connection string names a policy.
func (n *connection) share(token string) (replaced bool) {
	n.conn.Trust()
	n.mu.Lock()
	defer n.mu.Unlock()
	replaced, n.shared = n.shared != "", token
	return replaced
}

// renewShared extends the sessions that have no token of their own.
func (n *connection) renewShared() {
	n.mu.Lock()
	var sessions []*deviceSession
	for d := range n.devices.all() {
		if n.tokens[d.id] == "" {
			sessions = append(sessions, d)
		}
	}
	token := n.shared
	n.mu.Unlock()
	n.renewAll(sessions, token)
}

// renewAll extends sessions with a token that they share. There may be thousands of sessions, so each
// has a timeout of its own.
func (n *connection) renewAll(sessions []*deviceSession, token string) {
	var workers sync.WaitGroup
	for part := range slices.Chunk(sessions, len(sessions)/ownSignIns+1) {
		workers.Go(func() {
			for _, d := range part {
				n.mu.Lock()
				ended := d.forgotten
				n.mu.Unlock()
				if ended {
					continue
				}
				ctx, cancel := context.WithTimeout(context.Background(), signInTime)
				if err := n.renew(ctx, d, token); err != nil { // it ends with the token before, and the others go on
					n.s.tellRefused(n.conn, n.protocol, d.id, err)
				}
				cancel()
			}
		})
	}
	workers.Wait()
}

// renew replaces the token of a session.
func (n *connection) renew(ctx context.Context, d *deviceSession, token string) error {
	if err := d.link.Renew(ctx, token); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.noteExpiryLocked(d)
	return nil
}

// takeKey signs a back end in with the name and the key of a policy.
func (n *connection) takeKey(policy, key string) error {
	if n.s.service == nil {
		return ingest.ErrUnauthorized
	}
	admitted, err := n.s.service.AdmitKey(policy, key, n.conn.Remote())
	if err != nil {
		n.s.tellRefused(n.conn, n.protocol, identity{}, err)
		return err
	}
	n.conn.Trust()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.service = newServiceSession(n, admitted) // SASL comes before any token
	return nil
}

// admitService lets a back end in, or prolongs its stay.
func (n *connection) admitService(audience []string, token string) error {
	if n.s.service == nil {
		return ingest.ErrUnauthorized
	}
	admitted, err := n.s.service.Admit(token, audience, n.conn.Remote())
	if err != nil {
		return err
	}
	n.conn.Trust()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.service == nil {
		n.service = newServiceSession(n, nil)
	}
	if !n.service.renew(audience, admitted) {
		return peer.Errorf(peer.LimitExceeded, "a connection can have tokens for at most %d audiences", maxAudiences)
	}
	return nil
}
