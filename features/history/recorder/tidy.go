package recorder

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
)

// tidyStep deletes what is due, and then does at most one purge, merge or move, so that the size limit and
// the other sources never wait for more than that. It reports whether more may be due. Only one
// goroutine tidies, so no file disappears from the manifest during a merge.
func (s *session) tidyStep(ctx context.Context, keep time.Duration, force bool) (more bool, err error) {
	if err := s.expire(ctx, keep); err != nil {
		return false, err
	}
	// Files that cannot be removed must not stop the merges.
	sweepErr := s.sweep(ctx)
	announceErr := s.announceLeftover(ctx)
	current, _ := s.manifests()
	hasRoom := force || s.hasRoom()
	if files := s.planPurge(current, force); len(files) > 0 && hasRoom {
		return true, s.purge(ctx, files, s.deleted())
	}
	if settled, err := s.settleImports(ctx, current, force); settled {
		return true, err
	}
	if files := s.planMoves(current, sweepErr == nil); len(files) > 0 {
		return true, s.moveToDays(ctx, files)
	}
	if hasRoom {
		if merged, err := s.mergeNext(ctx, current, force); merged {
			return true, err
		}
	}
	return false, errors.Join(sweepErr, announceErr)
}

// mergeNext writes the files that are due next, and reports whether there were any. New rows go first, so that the
// conversion of a long history does not delay them.
func (s *session) mergeNext(ctx context.Context, m *manifest.Manifest, force bool) (bool, error) {
	s.mu.Lock()
	through, filling, starts := s.through, s.filling, s.starts
	s.mu.Unlock()
	_, uptime := s.clock()

	if plan, due := s.o.planMerge(m, through, uptime, filling, force); due {
		return true, s.merge(ctx, plan)
	}
	if i := slices.IndexFunc(m.Files, isMisfiled); i >= 0 {
		return true, s.refile(ctx, m.Files[i])
	}
	if plans := s.o.planPeriods(m, through, uptime, filling, force); len(plans) > 0 {
		return true, s.merge(ctx, plans...)
	}
	if plans := s.o.planTrim(m, starts, uptime, force); len(plans) > 0 {
		return true, s.merge(ctx, plans...)
	}
	if files := s.planChecks(m); len(files) > 0 {
		return true, s.checkColumns(ctx, m.Number, files)
	}
	return false, nil
}

// hasRoom reports whether more files may be replaced. They stay for a while, which the size limit does not count.
func (s *session) hasRoom() bool { return s.sweeper.waitingBytes <= s.o.MaxBytes/4 }

func (s *session) expire(ctx context.Context, keep time.Duration) error {
	current, _ := s.manifests()
	if len(current.Files) == 0 || s.mirror {
		return nil
	}
	others := s.otherManifests(ctx)
	now, uptime := s.clock()
	expired := s.o.planExpiry(current, others, keep.Milliseconds(), now, uptime)
	if len(expired) == 0 {
		return nil
	}
	return s.commit(ctx, func(m *manifest.Manifest) {
		for _, f := range current.Files {
			if cause, gone := expired[f.Name]; gone {
				m.AddRemoval(s.removalOf(&f, cause))
			}
		}
		for _, f := range current.Files {
			if cause, gone := expired[f.Name]; gone && f.Imported != 0 {
				m.Retire(f)
				if f.MaxTime >= m.Begin.Time || m.Begin.Cause == manifest.NothingOlder {
					m.Begin = manifest.Begin{Time: max(f.MaxTime+1, m.Begin.Time), Cause: cause}
				}
			}
		}
		m.Files = slices.DeleteFunc(m.Files, func(f manifest.File) bool {
			cause, gone := expired[f.Name]
			if after := s.o.dateOf(&f) + 1; gone && after > m.Begin.Time {
				m.Begin = manifest.Begin{Time: after, Cause: cause}
			}
			return gone
		})
		m.Gaps = slices.DeleteFunc(m.Gaps, func(g manifest.Gap) bool {
			// Queries read the log in place of deleted files, so a gap in the log itself still matters.
			isOfLog := g.Cause == manifest.LogSetBack || g.Cause == manifest.LogRestored
			isOld := keep > 0 && now-g.To > keep.Milliseconds()
			over := g.To <= m.Begin.Time && (!isOfLog || isOld)
			if over {
				m.AddRemoval(removalOfGap(g, m.Begin.Cause))
			}
			return over
		})
	})
}

