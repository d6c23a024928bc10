package backups

import (
	"context"
	"time"

	"github.com/gemello/gemello/features/backups/backupapi"
	"github.com/gemello/gemello/internal/pause"
)

// run makes the scheduled backups until ctx ends.
func (s *service) run(ctx context.Context) {
	every := time.Duration(s.p.Config.Backup.Every)
	retry := pause.Backoff{First: min(every, time.Minute), Max: min(every, 15*time.Minute)}

	for ctx.Err() == nil {
		// Somebody may make a backup during the wait, and a machine may sleep, so the wait is cut into steps.
		if wait := s.untilDue(every); wait > 0 {
			pause.For(ctx, min(wait, 10*time.Minute))
			continue
		}

		_, err := s.take(ctx, backupapi.Request{Location: s.configured()}, true)
		switch {
		case err == nil:
			retry.Reset()
			pause.For(ctx, every/10) // a backup that takes longer than backup.every must not keep the node busy
		case ctx.Err() == nil:
			s.p.Logger.Error("cannot make a scheduled backup; the node keeps trying", "err", err)
			retry.Wait(ctx)
		}
	}
}

// untilDue returns the time until the next scheduled backup, which can be negative.
func (s *service) untilDue(every time.Duration) time.Duration {
	age := s.p.Clock.Now().Sub(s.lastAtLocation())
	if age < -every { // the clock was set back
		return 0
	}
	return every - age
}
