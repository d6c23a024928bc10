package deviceactor

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// Connections are the clients that are connected to this process. Their device actors know
// them by their session IDs alone, and may be in another process. The methods are safe for concurrent use.
type Connections struct {
	system   *System
	limit    func(connected int) int // see Options.DeviceLimit
	presence presenceRetries
	refusals deviceRefusals

	mu          sync.Mutex                   // guards the following; only Options.DeviceLimit and the clock are called under it
	byPartition map[int32]any                // see partitionTableLocked
	telling     map[int32]context.CancelFunc // ends what is being told about sessions, by partition
	admitted    int                          // connections that count toward the device limit
}

// errSteppedAside refuses a device's connection.
var errSteppedAside = fmt.Errorf("this node cannot reach the rest of the cluster; connect to another node%.0w", device.ErrUnavailable)

// maxAttachTries is how often a credential is verified again because the identity was changed
// meanwhile.
const maxAttachTries = 10

// Attach makes a connection the session of a device or module after its
// credential has been verified against the identity; the errors are Check's,
// ErrNotFound, ErrModuleNotFound, device.ErrUnavailable, device.ErrBusy or device.ErrDeviceLimit.
func (c *Connections) Attach(ctx context.Context, ref device.Ref, a Attachment) error {
	if c.system.owners != nil && c.system.owners.HasSteppedAside() {
		return errSteppedAside
	}

	c.add(ref, &a)
	b, err := c.attach(ctx, ref, &a)
	if err != nil {
		c.remove(ref, a.ID)
		return err
	}
	if a.Begin != nil {
		a.Begin(b)
	}
	recorded := c.record(ref, a.ID, a.Client)

	// In a cluster, the order of the records decides between two connections of a device. And a crash
	// before the record would bring back a persistent session that has ended.
	mustAwaitRecord := c.system.owners != nil || b.Ends
	if !mustAwaitRecord {
		return nil
	}

	select {
	case err = <-recorded:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		c.Detach(ref, a.ID)
	}
	return err
}

// attach verifies the credential and asks the actor to take the session. It starts again if the identity
// has changed in between.
func (c *Connections) attach(ctx context.Context, ref device.Ref, a *Attachment) (Beginning, error) {
	for range maxAttachTries {
		info, err := c.system.lookup(ctx, ref)
		if err != nil {
			return Beginning{}, err
		}
		if err := a.Client.Check(&info.Identity); err != nil {
			return Beginning{}, err
		}
		if err := c.admit(ref, a.ID, info.Session); err != nil {
			return Beginning{}, err
		}

		r, err := ask[*attachReply](ctx, c.system, ref, &attach{
			Session: a.ID, ETag: info.Identity.ETag, Status: info.Identity.Status,
			Expiry: a.Expiry, Clean: a.Clean, Commands: a.Commands,
		})
		if errors.Is(err, device.ErrDeviceLimit) {
			return Beginning{}, err
		}
		if err != nil {
			c.Detach(ref, a.ID) // the actor may have taken the session all the same
			return Beginning{}, fmt.Errorf("cannot register the connection of device %s: %w", ref, err)
		}

		if !r.Outdated {
			c.change(ref, a.ID, func(s *sessionAt) {
				s.attached = true
				s.ETag = info.Identity.ETag
				s.Status = info.Identity.Status
				s.Desired = max(s.Desired, info.Desired)
			})
			return r.Beginning, c.system.codec.Unpack(r.Err)
		}
	}
	return Beginning{}, fmt.Errorf("cannot register the connection of %s because the device's identity keeps changing; connect again%.0w", ref, device.ErrBusy)
}

// Detach ends a session; it does nothing when a newer one has taken its place.
func (c *Connections) Detach(ref device.Ref, session string) {
	c.DetachWith(ref, session, nil)
}

// DetachWith is Detach for a client that has said how many seconds its session
// lives on, in place of what the attachment said; nil leaves that.
func (c *Connections) DetachWith(ref device.Ref, session string, expiry *uint32) {
	c.remove(ref, session)
	c.system.send(ref.String(), &detach{Session: session, At: c.system.now(), Expiry: expiry})
}

// deliver gives a connection what its actor tells it. It is false when that can't reach the
// client.
func (c *Connections) deliver(ref device.Ref, id string, m any) bool {
	client := c.get(ref, id)
	if client == nil {
		return false
	}

	switch m := m.(type) {
	case *closeSession:
		c.change(ref, id, func(s *sessionAt) { s.closed = true })
		client.Close(m.Reason)
	case *desiredChanged:
		c.deliverDesired(ref, id, client, m)
	case *methodRequest:
		return client.Method(m.RID, m.Name, m.Payload)
	case *ingest.TopicRequest:
		session, ok := client.(ingest.TopicSession)
		return ok && session.Request(*m)
	case *ingest.Command:
		return client.Command(*m)
	case *identityChanged:
		go c.verify(ref, id, client)
	case *recordAgain:
		c.record(ref, id, client)
	case *resumeAgain:
		c.announceOne(ref, id)
	}
	return true
}
