package backups

import (
	"context"
	"time"

	"github.com/gemello/gemello/features/backups/backupapi"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// unprotectedAge is how old the data of a hub may be before it should have a backup.
	unprotectedAge = 24 * time.Hour
	// ageTimeout bounds the search for old data, which the status waits for.
	ageTimeout = 2 * time.Second
)

// isUnprotected reports whether a node with the only copy of more than a day of data has no backup.
func (s *service) isUnprotected(ctx context.Context, st *backupapi.Status) bool {
	since := s.p.Clock.Now().Add(-unprotectedAge)

	switch {
	case st.Off != "" || s.Demo || st.Last != nil:
		return false
	case s.isScheduled(): // a schedule without a backup is failing or overdue
		return false
	case s.p.Actors.SharedSettings().RestoredTime().After(since): // the hub has come from a backup
		return false
	}

	// The answer stays, so that a slow bucket cannot end the problem, and with it a dismissal.
	if !s.hasOldData.Load() && s.hasDataBefore(ctx, since) {
		s.hasOldData.Store(true)
	}
	return s.hasOldData.Load()
}

// hasDataBefore takes a part that does not answer for empty. Such a part has a problem of its own.
func (s *service) hasDataBefore(ctx context.Context, t time.Time) bool {
	ctx, cancel := context.WithTimeout(ctx, ageTimeout)
	defer cancel()

	// Retention only raises the starts, so the order of these two calls cannot invent old records.
	topic := eventlog.NamesOf(s.p.Config.Hub).DeviceLog
	firstNew, _ := s.p.Log.OffsetsSince(ctx, topic, t)
	ranges, _ := s.p.Log.Offsets(ctx, topic)
	for p, has := range ranges {
		if firstNew[p] > has.Start {
			return true
		}
	}

	hasRows, _ := s.History.HasRowsBefore(ctx, t)
	return hasRows
}
