package amqp

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
	"github.com/gemello/gemello/internal/edgewire"
)

// An edge gateway puts only its own token, and then attaches the links of its children and modules.
// The first such link starts the gateway's own session, even if the gateway attaches no link for
// itself. That session carries the others, which end when it ends.

// carrier is the ingest.Link of a session that may be a gateway's.
type carrier interface {
	// Carry is Connect for an identity that the gateway may act for.
	Carry(ctx context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error)
}

// maxGateways bounds the edge devices on one connection whose tokens are tried for an identity
// without a token. A gateway needs one.
const maxGateways = 4

// signerOf returns the identity whose session a token belongs to. A token for $edgeHub that is
// signed with the key of the edge device belongs to the device.
func (n *connection) signerOf(ctx context.Context, id identity, token string) identity {
	owner := identity{device: id.device}
	if n.s.isEdge == nil || id.module != edgewire.HubModule || isOfPolicy(token) || n.s.verify(ctx, n.credentials(owner, token)) != nil {
		return id
	}
	if edge, _ := n.s.isEdge(ctx, id.device); !edge { // after an error, the module's own key is tried
		return id
	}
	return owner
}

// noteGateway records whether a verified token is that of a gateway.
func (n *connection) noteGateway(ctx context.Context, id identity, token string) error {
	edge := false
	if n.s.isEdge != nil && (id.module == "" || id.module == edgewire.HubModule) && !isOfPolicy(token) {
		var err error
		if edge, err = n.s.isEdge(ctx, id.device); err != nil {
			return err
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !edge {
		n.dropGatewayLocked(id)
	} else if len(n.gateways) < maxGateways && !slices.Contains(n.gateways, id) {
		n.gateways = append(n.gateways, id)
	}
	return nil
}

// dropGatewayLocked stops the use of a gateway's token for other identities. It replaces the slice,
// which is read without the lock.
func (n *connection) dropGatewayLocked(id identity) {
	if i := slices.Index(n.gateways, id); i >= 0 {
		n.gateways = slices.Concat(n.gateways[:i], n.gateways[i+1:])
	}
}

// gatewaySession returns the session of a gateway, and starts it if necessary.
func (n *connection) gatewaySession(ctx context.Context, id identity) (d *deviceSession, err error) {
	done := make(chan struct{})
	n.attaches.run(id, func() {
		defer close(done)
		d, err = n.deviceOf(ctx, id, &codec.Attach{})
	})
	<-done
	return d, err
}

// carry starts a session through the first of the gateways that may act for its identity.
func (n *connection) carry(ctx context.Context, gateways []identity, c ingest.Credentials, d *deviceSession) (ingest.Link, error) {
	err := ingest.ErrUnauthorized
	for _, id := range gateways {
		var own *deviceSession
		var link ingest.Link
		if own, err = n.gatewaySession(ctx, id); err != nil {
			err = ingest.NamingOther(err)
		} else {
			err = ingest.ErrUnauthorized
			if gateway, ok := own.link.(carrier); ok {
				link, err = gateway.Carry(ctx, c, d)
			}
		}
		if !errors.Is(err, ingest.ErrUnauthorized) {
			return link, err
		}
	}
	return nil, err
}

// attachUplink refuses l unless the token of the edge device was put on this connection. Otherwise it
// calls accept, on another goroutine, with the gateway's own session.
func (n *connection) attachUplink(l *peer.Link, deviceID string, accept func(*deviceSession)) {
	n.mu.Lock()
	gateways, token, replaced := n.gateways, n.tokens[identity{device: deviceID}], n.replaced
	n.mu.Unlock()
	i := slices.IndexFunc(gateways, func(id identity) bool { return id.device == deviceID })
	switch {
	case i < 0 && (token == "" || isOfPolicy(token) || n.s.isEdge == nil || replaced):
		l.Refuse(peer.Errorf(peer.Unauthorized, "this link needs the token of the edge device %.200s", deviceID))
		return
	case i < 0:
		e := peer.Errorf(edgewire.NotEdgeCondition, "%s is not an edge device", deviceID)
		n.s.tellRefused(n.conn, n.protocol, identity{device: deviceID}, errors.New(e.Description+"; a gateway needs a device that was created with --edge"))
		l.Refuse(e)
		return
	}
	n.signIn(inAnyOrder, func(ctx context.Context) {
		d, err := n.gatewaySession(ctx, gateways[i])
		if err != nil {
			l.Refuse(condition(err))
			return
		}
		accept(d)
	})
}

// hold makes l a link of the session, which ends l when it ends. The caller passes closed to the
// link. If the session has ended, hold refuses l and returns false.
func (d *deviceSession) hold(l *peer.Link) (closed func(), ok bool) {
	d.mu.Lock()
	ended := d.ended
	if !ended {
		d.addLocked(deviceLink{link: l})
	}
	d.mu.Unlock()
	if ended {
		l.Refuse(peer.Errorf(peer.DetachForced, "the session of %s has ended", d.id))
		return nil, false
	}
	return func() { d.detached(l) }, true
}

// attachGateway accepts the link by which a gateway learns that its session has ended. It reports
// whether the address is that link's.
func (n *connection) attachGateway(l *peer.Link, address string) bool {
	parts := path(address)
	if len(parts) != 3 || !strings.EqualFold(parts[0], "devices") || parts[2] != edgewire.Uplink || !l.Attach.Receiver {
		return false
	}
	n.attachUplink(l, parts[1], func(d *deviceSession) {
		if closed, ok := d.hold(l); ok && !l.Give(peer.Outbound{Ready: func() {}, Closed: closed}) {
			closed()
		}
	})
	return true
}
