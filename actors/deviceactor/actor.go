package deviceactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// mailboxItems bounds what waits for one device actor.
const mailboxItems = 256

// deviceActor is the virtual actor of one device or module: it lives on the node that owns
// the device's partition, is activated by the first message and passivated when idle. It
// holds the live session; everything else can be read from the partition. Its fields are
// owned by the goroutine that calls Receive.
type deviceActor struct {
	system   *System
	ref      device.Ref
	current  *attach            // nil: no client is connected
	offset   int64              // of the record of the current connection; 0: not known
	newest   int64              // that of the newest connection that was replaced
	features [featureCount]bool // that the client of the current session has subscribed to
	filters  *mqtttopic.Set     // its generic MQTT subscriptions; nil without any
	change   int                // number of the change that made them so
	methods  methodQueue
	commands commandFlow
	session  sessionState // without a generation: as the partition has it
}

// Props returns how to start the actor of a device or module.
func (sys *System) Props(id string) *actor.Props {
	return actor.PropsFromProducer(func() actor.Actor { return &deviceActor{system: sys, ref: device.ParseRef(id)} },
		actor.WithMailbox(BoundedMailbox(MailboxOptions{Items: mailboxItems})))
}

// Idle says that the actor may be passivated.
func (d *deviceActor) Idle() bool { return d.current == nil && len(d.methods.calls) == 0 }

// Receive handles one message; protoactor calls it from one goroutine at a time.
func (d *deviceActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *attach:
		ctx.Respond(d.attach(m))
	case *detach:
		if d.current != nil && d.current.Session == m.Session {
			if m.Expiry != nil {
				d.session.expiry = *m.Expiry
			}
			d.endSession()
			d.session.disconnectedAt = m.At
		}
	case *featureChange:
		d.feature(m)
	case *subscriptionsChanged:
		ctx.Respond(&reply{Err: d.system.codec.Pack(d.subscriptionsChanged(m))})
	case *subscriptionsUnknown:
		d.subscriptionsUnknown(m)
	case *invoke:
		d.invoke(ctx, m)
	case *callable:
		ctx.Respond(&callableReply{d.subscribed(m.Topic), d.current != nil, d.filters})
	case *methodAnswer:
		d.methodAnswered(m)
	case *undelivered:
		d.methodUndelivered(m)
	case *recorded:
		d.recorded(m)
	case *resume:
		d.resume(m)
	case *desiredGap:
		d.tellMissed(m)
	case *sessionOrphaned:
		d.sessionOrphaned()
	case *methodTimeout:
		d.methodTimedOut(m)
	case *commandsReceived:
		d.commandsReceived(m)
	case *topicsMatched:
		d.topicsMatched(m)
	case *fetchAgain:
		d.fetchAgain()
	case *commandSettled:
		d.commandSettled(m)
	case partition.Notice:
		d.notice(m)
	case *actor.Stopping:
		d.methods.stop()
		// The client of a partition that has moved goes on with the new owner.
		if d.current != nil && d.system.has(d.ref) {
			d.tell(&closeSession{ClosedTakenOver})
		}
	}
}

// tell sends a message to the gateway of the current session. It is false when the client
// can't be reached.
func (d *deviceActor) tell(m any) bool { return d.system.tellSession(d.ref, d.current.Session, m) }

func (d *deviceActor) notice(m partition.Notice) {
	if d.current == nil {
		return
	}
	switch m.Kind {
	case partition.NoticeDesired:
		d.tell(&desiredChanged{m.Version, m.Patch})
	case partition.NoticeCommands:
		d.fetchCommands()
	case partition.NoticeIdentity:
		d.tell(&identityChanged{})
	}
}
