package actors

import (
	"context"
	"fmt"
	"sync"

	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// Reconcile lets tests run what the node does every few seconds.
func (n *Node) Reconcile(ctx context.Context) { n.reconcile(ctx) }

// HoldReconcile keeps the node from doing that until release is called.
func (n *Node) HoldReconcile() (release func()) {
	n.reconciling.Lock()
	return sync.OnceFunc(n.reconciling.Unlock)
}

// NoteScan counts a page that passed rows and returned some of them.
func (n *Node) NoteScan(q *query.Query, rows, returned int) {
	n.Indexer.NoteScan(q.Reach(), &query.Plan{Access: []query.Access{{By: query.ByScan, Rows: rows}}, Returned: returned})
}

// Warm reports whether the node has copies of a partition's cores that could go on at once.
func (n *Node) Warm(p int32) bool { return n.group.Warm(p) }

// Linked says what the link to another process does when it is made or breaks.
func (n *Node) Linked(process string, up bool) { n.linked(process, up) }

// tellActor sends a device's actor the message with a name and fields, as another process would.
func (n *Node) tellActor(ref device.Ref, name string, fields map[string]any) {
	codec, err := wire.New(nil, wire.Of[map[string]any](name))
	if err != nil {
		panic(err)
	}
	message, err := codec.Encode(fields)
	if err != nil {
		panic(err)
	}
	n.devices.TellActor(&deviceactor.ToActor{Entity: ref.String(), Message: message})
}

// FailFetch tells a device's actor that its request for commands has failed.
func (n *Node) FailFetch(ref device.Ref, session string) {
	n.tellActor(ref, "device.commands", map[string]any{"Session": session, "Err": n.codec.Pack(device.ErrBusy)})
}

// IsResume reports whether a message asks a device's actor to resume a session.
func IsResume(m any) bool {
	return fmt.Sprintf("%T", m) == "*deviceactor.resume"
}

// ResumeAsNewOwner makes a device's actor forget its session, and then announces the session. If late is
// true, the announcement comes after the owner has stopped waiting for sessions.
func (n *Node) ResumeAsNewOwner(ctx context.Context, ref device.Ref, session string, late bool) error {
	p := n.PartitionOf(ref.Device)
	n.tellActor(ref, "device.detach", map[string]any{"Session": session, "At": n.now()})
	if !late {
		n.devices.Gather(p)
	}
	return n.SendSessions(ctx, p)
}

// IsGathering reports whether the owner of a partition still waits for sessions.
func (n *Node) IsGathering(p int32) bool { return n.devices.IsGathering(p) }
