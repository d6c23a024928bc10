package backupstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
)

// ErrNoCopy means that no backup has an intact copy of a file.
var ErrNoCopy = errors.New("no backup has an intact copy of the file")

// Finder takes single files from the backups of a location. One goroutine uses it at a time.
type Finder struct {
	reader Reader
	copies map[string][]storedCopy // the different contents of each file, the newest first
}

// storedCopy is a file, and the number of the newest backup that has it.
type storedCopy struct {
	File
	backup int64
}

// NewFinder reads the lists that isTrusted accepts, and skips all others. The finder owns the location, and the caller
// must close the finder if there is no error.
func NewFinder(ctx context.Context, l Location, isTrusted func(*Backup) bool) (*Finder, error) {
	f := &Finder{reader: Reader{Location: l, Progress: io.Discard}, copies: map[string][]storedCopy{}}
	if err := f.index(ctx, isTrusted); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

func (f *Finder) index(ctx context.Context, isTrusted func(*Backup) bool) error {
	lists, err := f.reader.lists(ctx)
	if err != nil {
		return err
	}

	for _, list := range slices.Backward(lists) {
		_, b, err := f.reader.summarize(ctx, list)
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // the hub may just have removed the list
			return err
		}
		if b == nil || !isTrusted(b) {
			continue
		}

		for _, file := range b.Files {
			isKnown := slices.ContainsFunc(f.copies[file.Name], func(c storedCopy) bool { return c.Sum == file.Sum })
			if !isKnown && !file.Sealed && file.Damage == "" {
				f.copies[file.Name] = append(f.copies[file.Name], storedCopy{file, b.Number})
			}
		}
	}

	if len(f.copies) == 0 {
		return fmt.Errorf("%s has no backup of this hub; give the location that gemello backup --to or backup.location names", f.reader.Files.Locate(""))
	}
	return nil
}

// Names returns the names of the files in a folder, those of the newest backup first.
func (f *Finder) Names(folder string) (names []string) {
	for name := range f.copies {
		if strings.HasPrefix(name, folder) {
			names = append(names, name)
		}
	}

	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(f.copies[b][0].backup, f.copies[a][0].backup) })
	return names
}

// Copy writes the newest intact copy of a file of the data directory, and returns the number of its backup. A copy is
// intact if it matches its list and passes check. If no copy is, Copy writes nothing, and the error wraps [ErrNoCopy].
// After any other error, the caller must discard what w has got.
func (f *Finder) Copy(ctx context.Context, name string, check Check, w io.Writer) (backup int64, err error) {
	for _, c := range f.copies[name] {
		switch err := f.examine(ctx, &c.File, check); {
		case errors.Is(err, ErrDamaged):
		case err != nil:
			return 0, err
		default:
			return c.backup, f.reader.read(ctx, &c.File, w)
		}
	}
	return 0, fmt.Errorf("no backup in %s has an intact copy of %s%.0w", f.reader.Files.Locate(""), name, ErrNoCopy)
}

// examine returns an error that wraps [ErrDamaged] unless the object of a file is intact. The list alone cannot tell,
// because earlier releases have copied files without checking them.
func (f *Finder) examine(ctx context.Context, file *File, check Check) error {
	if err := f.reader.read(ctx, file, io.Discard); err != nil {
		return err
	}

	object, _, err := f.reader.open(ctx, file.Sum)
	if err != nil {
		return err
	}
	defer object.Close()

	damage, err := object.findDamage(check)
	if damage != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, damage)
	}
	return err
}

// Close closes the location.
func (f *Finder) Close() { f.reader.Files.Close() }
