package eventlog

import (
	"context"
	"time"

	"github.com/gemello/gemello/persistence/syncwait"
)

type sharedSyncKey struct{}

// WithSharedSync returns a context for a commit that nobody waits for. Such a commit may wait
// for a short time, so that it shares a disk sync with messages and with other commits. With a log
// in this process, the commit waits for up to patience if a message is likely to arrive by then.
func WithSharedSync(ctx context.Context, patience time.Duration) context.Context {
	return context.WithValue(ctx, sharedSyncKey{}, patience)
}

// sharesSync reports whether the commit that runs with ctx waits for the scheduler.
func sharesSync(ctx context.Context, s *syncwait.Scheduler) (patience time.Duration, ok bool) {
	patience, ok = ctx.Value(sharedSyncKey{}).(time.Duration)
	return patience, ok && s != nil
}

// startSync runs after the scheduler has released all writers. A log in this process has been
// collecting their requests, and now writes them with one sync.
func (l *Log) startSync() {
	if l.opts.Server != nil {
		l.opts.Server.Sync()
	}
}

// HeldUntil returns the time until which messages are being held back for a shared sync, or the
// zero time if a message that arrived now might be written at once.
func (a *Appender) HeldUntil() time.Time { return a.log.syncs.HeldUntil() }

// patience says whether a record may wait for a shared sync. The zero value never waits.
type patience struct {
	syncs   *syncwait.Scheduler
	sender  syncwait.Sender
	metrics *metrics
}

func (a *Appender) patienceOf(r *Record) patience {
	s := a.log.syncs
	if s == nil || a.canWait == nil || !a.canWait(r) {
		return patience{}
	}
	return patience{s, s.SenderOf(r.Key), a.metrics}
}

// holds reports whether the producer holds the record back. The producer calls holds under the
// lock that its Release takes.
func (p patience) holds(bytes int) bool {
	if p.syncs == nil || !p.syncs.HoldMessage(p.sender, bytes) {
		return false
	}
	p.metrics.appendHeld.Inc()
	return true
}

func (p patience) acknowledged() {
	if p.syncs != nil {
		p.syncs.Acknowledged(p.sender)
	}
}
