package streams

import (
	"context"
	"maps"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/windows"
)

// yieldingEngine lets other topics work between the function calls of a core. One record may spend
// ten seconds in functions, which is much longer than a time slice.
type yieldingEngine struct {
	execution.FunctionEngine
	yield func() // see host.Restoring
	core  *pipelinesCore
}

// Run implements execution.FunctionEngine.
func (e *yieldingEngine) Run(call *sql.UserCall, limit time.Duration) (windows.Value, time.Duration, error) {
	before := time.Now()
	if e.yield(); !e.core.began.IsZero() {
		e.core.began = e.core.began.Add(time.Since(before)) // the wait is no processing time
	}
	return e.FunctionEngine.Run(call, limit)
}

// reportTimeout is how long a status request waits for a core that is busy with one record, or with
// saving its state. The request then gets the core's most recent report.
const reportTimeout = time.Second

// publishReport returns a report on the core's pipelines, and keeps it for requests that the core is
// too busy to answer. The caller must not change the report.
func (c *pipelinesCore) publishReport() *report {
	var f partition.Figures
	c.Report(&f)
	name, paused := c.PausedIn()
	c.load.observeStep(c.now(), name, paused && len(f.Pipelines) > 1)
	c.load.mark(f.Pipelines)
	r := &report{Pipelines: f.Pipelines, Starts: c.Starts(), Skipped: maps.Clone(c.skipped.byName), Behind: c.Behind(), Follows: new(uint64)}
	now := windows.TickOf(c.now())
	c.weeks.advance(c.TakeRemarks(), now)
	r.Remarks, r.Weeks = c.Remarks(now), c.weeks.sums()
	r.Foreign, r.Awaits = c.hasForeignWriter(), c.schemas.problem()
	c.source.recentReports.store(c.partition, r)
	return r
}

// reportOn answers a getReport.
func (rn *Runner) reportOn(ctx context.Context, m *getReport) *report {
	r, state, wait := report{Follows: new(uint64)}, coreState{}, ctx
	if !m.Brief {
		var cancel context.CancelFunc
		wait, cancel = context.WithTimeout(ctx, reportTimeout)
		defer cancel()
	}
	s := rn.ask(wait, m.Source, m.Partition, &state, func(c *pipelinesCore) {
		if m.Brief {
			*r.Follows = rn.follows(c, m.Partition)
		} else {
			r = *c.publishReport()
		}
	})
	if s != nil {
		busy := state.Failed != "" && ctx.Err() == nil && wait.Err() != nil
		if recent := s.recentReports.load(m.Partition); recent != nil && busy {
			r = *recent
			state.Failed = ""
		}
		r.Refused = s.refusals(m.Partition)
	}
	r.coreState = state
	return &r
}
