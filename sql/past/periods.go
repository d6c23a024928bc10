package past

import (
	"context"
	"slices"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
)

// Lineages is [sql.Plan.Lineages].
func (q *Query) Lineages() []sql.Lineage { return q.plan.Lineages }

// watchDailyGroups returns a function that gives the notices of [sql.Plan.DailyGroups] after a run. Only the run
// shows which topics have rows of windows, so watchDailyGroups changes its reader.
func (q *Query) watchDailyGroups(o *Options) (notify func()) {
	if len(q.plan.DailyGroups) == 0 || o.Warn == nil || o.replay != nil {
		return func() {}
	}

	watched, warn := &watchedReader{Reader: o.Reader, opened: map[string][]*history.Snapshot{}}, o.Warn
	o.Reader = watched

	return func() {
		for _, g := range q.plan.DailyGroups {
			if slices.ContainsFunc(watched.opened[g.Topic], func(s *history.Snapshot) bool { return s.Labeled }) {
				warn(warning.Coded{Code: QueryWarning, Message: g.Notice.String()})
				return
			}
		}
	}
}

// watchedReader keeps the snapshots of each source. A run opens them all on its caller's goroutine.
type watchedReader struct {
	history.Reader
	opened map[string][]*history.Snapshot
}

func (r *watchedReader) Open(ctx context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	s, err := r.Reader.Open(ctx, source, f)
	if err == nil {
		r.opened[source] = append(r.opened[source], s)
	}
	return s, err
}
