package amend

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

const (
	roundInterval = 5 * time.Second
	// leftBehind is the age from which the leader takes over a change. A backdated tag must have been stored or
	// refused by then, so it is longer than a request to a partition can take.
	leftBehind = 40 * time.Second
	// The files follow once the owner has paused for fileAfterPause, or fileAtLatest after a change. A series of
	// corrections thus replaces each file once.
	fileAfterPause, fileAtLatest = time.Minute, 15 * time.Minute

	expiryInterval = time.Hour
	day            = 24 * time.Hour
)

// announceNow takes the steps of a correction or a tag that this node has just stored. The change holds even if that fails.
func (s *Service) announceNow(ctx context.Context, c corrections.Change) {
	err := s.Trouble() // the marks would wait for free space until the request times out
	if err == nil {
		err = s.announce(ctx, c)
	}
	if err != nil {
		s.Logger.Info("repairs and latest values will follow a correction later", "device", c.Device, "err", err)
	}
}

func (s *Service) announce(ctx context.Context, c corrections.Change) error {
	timesIn := func(member string) (windows.Spans, bool) { return s.timesIn(ctx, c, member) }
	if err := s.Mark(ctx, c, timesIn); err != nil {
		return fmt.Errorf("cannot start the repairs: %w", err)
	}
	if c.Correction == nil {
		return s.Store.End(ctx, c)
	}

	// A damaged file has its own warning, and must not keep the other files from following.
	err := s.correctLatest(ctx, c.Device, c.Correction)
	if _, isDamaged := errors.AsType[*history.FileError](err); err != nil && !isDamaged {
		return fmt.Errorf("cannot correct the latest values: %w", err)
	}
	return s.Store.Announced(ctx, c)
}

// Lead does the work of the history's leader until ctx ends.
func (s *Service) Lead(ctx context.Context) {
	expired, failing := s.Now(), false

	for pause.Tick(ctx, roundInterval) {
		err := s.follow(ctx)
		if now := s.Now(); err == nil && now.Sub(expired).Abs() >= expiryInterval {
			expired, err = now, s.expire(ctx)
		}

		if err != nil && !failing && ctx.Err() == nil {
			s.Logger.Warn("cannot finish a change of the past; the hub keeps trying", "err", err)
		}
		failing = err != nil
	}
}

// follow takes the steps that are due.
func (s *Service) follow(ctx context.Context) error {
	set, err := s.Store.Known()
	if err != nil {
		return err
	}

	var unfiled []corrections.Change
	for _, c := range set.Changes() {
		switch {
		case c.Announced:
			unfiled = append(unfiled, c)
		case s.isLeftBehind(c):
			err = errors.Join(err, s.resume(ctx, c.ID))
		}
	}
	err = errors.Join(err, s.undoOverdue(ctx, set.Changes()))

	if len(unfiled) == 0 || (s.ageOf(unfiled[len(unfiled)-1]) < fileAfterPause && s.ageOf(unfiled[0]) < fileAtLatest) {
		return err
	}
	return errors.Join(err, s.file(ctx, unfiled))
}

// resume takes the remaining steps of a change. It reads the change again, because its request may have just ended.
func (s *Service) resume(ctx context.Context, id string) error {
	set, err := s.Store.Load(ctx)
	c, isStored := set.Change(id)

	switch {
	case !isStored || c.Announced:
		return err
	case c.IsErasure():
		return s.resumeErasure(ctx, c)
	case c.Import != nil:
		return s.resumeImport(ctx, c)
	}
	return s.announce(ctx, c)
}

// FileNow makes the files follow all announced changes, without waiting for a pause. Only the history's leader may call it.
func (s *Service) FileNow(ctx context.Context) error {
	set, err := s.Store.Known()
	if err != nil {
		return err
	}

	unfiled := slices.DeleteFunc(slices.Clone(set.Changes()), func(c corrections.Change) bool { return !c.Announced })
	if len(unfiled) == 0 {
		return nil
	}
	return s.file(ctx, unfiled)
}

// file replaces the files, for one day of arrival at a time, because merges and imports wait meanwhile.
func (s *Service) file(ctx context.Context, changes []corrections.Change) error {
	devicesOf := map[int64][]string{} // by the day's first millisecond
	for _, c := range changes {
		arrived := c.Correction.Arrived
		for at := timeOf(arrived.From).Truncate(day); at.UnixMilli() < arrived.To && s.File != nil; at = at.Add(day) {
			devicesOf[at.UnixMilli()] = append(devicesOf[at.UnixMilli()], c.Device)
		}
	}

	for _, from := range slices.Sorted(maps.Keys(devicesOf)) {
		devices := slices.Compact(slices.Sorted(slices.Values(devicesOf[from])))
		if err := s.File(ctx, devices, windows.SpanOfMillis(from, from+day.Milliseconds())); err != nil {
			return fmt.Errorf("cannot replace the files of %s: %w", timeOf(from).Format(time.DateOnly), err)
		}
	}
	return s.Store.End(ctx, changes...)
}

// expire removes the corrections, and the tags of deleted devices, that are older than all readings.
func (s *Service) expire(ctx context.Context) error {
	kept, err := s.Keeps(ctx)
	before := s.Now().UnixMilli() - kept.Milliseconds() - day.Milliseconds()
	if err != nil || before <= 0 {
		return err
	}

	// Readings outlast their retention if the hub has been off.
	snapshot, err := s.Reader.Open(ctx, history.Devices, history.Filter{To: before, Columns: history.Time})
	if err != nil {
		return err
	}
	defer snapshot.Close()

	for _, im := range snapshot.Imports {
		before = min(before, im.Time)
	}
	for _, part := range snapshot.Parts {
		if info := part.Info(); info.Imported == 0 {
			before = min(before, info.MinTime)
		} else {
			before = min(before, info.Imported)
		}
	}
	return errors.Join(s.Store.Expire(ctx, before), s.Fleet.ExpireRemains(ctx, timeOf(before)))
}
