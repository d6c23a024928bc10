package past

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/twinpath"
	"github.com/gemello/gemello/windows"
)

// Which twin the reading of a replay sees:
//
//   - $tags has the periods of the tags, which the sender's present twin tells.
//   - $twin is the version that the live pipeline has seen, or would have seen, from the twin history. A backdated
//     tag replaces that version's tag. If $twin reads only tags, their periods stand in for a missing version.
//   - Where the owner has asked for the twins of one moment, both have that moment's tags, apart from those that
//     were backdated since.

// seenTwin is what the twin columns of an event are made of.
type seenTwin struct {
	sender *senderTwin
	// version is the binary twin from the twin history. tags, unless it is nil, replaces all tags of that version.
	version []byte
	tags    *device.TagPeriod
	// corrections is the period of the event time, or nil if $twin reads no tags.
	corrections *device.TagPeriod
}

// shownTwin has the columns that a worker has made last.
type shownTwin struct {
	seenTwin
	columns []windows.Value
}

// planTwins prepares the lookups for the twin columns with some paths.
func (r *replay) planTwins(paths [][]string) {
	paths = slices.DeleteFunc(paths, twinpath.IsDated)
	if len(paths) == 0 {
		return
	}

	r.twinAt = r.Twins(r.Devices, paths)
	r.tagNames, _ = tagNames(paths)
	r.readsOnlyTags = !slices.ContainsFunc(paths, func(path []string) bool { return len(path) == 0 || path[0] != "tags" })
}

// showTwin gives the scanner the twin that the current event sees if it has a certain time.
func (w *worker) showTwin(at windows.Tick) error {
	seen, err := w.findTwin(at)
	if err != nil {
		return err
	}

	shown, paths := &w.replayed.shown, w.source.twins.paths
	if !seen.equal(&shown.seenTwin) {
		twin, err := seen.twin()
		if err != nil {
			return fmt.Errorf("cannot read the twin of the device %s: %w", w.envelope.DeviceID, err)
		}

		*shown = shownTwin{seenTwin: seen, columns: slices.Clone(seen.sender.columns)}
		setUndated(shown.columns, twin, paths)
	}
	w.source.scanner.SetTwin(shown.columns)

	for i, path := range paths {
		if !twinpath.IsDated(path) {
			continue
		}
		if _, known := sql.ValueAt(shown.columns[i], at.Millis()); !known {
			return history.ErrTwinUnknown
		}
	}
	return nil
}

func (w *worker) findTwin(at windows.Tick) (seen seenTwin, err error) {
	r, record := w.run.o.replay, &w.envelope

	request := history.TwinRequest{
		Sender: device.Ref{Device: record.DeviceID, Module: record.ModuleID}, Offset: record.Offset,
		Late: at < record.Enqueued-r.definition.Late, EventTime: at.Millis(), Arrived: record.Enqueued.Millis(),
	}
	if w.part.info.Imported != 0 {
		request.Imported = w.replayed.recorded
	}

	key := senderKey{Ref: request.Sender}
	if r.FrozenAt != nil {
		key.frozenAt = r.FrozenAt(record.DeviceID, at)
	}

	seen.sender, err = w.source.twins.find(w.run.ctx, key, max(w.replayed.recorded, key.frozenAt))
	if err != nil || r.twinAt == nil {
		return seen, err
	}

	sender := seen.sender
	seen.corrections = sender.periodAt(request.EventTime)
	goesByEventTime := request.Late || request.Imported != 0

	switch {
	case key.frozenAt != 0:
		request.Imported, request.EventTime = key.frozenAt, key.frozenAt
		seen.tags = seen.corrections
	case goesByEventTime && sender.created != 0 && r.readsOnlyTags:
		seen.tags = sender.provenAt(request.EventTime)
	}

	switch {
	case seen.tags != nil && seen.tags.Unknown:
		return seen, history.ErrTwinUnknown
	case seen.tags != nil && r.readsOnlyTags:
		return seen, nil
	}

	seen.version, err = r.twinAt(w.run.ctx, request)
	if !errors.Is(err, history.ErrTwinUnknown) || !r.readsOnlyTags {
		return seen, err
	}

	seen.tags = sender.standIn(request, w.replayed.recorded, r.tagNames)
	if seen.tags != nil {
		err = nil
	}
	return seen, err
}

// periodAt returns nil if the sender has no twin, or $twin reads no tags.
func (s *senderTwin) periodAt(ms int64) *device.TagPeriod {
	if len(s.periods) == 0 {
		return nil
	}
	return &s.periods[device.PeriodAt(s.periods, ms)]
}

// provenAt returns the period of a time if the sender is known to have had those tags then, and otherwise nil.
func (s *senderTwin) provenAt(ms int64) *device.TagPeriod {
	if period := s.periodAt(ms); period != nil && !period.Unknown && ms >= s.exactFrom {
		return period
	}
	return nil
}

// standIn returns the tags that a reading sees if the twin history lacks its version, or nil if they are unknown.
func (s *senderTwin) standIn(request history.TwinRequest, recorded int64, names []string) *device.TagPeriod {
	if period := s.periodAt(request.EventTime); period != nil && period.Backdates(names) {
		return period
	}

	goesByEventTime := request.Late || request.Imported != 0
	if goesByEventTime && request.EventTime >= s.created {
		return s.provenAt(request.EventTime)
	}
	return s.provenAt(recorded)
}

func (s *seenTwin) equal(other *seenTwin) bool {
	isSamePast := s.sender == other.sender && s.tags == other.tags && s.corrections == other.corrections
	return isSamePast && bytes.Equal(s.version, other.version)
}

// twin returns nil if the sender had no twin.
func (s *seenTwin) twin() (*device.Twin, error) {
	twin, err := decodeTwin(s.version)
	if err != nil {
		return nil, err
	}

	isCorrected := s.corrections != nil && len(s.corrections.Backdated) > 0
	if twin == nil && (s.tags != nil || isCorrected) {
		twin = new(device.NewTwin())
	}

	if s.tags != nil {
		twin.Tags = s.tags.Tags
	}
	if isCorrected {
		s.corrections.Correct(twin)
	}
	return twin, nil
}
