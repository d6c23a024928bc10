package deviceactor

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/share"
)

// Caller calls devices for the service side, such as the API and jobs. A device may be connected to any
// process of the hub. A Caller is safe for concurrent use.
type Caller struct {
	system      *System
	topicsReady func() error
	methodBytes *share.Pool // of the payloads of calls in flight
	sensors     atomic.Pointer[Sensors]
}

// SealedIdentity reads an identity with its keys sealed, to verify a credential that comes
// without a session; ErrNotFound or ErrModuleNotFound. A module's has the status of its
// device, which decides whether it may connect.
func (c *Caller) SealedIdentity(ctx context.Context, ref device.Ref) (*device.Identity, error) {
	info, err := c.system.lookup(ctx, ref)
	if err != nil {
		return nil, err
	}
	return &info.Identity, nil
}

// Callable reports whether a call of a method would be sent at once, on an MQTT topic unless topic is
// empty. The error is device.ErrNotFound, ErrModuleNotFound, or that of asking.
func (c *Caller) Callable(ctx context.Context, ref device.Ref, topic string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, registry.RequestTimeout)
	defer cancel()
	r, err := ask[*callableReply](ctx, c.system, ref, &callable{topic})
	if err != nil {
		return false, fmt.Errorf("%w: %w", device.ErrUnavailable, err)
	}
	if r.Yes {
		return true, nil
	}

	_, err = c.SealedIdentity(ctx, ref)
	return false, err
}

// QueuedCommands lists the queue of a device or module, oldest first, and says why commands with an
// MQTT topic wait.
func (c *Caller) QueuedCommands(ctx context.Context, ref device.Ref) ([]device.QueuedCommand, error) {
	ctx, cancel := context.WithTimeout(ctx, registry.RequestTimeout)
	defer cancel()
	queue, err := c.system.registry.Commands(ctx, ref)
	if err != nil {
		return nil, err
	}

	list := make([]device.QueuedCommand, len(queue))
	var session *callableReply
	for i, command := range queue {
		list[i].Command = command
		if command.Topic == "" || command.Locked() {
			continue
		}

		if session == nil {
			if session, err = ask[*callableReply](ctx, c.system, ref, &callable{}); err != nil {
				return nil, fmt.Errorf("%w: %w", device.ErrUnavailable, err)
			}
		}

		if !session.Connected {
			list[i].Waits = "the device is not connected"
		} else if !matches(session.Filters, command.Topic) {
			list[i].Waits = noSubscription(session.Filters)
		}
	}
	return list, nil
}
