package actors

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/device"
)

// TopicsReady returns why the hub cannot send messages and method calls on MQTT topics, or nil. The
// error wraps device.ErrArgument.
func (n *Node) TopicsReady() error {
	if !n.options.GenericMQTT {
		return fmt.Errorf("%w: cannot send to a device on a custom MQTT topic, because such topics are turned off; set mqtt.broker: true on all nodes, or mqtt.generic: true if you need no broker", device.ErrArgument)
	}
	return nil
}

// SendCommand is [registry.Registry.SendCommand], and also returns the errors of [Node.TopicsReady] and
// [deviceactor.Caller.CheckCall].
func (n *Node) SendCommand(ctx context.Context, c device.NewCommand) (sequence int64, err error) {
	if c.Topic != "" {
		if err := n.TopicsReady(); err != nil {
			return 0, err
		}
	}
	if err := n.CheckCall(ctx, c.Ref(), "", c.Topic == ""); err != nil {
		return 0, err
	}
	return n.Registry.SendCommand(ctx, c)
}

// Act is [registry.Registry.Act], and also returns the errors of [Node.TopicsReady] and
// [deviceactor.Caller.CheckCall].
func (n *Node) Act(ctx context.Context, a *device.Action) error {
	if a.Command.Topic != "" {
		if err := n.TopicsReady(); err != nil {
			return err
		}
	}
	if a.Kind == device.KindCommand {
		if err := n.CheckCall(ctx, a.Ref, "", a.Command.Topic == ""); err != nil {
			return err
		}
	}
	return n.Registry.Act(ctx, a)
}
