package datadir

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gemello/gemello/hub/config"
)

// UnplacedFile says that a restore has put the folders of an exact backup at their default places. A restore does not
// know the configuration, which can name other places.
const UnplacedFile = "unplaced"

// PlaceRestoredFolders moves the restored uploads and files of sinks to files.dir and archive.dir. A file that has
// survived there is at least as new, and stays.
func (d *Dir) PlaceRestoredFolders(c *config.Config) error {
	if _, err := os.Stat(d.Join(UnplacedFile)); err != nil {
		return nil
	}

	for folder, place := range map[string]string{FilesDir: c.FilesDir(d.Path), ArchiveDir: c.ArchiveDir(d.Path)} {
		if err := moveMissing(d.Join(folder), place); err != nil {
			return config.Usagef("%s.dir: cannot move the restored files from %s to %s: %w; make that folder writable, or remove the key", folder, d.Join(folder), place, err)
		}
	}
	return os.Remove(d.Join(UnplacedFile))
}

// moveMissing copies the files that another folder lacks, and then removes the first folder.
func moveMissing(from, to string) error {
	source, err := os.Stat(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := errors.Join(err, os.MkdirAll(to, 0o700)); err != nil {
		return err
	}
	if target, err := os.Stat(to); err != nil || os.SameFile(source, target) {
		return err
	}
	if inside, err := filepath.Rel(from, Absolute(to)); err == nil && filepath.IsLocal(inside) {
		return errors.New("the second folder is inside the first")
	}

	err = fs.WalkDir(os.DirFS(from), ".", func(name string, e fs.DirEntry, err error) error {
		target := filepath.Join(to, name)
		if _, missing := os.Lstat(target); err != nil || missing == nil {
			return err
		}

		if e.IsDir() {
			return os.Mkdir(target, 0o700)
		}
		return copyWithTime(filepath.Join(from, name), target)
	})
	if err != nil {
		return err
	}
	return os.RemoveAll(from)
}

// copyWithTime keeps the modification time, without which an upload loses its properties.
func copyWithTime(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()

	info, err := source.Stat()
	if err != nil {
		return err
	}
	temp, err := os.CreateTemp(filepath.Dir(to), ".restored-*")
	if err != nil {
		return err
	}
	defer os.Remove(temp.Name())

	_, err = io.Copy(temp, source)
	if err := errors.Join(err, temp.Sync(), temp.Close(), os.Chtimes(temp.Name(), info.ModTime(), info.ModTime())); err != nil {
		return err
	}
	return os.Rename(temp.Name(), to)
}
