package reader

import (
	"cmp"
	"context"
	"slices"

	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/reasons"
)

// Hiding is a [history.Reader] that leaves out the rows of devices whose history was deleted.
type Hiding struct {
	Reader *Reader
	// Deleted returns all deletions that were stored before the call.
	Deleted func(context.Context) (deletions.Set, error)
}

// Open implements [history.Reader].
func (h Hiding) Open(ctx context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	if source != history.Devices {
		return h.Reader.Open(ctx, source, f)
	}
	s, err := h.openDevices(ctx, f)
	if err != nil {
		return nil, err
	}
	others := s.Losses
	s.Losses = func(ctx context.Context) ([]history.Loss, error) {
		deleted, err := h.Deleted(ctx) // again, because the files may already lack the rows of a newer deletion
		if err != nil {
			return nil, err
		}
		all, err := others(ctx)
		return append(all, lossesOfDeletions(deleted, f)...), err
	}
	return s, nil
}

func (h Hiding) openDevices(ctx context.Context, f history.Filter) (*history.Snapshot, error) {
	const source = history.Devices
	deleted, err := h.Deleted(ctx)
	if err != nil {
		return nil, err
	}
	if deleted.Stamp() == 0 || f.Keys != nil && !slices.ContainsFunc(f.Keys, deleted.Has) {
		return h.Reader.Open(ctx, source, f)
	}
	f.Columns |= history.Key | history.Time
	s, err := h.Reader.Open(ctx, source, f)
	if err != nil {
		return nil, err
	}
	for i, p := range s.Parts {
		var purged int64
		if p, ok := p.(*filePart); ok {
			purged = p.file.Purged
		}
		if purged < deleted.Stamp() {
			s.Parts[i] = hidingPart{p, deleted, purged}
		}
	}
	return s, nil
}

// deletionTakes is the longest time in milliseconds between a deletion's record and its effect on queries.
const deletionTakes = 60_000

func lossesOfDeletions(deleted deletions.Set, f history.Filter) (all []history.Loss) {
	for _, d := range deleted.After(0) {
		if _, wanted := slices.BinarySearch(f.Keys, d.Device); (wanted || f.Keys == nil) && d.Through >= f.From {
			loss := lossThrough(d.Through, reasons.LostToDeletion)
			loss.Device, loss.GoneBy, loss.Times = d.Device, cmp.Or(d.Hidden, d.Through+deletionTakes), d.DecodeTimes()
			all = append(all, loss)
		}
	}
	return all
}

type hidingPart struct {
	history.Part
	deleted deletions.Set
	purged  int64
}

// Scan implements [history.Part].
func (p hidingPart) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	return history.ScanWithout(ctx, p.Part, func(key []byte, time int64) bool { return p.deleted.Hides(key, time, p.purged) }, visit)
}
