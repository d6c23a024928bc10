package schedule

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// A ledger has at most maxRequests, of which maxRunning may be running.
const maxRequests, maxRunning = 10, 4

// Request is a requested repair. [pipelineapi.Repair] describes the fields that users see.
type Request struct {
	ID string
	pipelineapi.RepairRequest
	Created time.Time
	State   string
	Cause   string
	Result
	OpenFrom time.Time
	Findings Findings

	// Left has the ends of the windows that are still to be repaired. Left.After is the request's progress,
	// also if nothing is left.
	Left windows.Span
	// Planned says that a request for the doubtful windows has got its range.
	Planned bool
	// Counted is the last end that the previous piece has compared, or 0. It is not stored.
	Counted windows.Tick

	Chain    []string
	Accepted int
	Totals   []pipelineapi.ColumnTotal

	size     size
	failures int
}

// start sets the request to the beginning of its range.
func (r *Request) start(plan Plan) {
	r.Left, r.Planned = windows.Span{}, false
	if !r.Doubtful {
		r.Left = r.wanted(plan)
	}
	r.size = size{}

	// The rows that were written before an edit stay counted. All else is found again.
	r.Unchanged = 0
	r.Kept = nil
	r.Findings = nil
	r.Totals = nil
	r.Counted = 0
	if r.DryRun {
		r.Result = Result{}
	}
}

// wanted returns the ends of the windows in the request's range.
func (r *Request) wanted(plan Plan) windows.Span {
	to := windows.Instant(windows.TickOf(r.To))
	ends := windows.Span{After: windows.TickOf(r.From), Until: plan.NextEnd(to.After)}
	if r.reachesPresent() { // it includes all windows that the past can affect
		ends.Until = max(ends.Until, plan.Affected(to).Last())
	}
	return ends
}

// reachesPresent reports whether the user has given the range no end.
func (r *Request) reachesPresent() bool { return !r.To.Before(r.Created) }

// due reports whether the next window of the request has closed.
func (r *Request) due(plan Plan, closed windows.Tick) bool {
	return !r.Left.IsEmpty() && min(r.nextEnd(plan), r.Left.Last()) <= closed
}

// nextEnd returns the end of the first window that the request has not passed.
func (r *Request) nextEnd(plan Plan) windows.Tick { return plan.NextEnd(r.Left.After) }

// nextPiece returns the next piece of a request, and reports whether that piece is due.
func (l *Ledger) nextPiece(plan Plan, r *Request, closed windows.Tick) (Piece, bool) {
	var doubtful Set
	if r.Doubtful {
		doubtful = l.advance(r)
	}
	awaitsSuccessor := r == l.Rest && !r.OpenFrom.IsZero() && closed < windows.TickOf(r.OpenFrom)
	if !r.due(plan, closed) || awaitsSuccessor {
		return Piece{}, false
	}

	p := Piece{Ends: r.size.endsAfter(plan, r.Left.After).Common(r.Left).Common(windows.UpTo(closed)), Repair: tables.Range}
	if r.Doubtful {
		p = l.remedyPiece(plan, r, doubtful, closed)
		p.Repair = tables.Remedy
	}

	p.Request, p.More, p.Counted = r, p.Ends.Last() < r.Left.Last(), r.Counted
	p.DryRun, p.PresentTwins, p.Force = r.DryRun, r.PresentTwins, r.Force
	return p, true
}

