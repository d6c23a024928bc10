package hub

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/api"
)

// lossShownFor is how long a loss degrades the hub's status. The pipeline reports the loss for as long
// as rows are affected, which can be a year.
const lossShownFor = 24 * time.Hour

// stateComponents reports pipeline state that is lost or has only one copy, and the standby copies that
// this node cannot build.
func (h healthAdapter) stateComponents() (list []api.Component) {
	var lost, atRisk []string
	for _, p := range h.n.node.StateProblems() {
		text := "pipeline " + p.Pipeline + ": " + p.Text
		if p.LostAt.IsZero() {
			atRisk = append(atRisk, text)
		} else if h.n.Env.Clock.Now().Sub(p.LostAt) < lossShownFor {
			lost = append(lost, text)
		}
	}
	add := func(details []string, c api.Component) {
		if len(details) == 0 {
			return
		}
		c.State, c.Detail = api.Degraded, details[0]
		if len(details) > 1 {
			c.Detail += fmt.Sprintf(" (and %d more)", len(details)-1)
		}
		list = append(list, c)
	}
	add(lost, api.Component{
		Name: "pipeline state", Cause: "a pipeline has lost some of its state",
		Impact: "some result rows are missing or incomplete", Next: `run "gemello pipeline show" for the affected rows, and compute them from the history with "gemello pipeline repair" or "gemello sql"`,
	})
	add(atRisk, api.Component{
		Name: "snapshots", Cause: "the log has no copy of a pipeline's state",
		Impact: "the loss of a node's disk would make result rows incomplete", Next: "keep all nodes and their data directories until this notice has gone",
	})
	add(recentGaps(h.n.node.Statuses(), h.n.Env.Clock.Now()), api.Component{
		Name: "device log", Cause: "retention has deleted records before the hub had processed them",
		Impact: "acknowledged messages were not routed, and acknowledged changes of devices may be lost",
		Next:   `repeat the last changes before the outage, as "Retention has deleted unprocessed records" in the manual explains; this notice ends after 24 hours`,
	})
	add(h.n.node.CopyFailures(), api.Component{
		Name: "standby copies", Cause: "this node cannot build a standby copy" + seeStatus,
		Impact: "the partition does not move to this node", Next: "keep the partition's owner running; this node retries automatically",
	})
	return list
}

// recentGaps describes the deleted records that devices cores have skipped lately.
func recentGaps(cores []host.Status, now time.Time) (details []string) {
	for _, s := range cores {
		if gap := s.Skipped; now.Sub(gap.Found) < lossShownFor {
			details = append(details, fmt.Sprintf("partition %d has skipped the offsets %d to %d", s.Partition, gap.From, gap.To-1))
		}
	}
	return details
}
