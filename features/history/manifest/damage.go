package manifest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"sync"

	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/persistence/history"
)

// restoreAdvice ends the errors about lost manifests. The command says what to do if no backup helps.
const restoreAdvice = "put the folder _manifests back from a copy, or run 'gemello history restore'"

var errNoManifest = errors.New("the manifests are missing")

// IsLost reports whether an error says that a source has files, but no manifest that can be read.
func IsLost(err error) bool { return errors.Is(err, ErrDamaged) || errors.Is(err, errNoManifest) }

// IsFileLost reports whether an error says that a Parquet file is missing or damaged. Any other failure may pass.
func IsFileLost(err error) bool {
	return errors.Is(err, rowfile.ErrDamaged) || errors.Is(err, fs.ErrNotExist)
}

// Verify reads a whole file of a source, and returns the first error.
func (s *Store) Verify(ctx context.Context, source string, f *File) error {
	stored, err := s.files.Open(ctx, Folder(source)+f.Name)
	if err != nil {
		return err
	}
	closeFile := sync.OnceFunc(func() { _ = stored.Close() }) // the file was only read
	defer closeFile()
	defer context.AfterFunc(ctx, closeFile)() // ends a read from a bucket that hangs

	if stored.Size() != f.Bytes {
		return fmt.Errorf("%w: it has %d bytes instead of %d", rowfile.ErrDamaged, stored.Size(), f.Bytes)
	}
	file, err := rowfile.Open(f.Name, stored, f.Summary)
	if err != nil {
		return err
	}
	return file.Verify(ctx)
}

// Republish stores the manifest again that the store has in memory, and reports whether there is one. Only the node
// that records has the newest manifest for certain.
func (s *Store) Republish(ctx context.Context, source string) (bool, error) {
	m := s.lastKnown(source)
	if m == nil {
		return false, nil
	}
	return true, s.Publish(ctx, m)
}

// Names returns the names that the file can have had. Its content stays the same when it moves to the folder of its day.
func (f *File) Names() []string { return []string{f.DayName(), recentFolder + path.Base(f.Name)} }

// FilesByBaseName returns the files by the part of their names that a move keeps.
func (m *Manifest) FilesByBaseName() map[string]*File {
	files := make(map[string]*File, len(m.Files))
	for i := range m.Files {
		files[path.Base(m.Files[i].Name)] = &m.Files[i]
	}
	return files
}

// GiveUp takes a lost file out of the manifest, and records which rows are gone. Beyond maxRemovals it joins the two
// oldest records, which overstates what is missing but hides nothing.
func (m *Manifest) GiveUp(f File) {
	m.Retire(f)

	lost := Removal{Arrived: history.PeriodOf(f.Arrived()), Measured: f.Measured, Imported: f.Imported != 0, Cause: GivenUp}
	m.Lost = append(slices.Clone(m.Lost), lost)
	if len(m.Lost) > maxRemovals {
		m.Lost[1].join(m.Lost[0])
		m.Lost[1].Imported = m.Lost[1].Imported && m.Lost[0].Imported
		m.Lost = m.Lost[1:]
	}
}
