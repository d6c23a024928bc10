package actors

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/invariants"
)

// Reasons that a device actor closes a session for.
const (
	ClosedTakenOver = "taken_over" // a newer connection of the same device
	ClosedDisabled  = "disabled"   // the credential is no longer good
	ClosedMoved     = "moved"      // the client has missed something and has to connect again
	ClosedAside     = "aside"      // the node has stepped aside, and the client has to connect to another
)

// Session is the live connection of a device as its actor sees it. The methods
// never block and are called from the actor's goroutine.
type Session interface {
	Close(reason string)
	DesiredChanged(version int64, patch []byte)
	// Method sends a method's request; false: it can't reach the client.
	Method(rid, name string, payload []byte) bool
	// Command sends a command; false: it can't reach the client for now.
	Command(ingest.Command) bool
}

// Attachment asks to make a connection the device's session.
type Attachment struct {
	ID      string // of the session, unique over all nodes and restarts
	Session Session
	// Check verifies the connection's credential against the identity, whose
	// keys are sealed. It runs again whenever the identity changes.
	Check func(*device.Identity) error

	// Expiry is how many seconds the session outlives the connection: 0 ends it
	// with it, device.NeverExpires keeps it. Clean ends an earlier one.
	Expiry uint32
	Clean  bool
	// Commands is how many the client takes before it has settled one, if that is less
	// than the hub would send; 0: it doesn't say.
	Commands int
	// Begin, when not nil, is told what the connection begins with before Attach returns.
	Begin func(Beginning)
	// Record, when not nil, appends that the connection has begun. It runs again when the
	// log says something else. offset is that of the record.
	Record func(done func(offset int64, err error))
}

// connections are the clients that are connected to this process. Their device actors know
// them by their ids alone, and may be in another process.
type connections struct {
	node *Node

	mu      sync.Mutex // guards the following; only Options.DeviceLimit and the clock are called under it
	of      map[string]*connection
	telling map[int32]context.CancelFunc // ends what is being told about sessions, by partition
	// byPartition lists the connections that count toward the device limit, so that the move of one
	// partition does not visit the connections of all others. admitted is their number.
	byPartition map[int32][]*connection
	admitted    int
}

type connection struct {
	session Session
	check   func(*device.Identity) error
	record  func(done func(offset int64, err error))

	// The following are guarded by connections, except for known.Ref and known.Session, which never change.
	known    sessionAt // what its actor knows, or must be told again
	index    int32     // in byPartition, if admitted
	admitted bool
}

func (c *connections) listLocked(k *connection) {
	p := c.node.PartitionOf(k.known.Ref.Device)
	k.admitted, k.index = true, int32(len(c.byPartition[p]))
	c.byPartition[p] = append(c.byPartition[p], k)
	c.admitted++
}

func (c *connections) unlistLocked(k *connection) {
	p := c.node.PartitionOf(k.known.Ref.Device)
	list := c.byPartition[p]
	last := len(list) - 1
	list[last].index = k.index
	list[k.index] = list[last]
	list[last] = nil
	c.byPartition[p], k.admitted = list[:last], false
	c.admitted--
}

func (c *connections) get(id string) *connection {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.of[id]
}

func (c *connections) remove(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k := c.of[id]; k != nil && k.admitted {
		c.unlistLocked(k)
	}
	delete(c.of, id)
}

// change lets f change what is known of a connection that is there.
func (c *connections) change(id string, f func(*sessionAt)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k := c.of[id]; k != nil {
		f(&k.known)
	}
}

// deliver gives a connection what its actor tells it. It is false when that can't reach the
// client.
func (c *connections) deliver(id string, m any) bool {
	k := c.get(id)
	if k == nil {
		return false
	}
	switch m := m.(type) {
	case *closeSession:
		c.change(id, func(s *sessionAt) { s.closed = true })
		k.session.Close(m.Reason)
	case *desiredChanged:
		// An owner that goes on after another tells some changes again.
		old := int64(0)
		c.change(id, func(s *sessionAt) { old, s.Desired = s.Desired, max(s.Desired, m.Version) })
		if m.Version > old {
			k.session.DesiredChanged(m.Version, m.Patch)
		}
	case *methodRequest:
		return k.session.Method(m.RID, m.Name, m.Payload)
	case *ingest.TopicRequest:
		session, ok := k.session.(ingest.TopicSession)
		return ok && session.Request(*m)
	case *ingest.Command:
		return k.session.Command(*m)
	case *identityChanged:
		go c.verify(id, k)
	case *recordAgain:
		c.node.record(id, k)
	case *resumeAgain:
		c.announceOne(id)
	}
	return true
}

