package eventlog

import (
	"context"
	"fmt"
	"time"
)

// ClockOffset returns by how much the stamps that records get from this log are ahead of the
// wall clock of this process, which may have been set: see package nodetime.
func (l *Log) ClockOffset() time.Duration { return l.opts.Clock.Ahead() }

// Now returns the wall clock of this process, with its monotonic reading, and the stamp that a record gets at that
// moment.
func (l *Log) Now() (at, stamp time.Time) {
	at = l.opts.Clock.Now()
	return at, l.opts.Clock.StampAt(at)
}

// StampedByLog reports whether a record has the time at which the log took it.
func StampedByLog(r *Record) bool {
	const appendTime = 1
	return r.Attrs.TimestampType() == appendTime
}

// Remote reports whether the log is in another process, which has a clock of its own.
func (l *Log) Remote() bool { return l.opts.Server == nil }

// Stamped says that the log stamped a record a moment ago, within what a read takes.
func (l *Log) Stamped(stamp, now time.Time) {
	if l.Remote() {
		l.opts.Clock.Follow(stamp, now)
	}
}

// SyncClock appends a record to a topic in which the log sets the timestamps, and learns
// from it what the log's clock says. Nothing else in Kafka's protocol tells.
func (l *Log) SyncClock(ctx context.Context, a *Appender, r *Record) error {
	from := l.opts.Clock.Now()
	done := make(chan error, 1)
	a.Append(ctx, r, func(_ *Record, err error) { done <- err })
	select {
	case err := <-done:
		if err != nil {
			return err
		}
	case <-ctx.Done():
		return fmt.Errorf("cannot append to topic %s: %w", r.Topic, ctx.Err())
	}
	middle := from.Add(l.opts.Clock.Now().Sub(from) / 2)
	return l.ReadRange(ctx, r.Topic, r.Partition, r.Offset, r.Offset+1, func(r *Record) error {
		if StampedByLog(r) {
			l.Stamped(r.Timestamp, middle)
		}
		return nil
	})
}
