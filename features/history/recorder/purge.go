package recorder

import (
	"context"
	"io"
	"slices"

	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/persistence/history"
)

// deleted returns the deletions that apply to the source. If they cannot be decoded, no file is marked
// as purged, and queries report the error.
func (s *session) deleted() (set deletions.Set) {
	if s.source == history.Devices {
		set, _ = s.o.Deleted()
	}
	return set
}

// planPurge returns the next files from which deleted rows must be removed. A deletion waits for the next
// full hour, so that deleting many devices in a row rewrites the history once.
func (s *session) planPurge(m *manifest.Manifest, force bool) (files []manifest.File) {
	deleted := s.deleted()
	now, _ := s.clock()
	for _, f := range m.Files {
		if pending := deleted.After(f.Purged); len(pending) > 0 && !f.Damaged && (force || floor(pending[0].Stamp, s.o.Hour) != floor(now, s.o.Hour)) {
			files = append(files, f)
		}
	}
	if len(files) > 0 {
		files, _ = s.o.firstInputs(files)
	}
	return files
}

// purge applies deletions to files. A file with deleted rows is replaced under a new name, because caches
// and outside tools rely on files that never change.
func (s *session) purge(ctx context.Context, files []manifest.File, deleted deletions.Set) error {
	ctx, end := s.o.begin(ctx, "merge")
	defer end()
	purged := slices.Clone(files)
	defer func() { s.release(purged...) }()
	var replaced float64
	for i := range purged {
		if err := s.purgeFile(ctx, &purged[i], deleted); err != nil {
			return s.setAside(ctx, files, err)
		}
	}
	err := s.commit(ctx, func(m *manifest.Manifest) {
		for i, f := range purged {
			if f.Name == files[i].Name && f.Rows > 0 {
				m.Files[slices.Index(m.Files, files[i])] = f
				continue
			}
			m.Retire(files[i])
			if replaced++; f.Rows > 0 {
				m.Files = append(m.Files, f)
			}
		}
	})
	if err == nil {
		s.metrics.purged.WithLabelValues(s.source).Add(replaced)
	}
	return err
}

// purgeFile changes f to describe a file without the deleted rows, and writes that file if it is needed.
// If no row remains, f has no rows.
func (s *session) purgeFile(ctx context.Context, f *manifest.File, deleted deletions.Set) error {
	old, devices := *f, []string{}
	for _, d := range deleted.After(old.Purged) {
		if d.Through >= old.MinTime {
			devices = append(devices, d.Device)
		}
	}
	slices.Sort(devices)
	if f.Purged = max(f.Purged, deleted.Stamp()); slices.Contains(devices, f.Top.Device) {
		f.Top = manifest.Sender{}
	}
	if len(devices) == 0 {
		return nil
	}
	err := s.eachRow(ctx, old, rowsOf(devices, history.Key|history.Time), func(row *history.Row) error {
		if deleted.Hides(row.Key, row.Time, old.Purged) {
			f.Rows--
		}
		return nil
	})
	if err != nil || f.Rows == old.Rows || f.Rows == 0 {
		return err
	}
	return s.writeWithout(ctx, f, old, func(row *history.Row) bool { return deleted.Hides(row.Key, row.Time, old.Purged) })
}

// writeWithout is writeFile for the rows of old for which drop returns false.
func (s *session) writeWithout(ctx context.Context, f *manifest.File, old manifest.File, drop func(*history.Row) bool) error {
	options := rowfile.WriterOptions{BinaryKeys: old.BinaryKeys}
	err := s.eachRow(ctx, old, rowsOf(nil, history.Time|history.Readings), func(row *history.Row) error {
		options.Readings = options.Readings || len(row.Readings) > 0
		return nil
	})
	if err != nil {
		return err
	}
	sample, err := s.sampleOf(ctx, old)
	if err != nil {
		return err
	}
	return s.writeFile(ctx, f, func(w io.Writer) (rowfile.Summary, error) {
		options.Fields = s.planColumns(f, sample)
		return copyRows(ctx, s, rowfile.NewWriter(w, options), old, func(row *history.Row) (bool, error) { return !drop(row), nil })
	})
}

// copyRows writes those rows of a file that edit keeps, and closes the writer.
func copyRows(ctx context.Context, s *session, out *rowfile.Writer, f manifest.File, edit func(*history.Row) (keep bool, _ error)) (rowfile.Summary, error) {
	err := s.eachRow(ctx, f, rowsOf(nil, history.AllColumns), func(row *history.Row) error {
		if keep, err := edit(row); !keep || err != nil {
			return err
		}
		return out.Write(row)
	})
	if err != nil {
		return rowfile.Summary{}, err
	}
	return out.Close()
}

// Obsolete returns the deletions that hide nothing, because neither the log nor any file has their rows.
func (r *Recorder) Obsolete(ctx context.Context) (done []deletions.Deletion, err error) {
	deleted, err := r.o.Deleted()
	_, now := r.o.now()
	// A copy that began before a deletion has ended within a day.
	if all := deleted.After(0); len(all) < 2 || now-all[0].Stamp < r.o.Day.Milliseconds() {
		return nil, err
	}
	view, err := logsource.Look(ctx, r.o.Log, r.o.Hub, history.Devices, now)
	if err != nil {
		return nil, err
	}
	oldest := now
	for p, have := range view.Ranges {
		first, err := view.FirstAt(ctx, int32(p), have.Start)
		if err != nil {
			return nil, err
		}
		if first.Found {
			oldest = min(oldest, first.Time)
		}
	}
	m, _, err := r.o.Store.Load(ctx, history.Devices)
	if m == nil {
		return nil, err
	}
	purged := now - r.o.Day.Milliseconds()
	for i := range m.Files {
		purged = min(purged, m.Files[i].Purged)
	}
	for _, d := range deleted.After(0) {
		// The margin is for the clocks of the brokers of another log.
		if d.Stamp <= purged && d.Through < oldest-r.o.Hour.Milliseconds() {
			done = append(done, d)
		}
	}
	return done, nil
}
