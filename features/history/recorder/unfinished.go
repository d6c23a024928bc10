package recorder

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/persistence/history"
)

var (
	errAbandoned = errors.New("the request has taken so long that the hub has given it up; try again")
	errUndone    = errors.New("the hub has undone the earlier part of the import; import the whole file again")
)

// Abandon calls drop at a moment when no edit is running, and all committed edits have been announced. If the request
// has been committed, Abandon returns its rows instead. drop must make [Options.IsWanted] false for the request.
func (r *Recorder) Abandon(ctx context.Context, request string, drop func(context.Context, string) error) (rows int64, err error) {
	return r.edit(ctx, request, func(ctx context.Context, _ *session, _ *importEdit) (int64, error) { return 0, drop(ctx, request) })
}

func (e *importEdit) checkWanted() error {
	if isWanted := e.s.o.IsWanted; isWanted != nil && !isWanted(e.receipt.Request) {
		return errAbandoned
	}
	return nil
}

// Overdue returns the imports that should be undone, on the node that records.
func (r *Recorder) Overdue() history.Imports {
	s := r.sessionOf(history.Devices)
	if s == nil || s.ctx.Err() != nil {
		return nil
	}

	current, _ := s.manifests()
	if !slices.ContainsFunc(current.Imports, s.isOverdue) {
		return nil
	}
	return slices.DeleteFunc(current.KeptImports(), func(im history.Import) bool { return !s.isOverdue(im) })
}

// isOverdue reports whether an import has waited for its next request in vain. A shared import stays, because a
// repetition has skipped its rows.
func (s *session) isOverdue(im history.Import) bool {
	now, _ := s.clock()
	return im.Due != 0 && im.Due < now && !im.Shared
}

// await decides whether an import waits for a further request. The time runs from the commit: see [importEdit.apply].
func (e *importEdit) await(im *history.Import, isNew bool, patience time.Duration) {
	// An undo would not bring back the rows that this request, or an earlier one, has replaced.
	canUndo := e.removed == 0 && (isNew || im.Due != 0)

	im.Due = 0
	if canUndo && patience > 0 {
		e.awaiting, e.patience = im.ID, patience
	}
}
