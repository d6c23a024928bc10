package deviceactor

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/invariants"
)

// ask sends a message to the actor of a device and returns its reply.
func ask[R any](ctx context.Context, sys *System, ref device.Ref, m any) (r R, err error) {
	answer, err := sys.request(ctx, ref, m)
	if err != nil {
		return r, err
	}

	r, ok := sys.sent(answer).(R)
	if !ok {
		return r, device.ErrUnavailable
	}
	return r, nil
}

// request sends a message to the actor of an entity, wherever it is, and returns its reply.
func (sys *System) request(ctx context.Context, ref device.Ref, m any) (any, error) {
	p := sys.registry.PartitionOf(ref.Device)
	if sys.servedHere(p) {
		return sys.requestHere(ctx, ref.String(), sys.sent(m))
	}

	b, err := sys.codec.Encode(m)
	if err != nil {
		return nil, err
	}
	return sys.owners.Ask(ctx, p, &ToActor{ref.String(), b})
}

// requestHere sends a request to an actor of this node, and returns the reply.
func (sys *System) requestHere(ctx context.Context, entity string, m any) (any, error) {
	answer, err := sys.mailboxes.Request(ctx, entity, m)
	if _, connects := m.(*attach); connects && err != nil && errors.As(err, new(interface{ Full() bool })) {
		return nil, sys.Connections.refuseDevice(fmt.Sprintf("the partitions of node %s have too many connected devices", sys.node))
	}
	return answer, err
}

// send is request without a reply: it does not block.
func (sys *System) send(entity string, m any) {
	p := sys.registry.PartitionOf(device.ParseRef(entity).Device)
	if _, own := m.(ownMessage); own || sys.servedHere(p) {
		sys.sendHere(entity, m, 0)
		return
	}

	b, err := sys.codec.Encode(m)
	if err == nil {
		err = sys.owners.TellOwner(p, &ToActor{entity, b})
	}
	if err != nil {
		// The new owner, or the same one after a broken link, is told what matters of it.
		sys.logger.Debug("cannot forward a message to the node that owns a device", "device", entity, "type", reflect.TypeOf(m), "err", err)
		sys.registry.CountRefused()
	}
}

// sendAfter is send after a delay.
func (sys *System) sendAfter(delay time.Duration, entity string, m any) {
	time.AfterFunc(delay, func() { sys.send(entity, m) })
}

// servedHere reports whether messages about a partition go to the actors of this process. An invalid
// device ID has a negative partition, and the mailboxes refuse it.
func (sys *System) servedHere(p int32) bool {
	return sys.owners == nil || p < 0 || sys.owners.Here(p)
}

// Messages that must not get lost are sent again while a mailbox is full.
const (
	resendDelay = 20 * time.Millisecond
	maxResends  = 100
)

// ownMessage is one that an actor sends to itself: it never leaves the process.
type ownMessage interface{ toItself() }

// sendHere sends a message to the actor of an entity in this process, again and again while
// its mailbox is full. tries is how often that was done already.
func (sys *System) sendHere(entity string, msg any, tries int) {
	if _, own := msg.(ownMessage); !own {
		msg = sys.sent(msg)
	}

	err := sys.mailboxes.Send(entity, msg)
	switch {
	case err == nil:
	case isBusy(err) && tries < maxResends:
		time.AfterFunc(resendDelay, func() { sys.sendHere(entity, msg, tries+1) })
	default:
		sys.registry.CountRefused()
	}
}

// Notify sends a notice to the session of a device, which only an actor that is there can
// have: one that comes later reads what is told here.
func (sys *System) Notify(notice partition.Notice) error {
	if sys.owners != nil {
		sys.hold(notice)
	}
	return sys.mailboxes.Notify(notice.Ref.String(), notice)
}

// tellSession sends what an actor has to say to the connection of a session. It reports false if
// the client can't be reached.
func (sys *System) tellSession(ref device.Ref, session string, m any) bool {
	process := registry.ProcessOf(session)
	if sys.owners == nil || process == sys.process {
		return sys.Connections.deliver(ref, session, sys.sent(m))
	}

	b, err := sys.codec.Encode(m)
	if err != nil {
		return false
	}
	return sys.owners.TellProcess(process, sys.registry.PartitionOf(ref.Device), &ToSession{ref.String(), session, b}) == nil
}

// TellConnection gives a connection what an actor of another process tells it, and tells the actor
// when that was for nothing.
func (sys *System) TellConnection(t *ToSession) {
	ref := device.ParseRef(t.Entity)
	m, err := sys.codec.Decode(t.Message)
	if err != nil || sys.Connections.deliver(ref, t.Session, m) {
		return
	}

	if sys.Connections.get(ref, t.Session) == nil {
		sys.send(t.Entity, &detach{Session: t.Session, At: sys.now()})
		return
	}

	switch call := m.(type) {
	case *methodRequest:
		sys.send(t.Entity, &undelivered{call.RID})
	case *ingest.TopicRequest:
		sys.send(t.Entity, &undelivered{call.RID})
	}
}

// AskActor passes a request from another process to an actor of this process, and returns the reply.
func (sys *System) AskActor(ctx context.Context, t *ToActor) (any, error) {
	m, err := sys.codec.Decode(t.Message)
	if err != nil {
		return nil, err
	}
	return sys.requestHere(ctx, t.Entity, m)
}

// TellActor passes a message from another process to an actor of this process. It does not block.
func (sys *System) TellActor(t *ToActor) {
	if m, err := sys.codec.Decode(t.Message); err == nil {
		sys.sendHere(t.Entity, m, 0)
	}
}

// sent is a message as it comes out in another process; release builds do without the way
// there and back.
func (sys *System) sent(m any) any {
	if !invariants.Enabled() {
		return m
	}
	out, err := sys.codec.Copy(m)
	invariants.Check(err == nil, "cannot send a message to another node: %v", err)
	return out
}

// isBusy recognises a full queue, whichever package declares the error.
func isBusy(err error) bool {
	var b interface{ Busy() bool }
	return errors.As(err, &b) && b.Busy()
}
