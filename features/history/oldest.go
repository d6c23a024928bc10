package history

import (
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/history"
)

// HasRowsBefore reports whether the files of the history have a message or an imported reading from before a time.
func (e *Exports) HasRowsBefore(ctx context.Context, t time.Time) (bool, error) {
	if e.keeper == nil {
		return false, nil
	}

	m, _, err := e.keeper.store.Load(ctx, history.Devices)
	if m == nil {
		return false, err
	}
	return slices.ContainsFunc(m.Files, func(f manifest.File) bool { return f.MinTime < t.UnixMilli() }), nil
}
