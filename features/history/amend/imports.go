package amend

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/persistence/history"
)

// The rows of an import, or of its undoing, change in one commit of the history's recorder:
//
//  1. The change is stored with the times of the readings, and the audit trail gets its entry.
//  2. The recorder commits the files, marks the windows for repairs, and ends the change. Its commit has a note, by
//     which the next recorder does the rest after a crash.
//
// The leader repeats step 2 for an undo. It abandons an import instead, because the rows were in the request. A large
// file takes several requests, so the leader also undoes an import whose next request does not come.

const (
	// maxImportDevices bounds a change. Beyond it, the rows of all devices are pending until the recorder has marked them.
	maxImportDevices = 100
	// abandonTimeout is how long a failed request waits before it leaves its change to the leader.
	abandonTimeout = 5 * time.Second
)

// Recorder reaches the node that writes the history's files. A change that it has committed before is not made again.
type Recorder interface {
	// Undo takes step 2 of an undo, and returns the number of the removed rows.
	Undo(context.Context, corrections.Change) (rows int64, _ error)
	// Abandon drops a change, so that step 2 can no longer happen. If that step has happened, it returns its rows instead.
	Abandon(context.Context, corrections.Change) (rows int64, _ error)
	// Overdue returns the imports whose next request has not come in time.
	Overdue() history.Imports
}

// Import adds some rows to the import with an ID, and returns how many were new. adopt takes step 2 for a change.
func (s *Service) Import(
	ctx context.Context, id, what string, rows []history.Row, by device.Audit, adopt func(context.Context, corrections.Change) (int64, error),
) (int64, error) {
	readings, all := map[string]history.Period{}, history.Period{}
	for i := range rows {
		times, own := measured.Times(&rows[i]), readings[string(rows[i].Key)]
		own.Extend(times)
		all.Extend(times)
		readings[string(rows[i].Key)] = own
	}

	if len(readings) > maxImportDevices {
		readings = map[string]history.Period{"": all}
	}
	return s.edit(ctx, &corrections.Import{ID: id, What: what, Readings: readings}, by, adopt)
}

// UndoImport removes the rows of an import, and returns their number.
func (s *Service) UndoImport(ctx context.Context, im *history.Import, by device.Audit) (int64, error) {
	return s.edit(ctx, s.undoing(im), by, s.Recorder.Undo)
}

func (s *Service) undoing(im *history.Import) *corrections.Import {
	times := im.Period
	if im.Raw { // a driver can give a reading another time than its row has
		times.Extend(s.Imported())
	}

	what := fmt.Sprintf("history/imports/%s (%q)", im.ID, im.Name)
	return &corrections.Import{ID: im.ID, What: what, Undo: true, Readings: map[string]history.Period{"": times}}
}

// edit takes both steps, of which commit is the second.
func (s *Service) edit(ctx context.Context, im *corrections.Import, by device.Audit, commit func(context.Context, corrections.Change) (int64, error)) (int64, error) {
	c := corrections.Change{ID: manifest.RandomID(), Time: s.Now().UnixMilli(), Import: im, By: by.Actor}
	defer s.working.add(c.ID)()

	if err := s.begin(ctx, c); err != nil {
		return 0, err
	}

	// A transaction that is cut short may have been committed, although the audit trail then says that it has failed.
	var rows int64
	err := s.Store.Start(context.WithoutCancel(ctx), c, nil, by)
	if err == nil {
		rows, err = commit(ctx, c)
	}
	if err == nil {
		_ = s.conclude(ctx, c, rows) // the change holds, and the leader ends it
		return rows, nil
	}

	limited, cancel := context.WithTimeout(ctx, abandonTimeout)
	defer cancel()
	switch rows, unsure := s.Recorder.Abandon(limited, c); {
	case unsure != nil && im.Undo:
		return 0, fmt.Errorf("%w; the hub finishes the undo by itself", err)
	case rows > 0: // only the answer was lost
		return rows, nil
	}
	return 0, err
}

// resumeImport takes the steps that the request of an import, or of its undoing, has left.
func (s *Service) resumeImport(ctx context.Context, c corrections.Change) error {
	if s.Recorder == nil { // the history has been turned off, and its files with it
		return s.Store.Drop(ctx, c.ID)
	}

	commit := s.Recorder.Abandon
	if c.Import.Undo {
		commit = s.Recorder.Undo
		if err := s.Store.Start(ctx, c, nil, device.Audit{Actor: c.By}); err != nil {
			return err
		}
	}

	rows, err := commit(ctx, c)
	if err != nil {
		return err
	}
	return s.conclude(ctx, c, rows)
}

// conclude ends a change that the recorder has answered with a number of rows, unless the recorder has ended it.
func (s *Service) conclude(ctx context.Context, c corrections.Change, rows int64) error {
	set, err := s.Store.Load(ctx)
	if _, isStored := set.Change(c.ID); !isStored {
		return err
	}

	switch {
	case rows > 0: // a restore has brought the change back, but not its marks
		if err := s.Mark(ctx, c, nil); err != nil {
			return err
		}
	case c.Import.Overdue: // the next request has come after all
		return s.Store.Drop(ctx, c.ID)
	}
	return s.Store.End(ctx, c)
}

// undoOverdue undoes the imports whose next request has not come. changes are the stored changes.
func (s *Service) undoOverdue(ctx context.Context, changes []corrections.Change) (failure error) {
	if s.Recorder == nil {
		return nil
	}

	for _, im := range s.Recorder.Overdue() {
		if isBusy := slices.ContainsFunc(changes, func(c corrections.Change) bool { return c.Import != nil && c.Import.ID == im.ID }); isBusy {
			continue
		}

		undo := s.undoing(&im)
		undo.Overdue, undo.What = true, undo.What+", which was interrupted"
		_, err := s.edit(ctx, undo, device.Audit{Actor: corrections.HubActor}, s.Recorder.Undo)
		failure = errors.Join(failure, err)
	}
	return failure
}
