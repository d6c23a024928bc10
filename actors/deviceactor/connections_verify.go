package deviceactor

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

// A credential that cannot be verified is tried again after verifyRetry, for at most verifyWithin.
const (
	verifyRetry  = 250 * time.Millisecond
	verifyWithin = time.Minute
)

// verify closes a connection whose credential has become invalid. It runs after the identity has
// changed.
func (c *Connections) verify(ref device.Ref, id string, client Client) {
	reason := reasonToClose(c.system.ctx, func(ctx context.Context) error {
		if c.get(ref, id) == nil {
			return nil // the client has left
		}

		ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
		defer cancel()
		info, err := c.system.lookup(ctx, ref)
		switch {
		case err == nil:
			return client.Check(&info.Identity)
		case isNotFound(err):
			return err
		}
		return device.ErrUnavailable
	})

	if reason != "" {
		client.Close(reason)
		c.Detach(ref, id)
	}
}

// reasonToClose calls check until it has a verdict on a credential. It returns why the connection must
// be closed, or "" if the connection may stay or ctx has ended.
//
// There is no verdict while the identity's partition is moving or overloaded, which is likely when many
// connected devices are changed at once. Giving up would leave a disabled device connected, and closing
// at once would disconnect devices that are in order. So the connection is closed only if there is
// still no verdict after verifyWithin. Its credential is then verified when the client connects again.
func reasonToClose(ctx context.Context, check func(context.Context) error) string {
	limited, cancel := context.WithTimeout(ctx, verifyWithin)
	defer cancel()

	for {
		switch err := check(limited); {
		case err == nil:
			return ""
		case errors.Is(err, device.ErrUnavailable), errors.Is(err, device.ErrBusy), errors.Is(err, context.DeadlineExceeded):
		// There is no verdict yet.
		default:
			return ClosedDisabled
		}

		if !pause.For(limited, verifyRetry) {
			if ctx.Err() != nil {
				return ""
			}
			return ClosedMoved
		}
	}
}
