package recorder

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/persistence/history"
)

// tidyStep deletes what is due, and then does at most one merge or move, so that the size limit and
// the other sources never wait for more than that. It reports whether more may be due. Only one
// goroutine tidies, so no file disappears from the manifest during a merge.
func (s *session) tidyStep(ctx context.Context, keep time.Duration, force bool) (more bool, err error) {
	if err := s.expire(ctx, keep); err != nil {
		return false, err
	}
	// Files that cannot be removed must not stop the merges.
	sweepErr := s.sweep(ctx)
	current, _ := s.manifests()
	if i := slices.IndexFunc(current.Files, awaitsMove); i >= 0 {
		return true, s.moveToDay(ctx, current.Files[i])
	}
	s.mu.Lock()
	through := s.through
	s.mu.Unlock()
	_, uptime := s.clock()
	// A merge leaves its inputs behind for a while, which the size limit does not count.
	if plan, due := s.o.planMerge(current, through, uptime, force); due && (force || s.sweeper.waitingBytes <= s.o.MaxBytes/4) {
		return true, s.merge(ctx, plan)
	}
	return false, sweepErr
}

func (s *session) expire(ctx context.Context, keep time.Duration) error {
	current, _ := s.manifests()
	if len(current.Files) == 0 {
		return nil
	}
	var others []*manifest.Manifest
	for _, source := range s.o.Sources() {
		if source.Name == s.source || s.o.MaxBytes == math.MaxInt64 {
			continue
		}
		if m := s.manifestOf(ctx, source.Name); m != nil {
			others = append(others, m)
		}
	}
	now, uptime := s.clock()
	expired := s.o.planExpiry(current, others, keep.Milliseconds(), now, uptime)
	if len(expired) == 0 {
		return nil
	}
	return s.commit(ctx, func(m *manifest.Manifest) {
		m.Files = slices.DeleteFunc(m.Files, func(f manifest.File) bool {
			cause, gone := expired[f.Name]
			if after := s.o.dateOf(&f) + 1; gone && after > m.Begin.Time {
				m.Begin = manifest.Begin{Time: after, Cause: cause}
			}
			return gone
		})
		m.Gaps = slices.DeleteFunc(m.Gaps, func(g manifest.Gap) bool {
			// Queries read the log in place of deleted files, so a gap in the log itself still matters.
			return g.To <= m.Begin.Time && (g.Cause != manifest.LogSetBack || keep > 0 && now-g.To > keep.Milliseconds())
		})
	})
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

func (s *session) merge(ctx context.Context, plan merge) error {
	ctx, end := s.o.begin(ctx, "merge")
	defer end()
	first := plan.inputs[0]
	if len(plan.inputs) == 1 {
		return s.change(ctx, first.Name, func(f *manifest.File) { f.Level = plan.level })
	}
	merged := manifest.File{Day: first.Day, Level: plan.level, Uptime: first.Uptime, Top: manifest.TopSender(plan.inputs)}
	var inputs []*rowfile.File
	for _, f := range plan.inputs {
		name := s.o.Store.Locate(s.source, f.Name)
		stored, err := s.o.Store.Files().Open(ctx, manifest.Folder(s.source)+f.Name)
		if err != nil {
			return s.setAside(ctx, plan.inputs, &history.FileError{Name: name, Err: err})
		}
		defer stored.Close()
		input, err := rowfile.Open(name, stored, f.Summary)
		if err != nil {
			return s.setAside(ctx, plan.inputs, err)
		}
		inputs, merged.Uptime = append(inputs, input), max(merged.Uptime, f.Uptime)
	}
	defer func() { s.release(merged) }()
	if err := s.writeFile(ctx, &merged, func(w io.Writer) (rowfile.Summary, error) { return rowfile.Merge(ctx, w, inputs) }); err != nil {
		return s.setAside(ctx, plan.inputs, err)
	}
	err := s.commit(ctx, func(m *manifest.Manifest) {
		m.Files = append(slices.DeleteFunc(m.Files, func(f manifest.File) bool { return slices.Contains(plan.inputs, f) }), merged)
	})
	if err == nil {
		s.metrics.merges.WithLabelValues(s.source).Inc()
	}
	return err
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
	if !ok || !errors.Is(failed, rowfile.ErrDamaged) && !errors.Is(failed, fs.ErrNotExist) {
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

func awaitsMove(f manifest.File) bool {
	return f.Level == manifest.Final && !f.Damaged && f.Name != f.DayName()
}

// moveToDay copies a final file to the folder of its day. A merge cannot write there itself: after a
// kill, outside tools would see its uncommitted file next to the file of the repeated merge.
func (s *session) moveToDay(ctx context.Context, f manifest.File) error {
	ctx, end := s.o.begin(ctx, "merge")
	defer end()
	if _, previous := s.manifests(); previous == nil || !slices.Contains(previous.Files, f) {
		if err := s.commit(ctx, nil); err != nil {
			return err
		}
	}
	name := s.o.Store.Locate(s.source, f.Name)
	stored, err := s.o.Store.Files().Open(ctx, manifest.Folder(s.source)+f.Name)
	if err != nil {
		return s.setAside(ctx, []manifest.File{f}, &history.FileError{Name: name, Err: err})
	}
	defer stored.Close()
	// One bad file would fail every outside query that reads the folder.
	if _, err := rowfile.Open(name, stored, f.Summary); err != nil {
		return s.setAside(ctx, []manifest.File{f}, err)
	}
	err = s.put(ctx, f.DayName(), func(w io.Writer) error {
		buf := make([]byte, min(f.Bytes, 4<<20)) // each read from a bucket is a request
		for at := int64(0); at < f.Bytes; at += int64(len(buf)) {
			buf = buf[:min(int64(len(buf)), f.Bytes-at)]
			if n, err := stored.ReadAt(buf, at); n < len(buf) {
				return err
			}
			if _, err := w.Write(buf); err != nil {
				return err
			}
			if err := ctx.Err(); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("cannot move the history file %s to the folder of its day: %w", name, err)
	}
	return s.change(ctx, f.Name, func(f *manifest.File) { f.Name = f.DayName() })
}