func (r *Request) fail(cause string) {
	r.State = pipelineapi.RepairFailed
	r.Cause = cause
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

// unheld returns the unfinished requests that may go on. Rest waits for a reread, because it passes each window only
// once, and no automatic repair computes a window that it has skipped.
func (l *Ledger) unheld() []*Request {
	if l.Rest != nil && l.Rest.Doubtful && slices.ContainsFunc(l.Tables, (*tables.Table).HoldsUpRemedy) {
		return l.Running()
	}
	return l.unfinished()
}

// dropRest ends Rest. No window stays pending for it.
func (l *Ledger) dropRest() {
	l.Rest = nil
	for _, t := range l.Tables {
		t.EndWait()
	}
}

// Request adds a request, unless the ledger has a request with the same ID.
func (l *Ledger) Request(plan Plan, repair pipelineapi.Repair) error {
	if slices.ContainsFunc(l.Requests, func(r *Request) bool { return r.ID == repair.ID }) {
		return nil
	}
	if len(l.Running()) >= maxRunning {
		return fmt.Errorf("%d repairs of the pipeline are already running; wait for them, or cancel them%.0w", maxRunning, device.ErrArgument)
	}

	if repair.PresentTwins && len(l.Pinned) >= maxPinned {
		return fmt.Errorf("the pipeline already keeps the twins of earlier repairs for %d ranges; backdate the tags with 'gemello twin patch --since' instead%.0w", maxPinned, device.ErrArgument)
	}

	if len(l.Requests) >= maxRequests {
		// Dry runs go first, because the status reports on the other requests.
		oldest := slices.IndexFunc(l.Requests, func(r *Request) bool { return r.DryRun && r.State != pipelineapi.RepairRunning })
		if oldest < 0 {
			oldest = slices.IndexFunc(l.Requests, func(r *Request) bool { return r.State != pipelineapi.RepairRunning })
		}
		l.Requests = slices.Delete(l.Requests, oldest, oldest+1)
	}

	r := &Request{ID: repair.ID, RepairRequest: repair.RepairRequest, Created: repair.Created, State: pipelineapi.RepairRunning}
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
		l.dropRest()
	}
}

// Conclude ends the requests that have no closed window left, and reports whether there were any. A request
// waits for the windows that end by due, which should have closed. Later windows become part of Rest.
func (l *Ledger) Conclude(plan Plan, due windows.Tick) (changed bool) {
	if l.Rest != nil && l.Rest.Doubtful {
		l.advance(l.Rest)
	}
	if l.Rest != nil && l.Rest.Left.IsEmpty() {
		l.dropRest()
		changed = true
	}

	for _, r := range l.Running() {
		if r.isUnplanned() {
			continue
		}
		if r.Doubtful {
			l.advance(r)
		}

		if !r.Left.IsEmpty() {
			next := r.nextEnd(plan)
			if awaited := next <= min(due, windows.TickOf(r.Created)); awaited {
				continue
			}
			r.OpenFrom = next.Time()
		}

		r.State = pipelineapi.RepairDone
		changed = true
		if !r.DryRun {
			l.postpone(plan, r)
		}
	}
	return changed
}

// postpone adds what is left of a request to Rest.
func (l *Ledger) postpone(plan Plan, r *Request) {
	// Rows of earlier windows that have stayed for the sake of an open window get their turn once it has closed.
	waiting := l.curable().Within(r.wanted(plan)).Where(func(e doubts.Entry) bool { return e.Obstacle.Code == reasons.OpenSuccessor })
	if r.Left.IsEmpty() && len(waiting) == 0 {
		return
	}

	// After an edit, Rest starts again from its From, To and Created, so those must describe all of it.
	rest := &Request{RepairRequest: r.RepairRequest, Created: r.Created, Left: r.Left, Planned: r.Planned}
	if len(waiting) > 0 {
		rest.Left, rest.OpenFrom = rest.Left.Join(waiting.Span()), r.OpenFrom
	}

	if r.Doubtful {
		for _, t := range l.Tables {
			t.Await(rest.Left, windows.TickOf(r.Created))
		}
	}

	if l.Rest != nil {
		rest.absorb(l.Rest)
	}
	rest.From = rest.Left.After.Time()
	l.Rest = rest
}

// absorb adds the earlier Rest to a new one.
func (r *Request) absorb(old *Request) {
	both := r.Left.Join(old.Left)

	// The owner's consent holds only for the windows of its request.
	bothForce := r.Force && old.Force
	forcesAll := func(one *Request) bool { return one.Force && one.Left == both }
	r.Force = bothForce || forcesAll(r) || forcesAll(old)

	if r.OpenFrom.IsZero() {
		r.OpenFrom = old.OpenFrom
	}
	if old.Left.Last() > r.Left.Last() {
		r.To, r.Created = old.To, old.Created
	}
	r.Left, r.Doubtful = both, r.Doubtful && old.Doubtful
}
