package history

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/persistence/history"
)

// adopt stages the rows of a change, and has the node that records add them.
func (k *keeper) adopt(ctx context.Context, c corrections.Change, part *editapi.Part) (added int64, err error) {
	var rows rowfile.Buffer
	for i := range part.Rows {
		rows.Add(&part.Rows[i])
	}

	staged, release, err := k.recorder.Stage(ctx, &rows)
	if errors.Is(err, recorder.ErrNotBegun) {
		if _, err = k.delegate(ctx, flushRequest{}); err == nil {
			staged, release, err = k.recorder.Stage(ctx, &rows)
		}
	}
	if err == nil {
		defer release()
		added, err = k.delegate(ctx, flushRequest{ID: c.ID, Staged: &staged, Import: part.Import, Patience: part.Patience, Continues: part.Continues})
	}

	switch {
	case err == nil:
		return added, nil
	case errors.Is(err, recorder.ErrNoRoom):
		return 0, fmt.Errorf("%w%.0w", err, rest.ErrConflict)
	}
	return 0, fmt.Errorf("%w: cannot import the readings: %w", device.ErrUnavailable, err)
}

// Undo implements [amend.Recorder].
func (k *keeper) Undo(ctx context.Context, c corrections.Change) (int64, error) {
	removed, err := k.delegate(ctx, flushRequest{ID: c.ID, Undo: c.Import.ID, Overdue: c.Import.Overdue})
	if err != nil {
		err = fmt.Errorf("%w: cannot undo the import: %w", device.ErrUnavailable, err)
	}
	return removed, err
}

// Abandon implements [amend.Recorder].
func (k *keeper) Abandon(ctx context.Context, c corrections.Change) (int64, error) {
	return k.delegate(ctx, flushRequest{ID: c.ID, Abandon: true})
}

// Overdue implements [amend.Recorder].
func (k *keeper) Overdue() history.Imports { return k.recorder.Overdue() }

// isWanted implements [recorder.Options.IsWanted]. Until the gate opens, the requests come from nodes that store no change.
func (k *keeper) isWanted(request string) bool {
	set, _ := k.changes.Known() // queries report the error
	_, isStored := set.Change(request)
	return isStored || !k.p.Actors.SharedSettings().Has(settings.ChangesReady)
}

// created implements [recorder.Origin.Created].
func (k *keeper) created(ctx context.Context, id string) (int64, error) {
	d, err := k.p.Actors.Registry.Twin(ctx, device.Ref{Device: id})
	if errors.Is(err, device.ErrNotFound) {
		return 0, nil
	}
	return d.Identity.Created().UnixMilli(), err
}
