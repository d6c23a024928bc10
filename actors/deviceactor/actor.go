package deviceactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// mailboxItems bounds what waits for one device actor.
const mailboxItems = 256

// deviceActor is the actor of one device or module. Only the goroutine that calls Receive uses its fields.
// A new field must also be listed in [parkedState.actor].
type deviceActor struct {
	system *System
	ref    device.Ref

	// The current session.
	current  *attach            // nil: no client is connected
	offset   int64              // of the current connection's record in the device log; 0: not known
	newest   int64              // the highest such offset of a connection that was replaced
	features [featureCount]bool // what the client has subscribed to
	filters  *mqtttopic.Set     // the client's generic MQTT subscriptions; nil without any
	change   int                // the number of the last change of features or filters

	methods  methodQueue
	commands commandFlow
	session  sessionState // what outlives a connection; without a generation, the core's copy counts
}

// Props returns how to start the actor of a device or module. The system is created after the cluster that
// needs these props, so each start asks for the system.
func Props(system func() *System) func(id string) *actor.Props {
	return func(id string) *actor.Props {
		sys := system()
		return actor.PropsFromProducer(func() actor.Actor { return &deviceActor{system: sys, ref: device.ParseRef(id)} },
			actor.WithMailbox(BoundedMailbox(MailboxOptions{Items: mailboxItems})))
	}
}

// Idle says that the actor may be passivated.
func (d *deviceActor) Idle() bool { return d.current == nil && len(d.methods.calls) == 0 }

// Receive handles one message; protoactor calls it from one goroutine at a time.
func (d *deviceActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	// Sessions.
	case *attach:
		ctx.Respond(d.attach(m))
	case *detach:
		d.detach(m)
	case *recorded:
		d.recorded(m)
	case *featureChange:
		d.feature(m)
	case *subscriptionsChanged:
		ctx.Respond(&reply{Err: d.system.codec.Pack(d.subscriptionsChanged(m))})
	case *subscriptionsUnknown:
		d.subscriptionsUnknown(m)
	case *resume:
		d.resume(m)
	case *sessionOrphaned:
		d.sessionOrphaned()

	// The twin, and other changes in the core.
	case partition.Notice:
		d.notice(m)
	case *desiredGap:
		d.tellMissed(m)

	// Direct methods.
	case *invoke:
		d.invoke(ctx, m)
	case *callable:
		ctx.Respond(&callableReply{Yes: d.subscribed(m.Topic), Connected: d.current != nil, Filters: d.filters})
	case *methodAnswer:
		d.methodAnswered(m)
	case *undelivered:
		d.methodUndelivered(m)
	case *methodTimeout:
		d.methodTimedOut(m)

	// Commands.
	case *commandsReceived:
		d.commandsReceived(m)
	case *topicsMatched:
		d.topicsMatched(m)
	case *fetchAgain:
		d.fetchAgain()
	case *commandSettled:
		d.commandSettled(m)

	case *actor.Stopping:
		d.stop()
	}
}

// stop fails the method calls and closes the connection, because the actor ends.
func (d *deviceActor) stop() {
	d.methods.stop()

	// The client of a partition that has moved goes on with the new owner.
	if d.current != nil && d.system.has(d.ref) {
		d.tell(&closeSession{ClosedTakenOver})
	}
}

// tell sends a message to the current connection. It reports false if the client
// can't be reached.
func (d *deviceActor) tell(m any) bool { return d.system.tellSession(d.ref, d.current.Session, m) }

// notice passes on a change that the core has applied. A client that connects later reads the result instead.
func (d *deviceActor) notice(m partition.Notice) {
	if d.current == nil {
		return
	}

	switch m.Kind {
	case partition.NoticeDesired:
		d.tellDesired(m)
	case partition.NoticeCommands:
		d.fetchCommands()
	case partition.NoticeIdentity:
		d.tell(&identityChanged{})
	}
}
