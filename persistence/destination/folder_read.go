package destination

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// existing calls do with the folder. Unlike within, it creates nothing, so it works on a full disk.
func (f *Folder) existing(do func(*os.Root) error) error {
	top, err := os.OpenRoot(f.o.Root)
	if err != nil {
		return err
	}
	defer top.Close()
	root, err := top.OpenRoot(f.o.Name)
	if err != nil {
		return err
	}
	defer root.Close()
	return do(root)
}

type localFile struct {
	*os.File
	size int64
}

func (f localFile) Size() int64 { return f.size }

// Open implements [Store].
func (f *Folder) Open(_ context.Context, name string) (File, error) {
	var opened File
	err := f.existing(func(root *os.Root) error {
		file, err := root.Open(name)
		if err != nil {
			return err
		}
		info, err := file.Stat()
		if err != nil {
			return errors.Join(err, file.Close())
		}
		opened = localFile{file, info.Size()}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot read from the folder %s: %w", f.path(), err)
	}
	return opened, nil
}

// List implements [Store]. A folder that does not exist has no files.
func (f *Folder) List(ctx context.Context, prefix string) ([]Info, error) {
	var files []Info
	err := f.existing(func(root *os.Root) error {
		return fs.WalkDir(root.FS(), path.Dir(prefix+"x"), func(name string, e fs.DirEntry, err error) error {
			if err != nil || name == "." {
				return unlessMissing(err)
			}
			hidden := strings.HasPrefix(e.Name(), ".")
			if e.IsDir() {
				if hidden || !strings.HasPrefix(name+"/", prefix) && !strings.HasPrefix(prefix, name+"/") {
					return fs.SkipDir
				}
				return ctx.Err()
			}
			if hidden || !strings.HasPrefix(name, prefix) {
				return nil
			}
			info, err := e.Info()
			if err == nil {
				files = append(files, Info{Name: name, Size: info.Size(), Modified: info.ModTime()})
			}
			return unlessMissing(err)
		})
	})
	if err = unlessMissing(err); err != nil {
		return nil, fmt.Errorf("cannot list the folder %s: %w", f.path(), err)
	}
	slices.SortFunc(files, func(a, b Info) int { return strings.Compare(a.Name, b.Name) })
	return files, nil
}

// Remove implements [Store]. It also removes the directories that have become empty.
func (f *Folder) Remove(_ context.Context, name string) error {
	err := f.existing(func(root *os.Root) error {
		err := root.Remove(name)
		for dir := path.Dir(name); err == nil && dir != "."; dir = path.Dir(dir) {
			if root.Remove(dir) != nil { // the directory has other files
				break
			}
		}
		return err
	})
	if err = unlessMissing(err); err != nil {
		return fmt.Errorf("cannot delete from the folder %s: %w", f.path(), err)
	}
	return nil
}

// Locate implements [Store].
func (f *Folder) Locate(name string) string { return filepath.Join(f.path(), filepath.FromSlash(name)) }

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
