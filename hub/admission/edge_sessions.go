package admission

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/edgewire"
)

// A gateway's uplink has one ordinary session of the gateway, and one carried session for each child
// or module. A carried session has no credential. It depends on the gateway's session instead:
//
//   - The gateway's session ends like any other, when its token expires, or when the device actor
//     reports a changed identity or a newer connection, from whichever node owns the device. The
//     carried sessions are on the same node as that session, and end with it.
//   - A carried session ends on every change of its own identity or of its device's identity. The
//     gateway has verified the client against a copy of the identity, and must now read it again.
//   - The exception is a device that keeps its current certificate from the hub's CA, as in a renewal.
//     Its session stays, and the gateway is asked to read the identity.

// checkTimeout bounds the reads of other identities while a credential is checked.
const checkTimeout = 5 * time.Second

// Edge returns the edge device that the session belongs to. From then on, the session also ends when
// the device stops being an edge device. If the session is not that of a gateway, the error wraps
// ingest.ErrUnauthorized.
func (l *link) Edge(ctx context.Context) (*Edge, error) {
	v := l.proof.Load()
	if v.token == "" || v.policy != "" || !isGateway(l.ref) {
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, errEdgeToken)
	}
	if e := l.edge.Load(); e != nil {
		return e, nil
	}
	e, err := l.Hub.edge(ctx, l.ref.Device)
	if err != nil {
		return nil, err
	}
	l.edge.Store(e)
	if err := l.checkEdge(); err != nil { // a change since the read above has not been checked
		reason := ingest.ReasonBusy
		if errors.Is(err, ingest.ErrUnauthorized) {
			reason = ingest.ReasonDisabled
		}
		l.session.Close(reason)
		return nil, err
	}
	return e, nil
}

// checkEdge returns an error if the session acts as a gateway, but its device has since stopped being
// that edge device.
func (l *link) checkEdge() error {
	was := l.edge.Load()
	if was == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(&l.ctx, checkTimeout)
	defer cancel()
	now, err := l.Hub.edge(ctx, was.ID)
	if err == nil && *now != *was {
		return fmt.Errorf("%w: the device scope of gateway %s (the ID that ties child devices to it) has changed since it connected; the gateway must connect again", ingest.ErrUnauthorized, was.ID)
	}
	return err
}

// Carry is Connect for an identity in the scope of the gateway that this session belongs to. The
// credentials need no token.
func (l *link) Carry(ctx context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	e, err := l.Edge(ctx)
	if err != nil {
		return nil, ingest.NamingOther(err)
	}
	if err := (device.Ref{Device: c.DeviceID, Module: c.ModuleID}).Valid(); err != nil {
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
	}
	if l.ctx.Err() != nil { // an uplink that has been replaced must not take sessions from its successor
		return nil, ingest.ErrClosed
	}
	carried, err := l.connect(ctx, c, s, e)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(&l.ctx, func() { s.Close(ingest.ReasonDisabled) })
	context.AfterFunc(&carried.ctx, func() { stop() })
	return carried, nil
}

// verifyCarried checks an identity for which a gateway vouches.
func (v *verifier) verifyCarried(id *device.Identity) (admitted, error) {
	ctx, cancel := context.WithTimeout(context.Background(), checkTimeout)
	defer cancel()
	return v.carrier.admit(ctx, id)
}

// carriedState returns a text that changes when a gateway must verify the clients of an identity again.
// Edge.admit itself notices a change of the status or the parent.
func carriedState(id *device.Identity) string {
	if hasIssued(id) && !id.Issued.Current.IsZero() {
		return id.Issued.Current.Thumbprint
	}
	return id.ETag
}

// announceRenewal asks the gateway of a carried session to read the identity again, so that it knows
// the device's new certificate before the next outage.
func (l *link) announceRenewal() {
	l.session.DesiredChanged(edgewire.RenewalVersion, []byte(edgewire.RenewalPatch))
}

// errChanged ends a carried session.
var errChanged = errors.New("has changed, so its gateway must read the identity again")