// maxAttachTries is how often a credential is verified again because the identity was changed
// meanwhile.
const maxAttachTries = 10

// Attach makes a connection the session of a device or module after its
// credential has been verified against the identity; the errors are Check's,
// ErrNotFound, ErrModuleNotFound, device.ErrUnavailable, device.ErrBusy or device.ErrDeviceLimit.
func (n *Node) Attach(ctx context.Context, ref device.Ref, a Attachment) error {
	if _, aside := n.SteppedAside(); aside {
		return errSteppedAside
	}
	c := &n.connections
	c.mu.Lock()
	k := &connection{session: a.Session, check: a.Check, record: a.Record}
	k.known = sessionAt{Ref: ref, Session: a.ID, Expiry: a.Expiry, Commands: a.Commands}
	c.of[a.ID] = k
	c.mu.Unlock()
	b, err := n.attach(ctx, k, &a)
	if err != nil {
		c.remove(a.ID)
		return err
	}
	if a.Begin != nil {
		a.Begin(b)
	}
	if a.Record == nil {
		return nil
	}
	recorded := n.record(a.ID, k)
	if n.owners == nil && !b.Ends {
		return nil
	}
	select {
	case err = <-recorded:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		n.Detach(ref, a.ID)
	}
	return err
}

func (n *Node) attach(ctx context.Context, k *connection, a *Attachment) (Beginning, error) {
	ref := k.known.Ref
	for range maxAttachTries {
		info, err := n.lookup(ctx, ref)
		if err != nil {
			return Beginning{}, err
		}
		if err := a.Check(&info.Identity); err != nil {
			return Beginning{}, err
		}
		if err := n.connections.admit(k, info.Session); err != nil {
			return Beginning{}, err
		}
		etag := strings.Clone(info.Identity.ETag) // the original keeps the whole stored identity in memory
		r, err := ask[*attachReply](ctx, n, ref, &attach{
			Session: a.ID, ETag: etag, Status: info.Identity.Status,
			Expiry: a.Expiry, Clean: a.Clean, Commands: a.Commands,
		})
		if errors.Is(err, device.ErrDeviceLimit) {
			return Beginning{}, err
		}
		if err != nil {
			n.Detach(ref, a.ID) // the actor may have taken the session all the same
			return Beginning{}, fmt.Errorf("cannot register the connection of device %s: %w", ref, err)
		}
		if !r.Outdated {
			n.connections.change(a.ID, func(s *sessionAt) {
				s.attached = true
				s.ETag, s.Status, s.Desired = etag, info.Identity.Status, max(s.Desired, info.Desired)
			})
			return r.Beginning, n.codec.Unpack(r.Err)
		}
	}
	return Beginning{}, fmt.Errorf("cannot register the connection of %s because the device's identity keeps changing; connect again%.0w", ref, device.ErrBusy)
}

// Detach ends a session; it does nothing when a newer one has taken its place.
func (n *Node) Detach(ref device.Ref, session string) {
	n.DetachWith(ref, session, nil)
}

// DetachWith is Detach for a client that has said how many seconds its session
// lives on, in place of what the attachment said; nil leaves that.
func (n *Node) DetachWith(ref device.Ref, session string, expiry *uint32) {
	n.connections.remove(session)
	n.send(ref.String(), &detach{session, n.now(), expiry})
}

// ask sends a message to the actor of a device and returns its reply.
func ask[R any](ctx context.Context, n *Node, ref device.Ref, m any) (r R, err error) {
	answer, err := n.request(ctx, ref, m)
	if err != nil {
		return r, err
	}
	r, ok := n.sent(answer).(R)
	if !ok {
		return r, device.ErrUnavailable
	}
	return r, nil
}

// sent is a message as it comes out in another process; release builds do without the way
// there and back.
func (n *Node) sent(m any) any {
	if !invariants.Enabled {
		return m
	}
	out, err := n.codec.Copy(m)
	invariants.Check(err == nil, "cannot send a message to another node: %v", err)
	return out
}
