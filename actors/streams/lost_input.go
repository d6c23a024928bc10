package streams

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// storeLossTimeout bounds how long a commit waits for the marks of lost input.
const storeLossTimeout = 10 * time.Second

// Take implements host.Core. It first stores the marks of the pipelines without the setting repair that have lost
// input, so that their tables know of the loss before the checkpoint moves past it.
func (c *pipelinesCore) Take(next *partition.Effects) *partition.Effects {
	c.unstoredLosses = append(c.unstoredLosses, c.TakeLosses()...)
	if len(c.unstoredLosses) > 0 {
		c.storeLosses()
	}
	return c.Core.Take(next)
}

func (c *pipelinesCore) storeLosses() {
	rn := c.runner
	ctx, cancel := context.WithTimeout(rn.ctx, storeLossTimeout)
	defer cancel()

	err := rn.catalog.AppendMarks(ctx, c.unstoredLosses)
	switch {
	case err == nil:
	case errors.Is(err, device.ErrArgument): // a user's topic has the name, so no further attempt can succeed
		rn.Group.Logger.Warn("cannot store which rows lack the deleted input", "err", err)
	default: // the log has its own health component, and the next commit tries again
		return
	}
	c.unstoredLosses = nil
}
