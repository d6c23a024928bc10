package logsource

import (
	"context"
	"slices"

	"github.com/gemello/gemello/features/history/manifest"
)

// ResumeMirror is [View.Resume] for a manifest that is a [manifest.Manifest.Mirror]. It returns false if the files can
// have a record that the log has lost, other than by its retention. A mirror has no gaps, because it lacks only what
// the log lacks too.
func (v *View) ResumeMirror(ctx context.Context, m *manifest.Manifest) (_ Resumed, valid bool, _ error) {
	isOfThisLog := m.Current().TopicID == v.TopicID() && m.Restored == v.LastRestore()
	if len(m.Positions) > 0 && !isOfThisLog {
		return Resumed{}, false, nil
	}

	r, err := v.Resume(ctx, m, false)
	isSetBack := slices.ContainsFunc(r.Gaps, func(g manifest.Gap) bool { return g.Cause == manifest.LogSetBack })

	return Resumed{Position: r.Position, Begin: r.Begin}, err == nil && !isSetBack, err
}

// LastRestore returns when the log was last restored from an exact backup, or 0.
func (v *View) LastRestore() (restored int64) {
	for _, g := range v.Gaps(0) {
		restored = max(restored, g.Restored)
	}
	return restored
}

// Starts returns the first offset that each partition still has.
func (v *View) Starts() Starts {
	starts := make(Starts, len(v.Ranges))
	for p, r := range v.Ranges {
		starts[p] = r.Start
	}
	return starts
}

// Starts has the first offset of each partition. The zero value stands for a log that has deleted nothing.
type Starts []int64

// HasDeleted reports whether the log has deleted a record.
func (s Starts) HasDeleted(partition int32, offset int64) bool {
	return partition >= 0 && int(partition) < len(s) && offset < s[partition]
}
