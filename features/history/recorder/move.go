package recorder

import (
	"context"
	"fmt"
	"io"
	"path"
	"slices"

	"github.com/gemello/gemello/features/history/manifest"
)

func awaitsMove(f manifest.File) bool {
	return f.Level == manifest.Final && !f.Damaged && f.Name != f.DayName()
}

// planMoves returns the final files that go to the folders of their days next. A file waits while its
// folder may still have a retired file, or outside tools would see rows twice. swept says that the
// sweep has found all such files.
func (s *session) planMoves(m *manifest.Manifest, swept bool) (files []manifest.File) {
	occupied := map[string]bool{}
	for _, name := range m.Retired {
		if _, waits := s.sweeper.unusedSince[name]; waits || !swept {
			occupied[path.Dir(name)] = true
		}
	}
	isChecked := s.isChecked()
	for _, f := range m.Files {
		if awaitsMove(f) && isChecked(f) && !occupied[path.Dir(f.DayName())] {
			files = append(files, f)
		}
	}
	if len(files) > 0 {
		files, _ = s.o.firstInputs(files)
	}
	return files
}

// moveToDays copies final files to the folders of their days. A merge cannot write there itself: after a
// kill, outside tools would see its uncommitted file next to the file of the repeated merge.
func (s *session) moveToDays(ctx context.Context, files []manifest.File) error {
	ctx, end := s.o.begin(ctx, "merge")
	defer end()
	_, previous := s.manifests()
	if previous == nil || slices.ContainsFunc(files, func(f manifest.File) bool { return !slices.Contains(previous.Files, f) }) {
		if err := s.commit(ctx, nil); err != nil {
			return err
		}
	}
	for _, f := range files {
		if err := s.copyToDay(ctx, f); err != nil {
			return s.setAside(ctx, files, err)
		}
	}
	return s.commit(ctx, func(m *manifest.Manifest) {
		for i, f := range m.Files {
			if slices.Contains(files, f) {
				m.Files[i].Name = f.DayName()
			}
		}
	})
}

func (s *session) copyToDay(ctx context.Context, f manifest.File) error {
	// Opening checks the footer. One bad file would fail every outside query that reads the folder.
	_, stored, err := s.openFile(ctx, f)
	if err != nil {
		return err
	}
	defer stored.Close()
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
		return fmt.Errorf("cannot move the history file %s to the folder of its day: %w", s.o.Store.Locate(s.source, f.Name), err)
	}
	return nil
}
