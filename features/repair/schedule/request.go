package schedule

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// A ledger has at most maxRequests, of which maxRunning may be running.
const maxRequests, maxRunning = 10, 4

// Request is a requested repair. The windows that end in (Done, Last] are left.
type Request struct {
	pipelineapi.Repair
	Done     windows.Tick `json:"done"`
	Last     windows.Tick `json:"last"`
	Findings Findings     `json:"findings,omitempty"`
	// Slack is the time before From in which no window ends.
	Slack windows.Tick `json:"slack,omitempty"`

	size     size
	failures int
	// afterReports says that no window was reported after the request had passed that window.
	afterReports bool
}

func (r *Request) start(plan Plan) {
	to := windows.TickOf(r.To)
	r.Done, r.Last, r.size = windows.TickOf(r.From), plan.NextEnd(to-1), size{}
	r.Slack = 0
	for step := min(plan.Reach(), r.Done); step > 0; step /= 2 {
		for r.Slack+step <= r.Done && plan.NextEnd(r.Done-r.Slack-step) > r.Done {
			r.Slack += step
		}
	}
	if !r.To.Before(r.Created) { // the range has no end, so it includes all windows that the past can affect
		last := plan.Affected(windows.Instant(to)).Last()
		r.Last = max(r.Last, last)
	}
	r.Unchanged, r.Kept, r.Findings, r.afterReports = 0, nil, nil, true
	if r.DryRun {
		r.RepairResult = pipelineapi.RepairResult{}
	}
}

// due reports whether the next window of the request has closed.
func (r *Request) due(plan Plan, closed windows.Tick) bool {
	return r.Done < r.Last && min(plan.NextEnd(r.Done), r.Last) <= closed
}

// Running returns the requests for which a user may be waiting.
func (l *Ledger) Running() []*Request {
	return slices.DeleteFunc(slices.Clone(l.Requests), func(r *Request) bool { return r.State != pipelineapi.RepairRunning })
}

func (l *Ledger) unfinished() []*Request {
	if l.Rest == nil {
		return l.Running()
	}
	return append(l.Running(), l.Rest)
}

// Request adds a request, unless the ledger has a request with the same ID.
func (l *Ledger) Request(plan Plan, repair pipelineapi.Repair) error {
	if slices.ContainsFunc(l.Requests, func(r *Request) bool { return r.ID == repair.ID }) {
		return nil
	}
	if len(l.Running()) >= maxRunning {
		return fmt.Errorf("%d repairs of the pipeline are already running; wait for them, or cancel them%.0w", maxRunning, device.ErrArgument)
	}
	if len(l.Requests) >= maxRequests {
		// Dry runs go first, because the status and the readers of a chain rely on the other requests.
		oldest := slices.IndexFunc(l.Requests, func(r *Request) bool { return r.DryRun && r.State != pipelineapi.RepairRunning })
		if oldest < 0 {
			oldest = slices.IndexFunc(l.Requests, func(r *Request) bool { return r.State != pipelineapi.RepairRunning })
		}
		l.Requests = slices.Delete(l.Requests, oldest, oldest+1)
	}
	r := &Request{Repair: repair}
	r.State = pipelineapi.RepairRunning
	r.start(plan)
	l.Requests = append(l.Requests, r)
	return nil
}

// Cancel ends the request with an ID, or all requests if the ID is empty. It keeps the marks.
func (l *Ledger) Cancel(id string) {
	for _, r := range l.unfinished() {
		if id == "" || id == r.ID {
			r.State = pipelineapi.RepairCanceled
		}
	}
	if id == "" {
		l.Rest = nil
	}
}

// Conclude ends the requests that have no closed window left, and reports whether there were any. A request
// waits for the windows that end by due, which should have closed. Later windows become part of Rest.
func (l *Ledger) Conclude(plan Plan, due windows.Tick) (changed bool) {
	if l.Rest != nil && l.Rest.Done >= l.Rest.Last {
		l.Rest, changed = nil, true
	}
	for _, r := range l.Running() {
		if r.Done < r.Last {
			next := plan.NextEnd(r.Done)
			if next <= min(due, windows.TickOf(r.Created)) {
				continue
			}
			r.OpenFrom = next.Time()
		}
		r.State, changed = pipelineapi.RepairDone, true
		if !r.DryRun {
			l.postpone(r)
			l.replaceReports(r)
		}
	}
	return changed
}

// postpone adds what is left of a request to Rest.
func (l *Ledger) postpone(r *Request) {
	if r.Done >= r.Last {
		return
	}
	rest := &Request{Done: r.Done, Last: r.Last}
	rest.RepairRequest, rest.Created = r.RepairRequest, r.Created
	if old := l.Rest; old != nil {
		rest.Done = min(rest.Done, old.Done)
		if old.Last > rest.Last {
			rest.Last, rest.To, rest.Created = old.Last, old.To, old.Created
		}
	}
	rest.From = rest.Done.Time()
	l.Rest = rest
}
