package amend

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/history"
)

const (
	// eraseTimeout bounds the steps of an erasure in its request, and timesTimeout leaves them most of that time.
	eraseTimeout = 30 * time.Second
	timesTimeout = 12 * time.Second
)

// Erased is the response to an erasure.
type Erased struct {
	DeviceID string `json:"deviceId"`
	// Through is the arrival time up to which messages were deleted.
	Through time.Time `json:"through"`
	// Registered is false if no device has the ID now. The device may have been deleted, or the ID is wrong.
	Registered bool `json:"registered"`
	// HadMessages is true if the deletion has found messages of the device.
	HadMessages bool `json:"hadMessages,omitempty"`
}

// Erase deletes the history of a device. It works without history files too, because queries then read the log.
//
// # Steps
//
//  1. The change is stored with the present time, which separates the erased messages from later ones.
//  2. One transaction hides the messages, and removes the corrections. Queries thus see all of the past or none.
//  3. The device's partition forgets the latest values and the earlier tags.
//  4. The device types forget their examples, and the change ends.
//
// Why the partition does not choose the time: the leader may take step 3 much later, and would then erase messages that
// the hub has acknowledged since.
func (s *Service) Erase(ctx context.Context, deviceID string, by device.Audit) (Erased, error) {
	c := corrections.Change{ID: manifest.RandomID(), Device: deviceID, Time: s.Now().UnixMilli(), Through: s.Stamp().UnixMilli(), By: by.Actor}
	defer s.working.add(c.ID)()

	// A client that goes away must not leave the erasure waiting for the leader.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), eraseTimeout)
	defer cancel()
	if err := s.begin(ctx, c); err != nil {
		return Erased{}, err
	}

	// The node only estimates the log's clock, so an acknowledged message may seem to be newer than the request.
	rows := s.timesOf(ctx, deviceID, math.MaxInt64)
	if rows != nil {
		c.Through = max(c.Through, rows.Newest())
	}

	registered, err := s.erase(ctx, c, rows, 0, by)
	if err != nil && !errors.Is(err, deletions.ErrTooMany) {
		err = fmt.Errorf("the deletion of the history of %s is stored but not complete, and the hub finishes it by itself: %s%.0w",
			deviceID, err.Error(), device.ErrUnavailable)
	}
	return Erased{DeviceID: deviceID, Through: timeOf(c.Through), Registered: registered, HadMessages: rows != nil && !rows.IsEmpty()}, err
}

// resumeErasure takes the steps that the request of an erasure has left.
func (s *Service) resumeErasure(ctx context.Context, c corrections.Change) error {
	var rows *deletions.Collector
	if !c.Started {
		rows = s.timesOf(ctx, c.Device, c.Through+1)
	}

	// The messages that have arrived since need the periods of the tags that have changed since.
	_, err := s.erase(ctx, c, rows, c.Through, device.Audit{Actor: c.By})
	return err
}

// erase takes the steps 2 to 4, and reports whether the device exists. keepTagsAfter is for [Fleet.Forget].
func (s *Service) erase(ctx context.Context, c corrections.Change, rows *deletions.Collector, keepTagsAfter int64, by device.Audit) (registered bool, _ error) {
	err := s.Store.Start(ctx, c, rows, by)
	if errors.Is(err, deletions.ErrTooMany) {
		return false, errors.Join(err, s.Store.Drop(ctx, c.ID))
	}
	if err != nil {
		return false, err
	}
	if err := s.Deleted.NoteHidden(ctx, c.Device, c.Through, s.Now().UnixMilli()); err != nil {
		return false, err
	}

	forgotten, registered, err := s.Fleet.Forget(ctx, c.Device, keepTagsAfter, by)
	if err == nil && registered {
		err = s.restoreLatest(ctx, c, forgotten)
	}
	if err != nil {
		return registered, fmt.Errorf("cannot delete the latest values: %w", err)
	}

	if types := s.Types(); types != nil {
		if err := types.Forget(ctx, c.Device); err != nil {
			return registered, fmt.Errorf("cannot delete the examples of the device types: %w", err)
		}
	}
	return registered, s.Store.End(ctx, c)
}

// timesOf returns the times of the rows of a device that have arrived before a time, or nil if they cannot be read in
// time. A damaged file must not prevent an erasure.
func (s *Service) timesOf(ctx context.Context, deviceID string, before int64) *deletions.Collector {
	ctx, cancel := context.WithTimeout(ctx, timesTimeout)
	defer cancel()

	f := history.Filter{To: before, Keys: []string{deviceID}, Columns: history.Key | history.Time | history.Properties | history.Readings}
	snapshot, err := s.Reader.Open(ctx, history.Devices, f)
	if err != nil {
		return nil
	}
	defer snapshot.Close()

	times := &deletions.Collector{}
	for _, part := range snapshot.Parts {
		err := part.Scan(ctx, func(b *history.Batch) error {
			for i := range b.Len {
				times.Add(new(b.Row(i)))
			}
			return nil
		})
		if err != nil {
			return nil
		}
	}
	return times
}

// restoreLatest brings back the latest values of the messages that have arrived after an erasure's time, but before
// the partition has forgotten all values.
func (s *Service) restoreLatest(ctx context.Context, c corrections.Change, forgotten time.Time) error {
	doc, err := s.Fleet.Twin(ctx, device.Ref{Device: c.Device})
	if err != nil {
		return unlessGone(err)
	}

	var merger latest.Merger
	later := map[string]latest.Values{} // by module
	between := history.Filter{From: max(c.Through+1, doc.Identity.Created().UnixMilli()), To: forgotten.UnixMilli() + 1}
	if between.From >= between.To {
		return nil
	}

	err = s.eachRow(ctx, c.Device, between, func(row *history.Row) error {
		if isImported := row.Partition < 0; !isImported {
			later[string(row.Module)] = mergeRow(&merger, later[string(row.Module)], row, row.Readings)
		}
		return nil
	})
	if _, isDamaged := errors.AsType[*history.FileError](err); err != nil && !isDamaged {
		return err
	}

	for _, module := range slices.Sorted(maps.Keys(later)) {
		ref := device.Ref{Device: c.Device, Module: module}
		sender, err := s.Fleet.Twin(ctx, ref)
		if err == nil {
			err = s.Fleet.CorrectLatest(ctx, ref, &latest.Correction{Generation: sender.Identity.GenerationID, Oldest: between.To, Right: later[module]})
		}
		if err := unlessGone(err); err != nil {
			return err
		}
	}
	return nil
}
