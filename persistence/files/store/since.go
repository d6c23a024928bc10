package store

import (
	"io/fs"
	"os"
	"time"
)

// Since returns a view of the store in which blobs and blocks that were written before t can't be
// read, changed or named in a block list. They can be replaced, and they count in the quotas.
// List and Delete are not restricted.
//
// The view keeps a device from the files of an earlier device with the same id. It goes by the
// modification time of the content's file. An owner in the properties would not cover waiting
// blocks, files copied in by hand, or files that an earlier build wrote.
func (s *Store) Since(t time.Time) *Store {
	view := *s
	view.since = t
	return &view
}

// hides reports whether a file is too old for this view.
func (s *Store) hides(info fs.FileInfo) bool {
	return !s.since.IsZero() && info.ModTime().Before(s.since)
}

// readVisible is read for callers that use the blob and don't replace it.
func (s *Store) readVisible(ref Ref, at string, withBlocks bool) (*Properties, []Block, error) {
	if !s.since.IsZero() {
		info, err := s.root.Lstat(at)
		if err != nil {
			return nil, nil, err
		}
		if s.hides(info) {
			return nil, nil, &fs.PathError{Op: "read", Path: at, Err: fs.ErrNotExist}
		}
	}
	return s.read(ref, at, withBlocks)
}

// keepVisible makes sure that the view sees a file that was just written through it, even if the
// clock of the file system is behind.
func (s *Store) keepVisible(f *os.File, name string) error {
	info, err := f.Stat()
	if err != nil || !s.hides(info) {
		return err
	}
	return s.root.Chtimes(name, s.since, s.since)
}
