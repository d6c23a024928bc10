package admission

import (
	"context"
	"time"

	"github.com/gemello/gemello/actors/registry"
)

// record appends that the connection has begun. When it does so again, the session has
// something to lose.
func (l *link) record(done func(offset int64, err error)) {
	again := l.recorded.Swap(true)
	l.node.NotePresence(l.ctx, registry.Connection{
		Ref: l.ref, Session: l.id, Connected: true, ModelID: l.modelID,
		Expiry: &l.sessionExpiry, Clean: !l.resumed && !again, Audit: l.audit(),
	}, done)
}

func (l *link) Resumed() (subscriptions string, ok bool) {
	return l.subscriptions, l.resumed
}

// Subscribed waits for the log on a goroutine of its own. The session has at most
// one under way.
func (l *link) Subscribed(subscriptions string, done func(error)) {
	go func() {
		ctx, cancel := context.WithTimeout(l.ctx, 20*time.Second)
		defer cancel()
		done(IngestError(l.node.KeepSubscriptions(ctx, l.ref, l.id, subscriptions)))
	}()
}

func (l *link) Expire(seconds uint32) { l.expiry = &seconds }
