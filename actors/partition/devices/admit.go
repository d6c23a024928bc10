package devices

import (
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// origin is the sender of a telemetry record, as the node that took it verified it. Its
// strings refer to the record.
type origin struct {
	device.Ref
	generation string // "": no node of the hub verified the sender
	bridged    bool
}

func originOf(r *partition.Record) origin {
	o := origin{Ref: device.Ref{Device: partition.Text(r.Key)}}
	for i := range r.Headers {
		switch h := &r.Headers[i]; h.Key {
		case device.HeaderModule:
			o.Module = partition.Text(h.Value)
		case device.HeaderGeneration:
			o.generation = partition.Text(h.Value)
		case device.HeaderAuth:
			o.bridged = string(h.Value) == authBridge
		}
	}
	return o
}

// authBridge is the credential of messages that a bridge took from a broker.
const authBridge = "hub;bridge"

// admit reports whether a message may be routed, and makes a dead letter of one that may not.
//
// The node that took a message checked the sender when it connected, and closes the
// connection when the owner reports a change. That report can be late or, behind a network
// cut, never come. So the owner decides again here, in the order of the log:
//
//   - Messages of a disabled device, and of its modules, are refused.
//   - Messages of an identity that was deleted are refused, even if the id is in use again.
//     The generation tells the two identities apart. A bridge knows only ids, so its
//     messages belong to whichever identity has the id.
//   - A record without a generation was not verified against any identity, and needs none.
//
// The decision changes outputs only, never state, so a replay gives the same state whichever
// version first applied the record.
func (d *Core) admit(r *partition.Record, from *origin, sender sender) (bool, error) {
	owner := sender
	if from.Module != "" {
		var err error
		if owner, err = d.findSender(device.Ref{Device: from.Device}.Key()); err != nil {
			return false, err
		}
	}
	var reason, detail string
	switch {
	case from.generation != "" && !sender.exists:
		reason, detail = partition.ReasonDeleted, fmt.Sprintf("%s was deleted before this message arrived", from.Ref)
	case from.generation != "" && hashOf(from.generation) != sender.generation && !from.bridged:
		reason, detail = partition.ReasonDeleted, fmt.Sprintf("%s was deleted and created again; this message is from the deleted identity", from.Ref)
	case owner.disabled:
		reason, detail = partition.ReasonDisabled, fmt.Sprintf("%s was disabled before this message arrived", from.Device)
	default:
		return true, nil
	}
	d.router.figures.Refused++
	if d.router.plan.gateway != nil {
		d.noteDropped(from.Device, from.Module, DroppedRefused)
	}
	partition.DeadLetter(d.effects, d.o.DeadLetter, partition.Refusal{
		Reason: reason, Detail: detail, Source: d.o.Source, Partition: d.o.Partition, Offset: r.Offset,
		Key: r.Key, Payload: r.Value, Arrival: r.Arrival,
	})
	return false, nil
}
