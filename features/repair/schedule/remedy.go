package schedule

import (
	"slices"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// A remedy is a request for the doubtful windows.
//
// # Steps
//
//  1. The request waits until the leader has brought the tables up to date, and the pipelines before it in the chain
//     have had their turn. PlanRemedy then gives it its range.
//  2. Each piece has the oldest doubtful windows that the request has not passed. The closed pending windows are
//     among them, so no round begins until the request has ended.
//  3. Windows that are still open become part of [Ledger.Rest], like those of any request.
//
// The request keeps no copy of the windows. Its range only bounds it, so that it ends while new doubts keep coming.

// Unplanned returns the running requests that are in step 1.
func (l *Ledger) Unplanned() []*Request {
	return slices.DeleteFunc(l.Running(), func(r *Request) bool { return !r.isUnplanned() })
}

func (r *Request) isUnplanned() bool { return r.Doubtful && !r.Planned }

// PlanRemedy ends step 1. The windows that end by now count as closed.
func (l *Ledger) PlanRemedy(r *Request, now time.Time) {
	due := l.Queue().Within(windows.UpTo(windows.TickOf(now)))
	r.Left = l.curable().Span().Join(due.Span())
	r.Planned = true

	if !r.Left.IsEmpty() {
		r.From = max(r.Left.After, 0).Time().UTC()
		r.To = r.Left.Last().Time().UTC()
	}
}

// EndAccept ends a request that has accepted some ranges of windows.
func (l *Ledger) EndAccept(r *Request, ranges int) {
	r.Accepted = ranges
	r.Planned = true
	r.State = pipelineapi.RepairDone
}

// curable returns the windows that a remedy computes, apart from the pending ones.
func (l *Ledger) curable() (all doubts.Set) {
	for _, t := range l.Tables {
		if t.Output != nil {
			all = append(all, t.WithSuccessors(t.Curable())...)
		}
	}
	return all
}

// runsRemedy reports whether a remedy is going to write the closed pending windows.
func (l *Ledger) runsRemedy() bool {
	return slices.ContainsFunc(l.Running(), func(r *Request) bool { return r.Doubtful && !r.DryRun && !r.Accept })
}

// advance moves a remedy to its next doubtful window, and returns the windows that it has left.
func (l *Ledger) advance(r *Request) Set {
	left := slices.Concat(l.curable(), l.Queue()).Within(r.Left)
	if len(left) == 0 {
		r.Left.After = r.Left.Until
		return nil
	}

	r.Left.After = left[0].Ends.After
	return Set(left)
}

// remedyPiece makes step 2. left must not be empty.
func (l *Ledger) remedyPiece(plan Plan, r *Request, left Set, closed windows.Tick) Piece {
	p := left.oldest(plan, size{length: r.size.length})
	p.Ends = p.Ends.Common(windows.UpTo(closed))

	// Only a piece for all devices replaces the rows of other windows. And the request's progress is a time, so a
	// piece cannot leave some of its devices to the next piece.
	inPiece := doubts.Set(left).Within(p.Ends)
	for _, t := range l.Tables {
		inPiece = append(inPiece, t.WithSuccessors(t.Entries.Where(doubts.Entry.IsAccepted)).Within(p.Ends)...)
	}

	otherRows := []reasons.Code{reasons.OtherShape, reasons.AcceptedRows, reasons.WithdrawsRow, reasons.OpenSuccessor}
	hasOtherRows := slices.ContainsFunc(inPiece, func(e doubts.Entry) bool {
		return slices.Contains(otherRows, e.Obstacle.Code) || tables.HasOtherEnds(e.Cause.Code)
	})
	if hasOtherRows || len(p.Devices) >= doubts.MaxEntries {
		p.Devices = nil
	}
	return p
}