// removalOf describes the rows of a file that expires.
func (s *session) removalOf(f *manifest.File, cause manifest.Cause) manifest.Removal {
	if s.source != history.Devices { // a record can be about any earlier time, and its producer may have dated it far ahead
		return manifest.Removal{Arrived: history.Period{To: s.o.dateOf(f) + 1}, Cause: cause}
	}
	return manifest.Removal{Arrived: history.PeriodOf(f.Arrived()), Measured: f.Measured, Imported: f.Imported != 0, Cause: cause}
}

// removalOfGap describes a gap that expires. Without times of measurement, it would wipe out those of the expired
// files, which reach further back if the files had late readings.
func removalOfGap(g manifest.Gap, cause manifest.Cause) manifest.Removal {
	arrived := history.Period{From: g.From, To: g.To + 1}
	return manifest.Removal{Arrived: arrived, Measured: history.PeriodOf(arrived.Span().Widen(sql.MaxClockLead, sql.MaxClockLead)), Cause: cause}
}

// otherManifests returns the manifests of the sources with which this source shares the size limit.
func (s *session) otherManifests(ctx context.Context) (others []*manifest.Manifest) {
	for _, source := range s.o.Sources() {
		if source.Name == s.source || source.Mirror || s.o.MaxBytes == math.MaxInt64 {
			continue
		}
		if m := s.manifestOf(ctx, source.Name); m != nil && !m.Mirror {
			others = append(others, m)
		}
	}
	return others
}

// totalBytes returns the size that counts towards the limit if m is the manifest of this source.
func (s *session) totalBytes(ctx context.Context, m *manifest.Manifest) (total int64) {
	for _, other := range append(s.otherManifests(ctx), m) {
		_, size := other.Size()
		total += size
	}
	return total
}

// manifestOf returns the current manifest of any source, or nil if there is none that can be read.
func (r *Recorder) manifestOf(ctx context.Context, source string) *manifest.Manifest {
	if s := r.sessionOf(source); s != nil && s.ctx.Err() == nil {
		m, _ := s.manifests()
		return m
	}
	m, _, _ := r.o.Store.Load(ctx, source) // the source's own recorder reports the error
	return m
}

// openFile opens a file of the source. Any error is a [*history.FileError].
func (s *session) openFile(ctx context.Context, f manifest.File) (*rowfile.File, destination.File, error) {
	name := s.o.Store.Locate(s.source, f.Name)
	stored, err := s.o.Store.Files().Open(ctx, manifest.Folder(s.source)+f.Name)
	if err != nil {
		return nil, nil, &history.FileError{Name: name, Err: err}
	}
	file, err := rowfile.Open(name, stored, f.Summary)
	if err != nil {
		_ = stored.Close() // the file was only read
		return nil, nil, err
	}
	return file, stored, nil
}

// eachRow visits the rows of a file that match a filter, in the order of the file.
func (s *session) eachRow(ctx context.Context, f manifest.File, filter history.Filter, visit func(*history.Row) error) error {
	file, stored, err := s.openFile(ctx, f)
	if err != nil {
		return err
	}
	defer stored.Close()

	return scanFile(ctx, file, filter, visit)
}

func scanFile(ctx context.Context, file *rowfile.File, filter history.Filter, visit func(*history.Row) error) error {
	var row history.Row
	for _, part := range file.Parts(filter) {
		err := part.Scan(ctx, func(b *history.Batch) (err error) {
			for i := 0; i < b.Len && err == nil; i++ {
				row = b.Row(i)
				err = visit(&row)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// rowsOf returns a filter for all rows of some keys. Nil means all keys.
func rowsOf(keys []string, columns history.Columns) history.Filter {
	return history.Filter{From: math.MinInt64, To: math.MaxInt64, Keys: keys, Columns: columns}
}

// change commits a change to one file.
func (s *session) change(ctx context.Context, name string, change func(*manifest.File)) error {
	return s.commit(ctx, func(m *manifest.Manifest) {
		change(&m.Files[slices.IndexFunc(m.Files, func(f manifest.File) bool { return f.Name == name })])
	})
}

// setAside marks the input that a failed merge found missing or damaged, so that the other files are
// merged without it. The file stays in the manifest, where queries report it. Any other error is
// returned.
func (s *session) setAside(ctx context.Context, inputs []manifest.File, err error) error {
	failed, ok := errors.AsType[*history.FileError](err)
	if !ok || !manifest.IsFileLost(failed) {
		return err
	}
	for _, f := range inputs {
		if s.o.Store.Locate(s.source, f.Name) != failed.Name {
			continue
		}
		// The commit fails if the file is missing because another session has merged it.
		if err := s.change(ctx, f.Name, func(f *manifest.File) { f.Damaged = true }); err != nil {
			return err
		}
		s.o.Logger.Error("a file of the history is missing or damaged, and is left out of merges", "error", failed)
		return nil
	}
	return err
}
