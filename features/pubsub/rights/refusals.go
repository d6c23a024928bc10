package rights

import (
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// A connection lists a burst of refusals, since firmware uses several topics when it starts, and then
// one per interval. A node has a limit of the same kind for all its connections.
const (
	clientBurst, clientInterval = 16, time.Second
	nodeBurst, nodeInterval     = 1000, 5 * time.Millisecond
)

// refuse lists that a client may not use a topic or a filter.
func (g *grant) refuse(action rules.Action, topic string) {
	c, k := g.connection, g.keeper
	if c == nil {
		return
	}
	at := k.o.Now().Sub(k.started)
	if c.refusals.Take(throttle.Rate{N: clientBurst, Per: clientBurst * clientInterval}, at, 1) > 0 ||
		k.refusals.Take(throttle.Rate{N: nodeBurst, Per: nodeBurst * nodeInterval}, at, 1) > 0 {
		return
	}
	policy, client := g.snapshot()
	if client.Disabled {
		return // the connection is about to end
	}
	var effect string
	switch {
	case action == rules.Publish && client.Device != "":
		effect = "the message to %.100q is stored as telemetry, but reaches no subscriber"
	case action == rules.Publish:
		effect = "the message to %.100q reaches no subscriber"
	case client.Device != "":
		effect = "the subscription to %.100q delivers only the device's own commands"
	default:
		effect = "the subscription to %.100q delivers nothing"
	}
	d := policy.Refuse(&client, action, topic)
	text := fmt.Sprintf(effect, topic) + ": " + d.Reason
	if d.Command != "" {
		text += "; to allow it, run: " + d.Command
	}
	name := client.Device
	if name == "" {
		name = client.Subject().String()
	}
	// Topics that need the same rule share one entry.
	cause := action.String() + " " + d.Command
	k.o.Refused(ingest.Refusal{Listener: c.listener, Client: name, Remote: c.remote, Cause: cause, Err: bus.Denial{Action: action.String(), Err: errors.New(text)}})
}
