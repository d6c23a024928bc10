package recorder

import (
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/manifest"
)

// A mirror has the records of a result topic without a history in the same files as a history, so that queries and
// other programs can read columns. But the log remains the truth:
//
//   - A merge drops the rows that the log has deleted, and readers skip them until then. Nothing else expires.
//   - If the files may differ from the log in any other way, or one of them is damaged, the mirror begins again. So
//     does a mirror whose topic gets a history.
//   - A mirror never takes the place of a history, because those files may be the only copy of their rows.
//
// Why not give each result topic a history that lasts as long as its retention: the log also deletes by size and on
// request, and loses records in a restore. Queries would then disagree with the topic's other readers.

// errStartOver ends a session whose mirror must begin again. Only a new session can do that, because a merge may be
// running.
var errStartOver = errors.New("the files of the result topic must be written again")

// maxMirroredOffsets bounds the size of a manifest, which has an offset for each partition of each file.
const maxMirroredOffsets = 1 << 20

// resume finds where the log continues the current manifest.
func (s *session) resume(ctx context.Context, view *logsource.View, m *manifest.Manifest) (logsource.Resumed, error) {
	if !s.mirror {
		return view.Resume(ctx, m, false)
	}

	resumed, valid, err := view.ResumeMirror(ctx, m)
	if err != nil {
		return resumed, err
	}
	if !valid || len(m.Positions) == 0 || hasDamage(m) {
		s.close()
		return resumed, errStartOver
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.starts = view.Starts()
	return resumed, nil
}

// mirrorIsDue reports whether a mirror with some waiting offsets should be copied before its interval has passed.
// Queries read the waiting rows slowly, so even a few thousand are worth a file. But a copy in the middle of a repair
// would cut a day in two, and take the CPU from the repair, so the mirror waits for a pause unless it is far behind.
func (c *copyState) mirrorIsDue(waiting, round int64) bool {
	const worthAFile, farBehind = 4096, 8

	hasPaused := waiting == c.waiting
	c.waiting = waiting
	return (hasPaused && waiting >= worthAFile) || waiting >= farBehind*round
}

func hasDamage(m *manifest.Manifest) bool {
	return slices.ContainsFunc(m.Files, func(f manifest.File) bool { return f.Damaged })
}

// isCrowded reports whether a mirror has too many files to take more.
func isCrowded(m *manifest.Manifest, view *logsource.View) bool {
	return len(m.Files)+maxDays > maxFiles || len(m.Files)*len(view.Ranges) > maxMirroredOffsets
}

// loadBase returns the manifest that a new session continues, and the newest name. A mirror that has lost its
// manifests counts as deleted. Only the ledger can then tell that the files are not the only copy of a history.
func (s *session) loadBase(ctx context.Context, last entry) (base *manifest.Manifest, newest string, err error) {
	base, newest, err = s.o.Store.Load(ctx, s.source)

	isLost := errors.Is(err, manifest.ErrDamaged) || (err == nil && base == nil)
	wasMirror := last.Mirror && last.Location == s.o.Store.Files().Locate("")
	isFromThisLog := manifest.NumberOf(newest) <= last.Number
	if isLost && wasMirror && isFromThisLog {
		return &manifest.Manifest{Deleted: true, Number: last.Number + 1}, newest, nil
	}
	return base, newest, err
}

// mustReplace reports whether a new session cannot continue a mirror. foreign says that another copy of the hub has
// written the manifest.
func (s *session) mustReplace(ctx context.Context, m *manifest.Manifest, foreign bool, now int64) bool {
	if !s.mirror || foreign || hasDamage(m) {
		return true
	}

	view, err := logsource.Look(ctx, s.o.Log, s.o.Hub, s.source, now)
	if err != nil {
		return false // findPosition reports the error
	}
	_, valid, err := view.ResumeMirror(ctx, m)
	return !valid && err == nil
}

// retiredWith returns the retired names of a manifest, and those of all its files.
func retiredWith(m *manifest.Manifest) []string {
	names := slices.Clone(m.Retired)
	for _, f := range m.Files {
		if f.Level == manifest.Final {
			names = append(names, f.DayName())
		}
	}
	return names
}

// positionMirror is findPosition for a mirror.
func (s *session) positionMirror(ctx context.Context, view *logsource.View, m *manifest.Manifest) error {
	resumed, valid, err := view.ResumeMirror(ctx, m)
	if err != nil {
		return err
	}
	if !valid {
		return errStartOver
	}

	m.Restored = view.LastRestore()
	applyResumed(m, resumed)
	return nil
}

// planTrim returns the files of a mirror that are due to lose the rows which the log has deleted. A file waits, so
// that it is not written again for each step of the retention.
func (o *Options) planTrim(m *manifest.Manifest, starts logsource.Starts, uptime int64, force bool) (plans []merge) {
	for _, f := range m.Files {
		hasWaited := force || uptime-f.Uptime >= max(o.Hour.Milliseconds(), o.restFor(f.Rows))
		if hasWaited && !f.Damaged && f.FirstOffsets.AnyBefore(starts) {
			plans = append(plans, merge{inputs: []manifest.File{f}, level: f.Level, rewrites: true})
		}
	}
	return firstMerges(plans)
}
