package admission

import (
	"context"
	"time"
)

func (l *link) Resumed() (subscriptions string, ok bool) {
	return l.subscriptions, l.resumed
}

// Subscribed waits for the log on a goroutine of its own. The session has at most
// one under way.
func (l *link) Subscribed(subscriptions string, done func(error)) {
	go func() {
		ctx, cancel := context.WithTimeout(&l.ctx, 20*time.Second)
		defer cancel()
		done(IngestError(l.node.KeepSubscriptions(ctx, l.ref, l.ID(), subscriptions)))
	}()
}

func (l *link) Expire(seconds uint32) { l.expiry = &seconds }
