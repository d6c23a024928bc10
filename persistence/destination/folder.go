package destination

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"time"
)

// tempDir is the directory within a folder in which files are written before they are complete.
// It is inside the folder because a file cannot be renamed from one volume to another.
const tempDir = ".tmp"

// FolderOptions configure a [Folder]. Only Root is required.
type FolderOptions struct {
	// Root is the directory that no access may leave. It is created when it is needed.
	Root string
	// Name is the folder, relative to Root. If Name is empty, the folder is Root.
	Name string
	// Setting is the configuration key that names Root, for errors.
	Setting string
	Disk    Disk
	// Private makes the files readable only by the node's user.
	Private bool
	// CheckShared is called before each write. It returns an error if other nodes would not see the
	// file. If CheckShared is nil, the node is alone.
	CheckShared func(context.Context) error
	Now         func() time.Time // nil is time.Now
}

// Folder is a [Store] in a directory. All access goes through an os.Root, so that a symbolic link
// cannot lead out of the root, even if the link is created later.
type Folder struct{ o FolderOptions }

// NewFolder returns a folder. It does no I/O.
func NewFolder(o FolderOptions) *Folder {
	o.Name = filepath.Clean(o.Name)
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Folder{o}
}

func (f *Folder) path() string { return filepath.Join(f.o.Root, f.o.Name) }

// within creates the folder if it is missing, and calls do with it.
func (f *Folder) within(ctx context.Context, do func(*os.Root) error) (err error) {
	if f.o.CheckShared != nil {
		if err := f.o.CheckShared(ctx); err != nil {
			return err
		}
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("cannot write to the folder %s: %w", f.path(), err)
		}
	}()
	if err := os.MkdirAll(f.o.Root, 0o755); err != nil {
		return err
	}
	top, err := os.OpenRoot(f.o.Root)
	if err != nil {
		return err
	}
	defer top.Close()
	if _, err := top.Stat(f.o.Name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w; the folder must be a directory inside %s, and no symbolic link may point outside %[2]s", err, f.o.Setting)
	}
	if err := makeDirs(top, filepath.Join(f.o.Name, tempDir)); err != nil {
		return err
	}
	root, err := top.OpenRoot(f.o.Name)
	if err != nil {
		return err
	}
	defer root.Close()
	return do(root)
}

// Check implements [Writer].
func (f *Folder) Check(ctx context.Context) error {
	return f.within(ctx, func(root *os.Root) error {
		temp, err := f.writeTemp(root, f.o.Disk, ProbeName, func(w io.Writer) error {
			_, err := w.Write([]byte{0})
			return err
		})
		if err != nil {
			return err
		}
		return root.Remove(temp)
	})
}

// Prepare implements [Writer]. It also removes the old temporary files of other writers, which may
// no longer exist.
func (f *Folder) Prepare(ctx context.Context, prefix string) error {
	return f.within(ctx, func(root *os.Root) error {
		entries, err := fs.ReadDir(root.FS(), tempDir)
		if err != nil {
			return err
		}
		for _, e := range entries {
			info, err := e.Info()
			if err == nil && (strings.HasPrefix(e.Name(), prefix) || f.o.Now().Sub(info.ModTime()) > 24*time.Hour) {
				_ = root.Remove(path.Join(tempDir, e.Name())) // the next writer tries again
			}
		}
		return f.o.Disk.CheckRoom(f.path(), 0)
	})
}

// Exists implements [Writer].
func (f *Folder) Exists(ctx context.Context, name string) (found bool, err error) {
	err = f.within(ctx, func(root *os.Root) error {
		_, err := root.Stat(name)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if found = err == nil; found { // the writer may have been killed before it synced the name
			return syncDir(root, path.Dir(name))
		}
		return err
	})
	return found, err
}

// Put implements [Writer].
func (f *Folder) Put(ctx context.Context, name, _ string, write func(io.Writer) error) error {
	return f.within(ctx, func(root *os.Root) error {
		dir, base := path.Dir(name), path.Base(name)
		temp, err := f.writeTemp(root, f.o.Disk.forFile(name), strings.TrimSuffix(base, path.Ext(base)), write)
		if err != nil {
			return err
		}
		for range 5 { // Remove may delete the directory while it is still empty
			if err = makeDirs(root, dir); err == nil {
				err = root.Rename(temp, name)
			}
			if !errors.Is(err, fs.ErrNotExist) {
				break
			}
		}
		if err != nil {
			_ = root.Remove(temp) // Prepare tries again
			return err
		}
		return syncDir(root, dir)
	})
}

// writeTemp writes a durable temporary file and returns its name. The name is unique, because a
// frozen writer may still be writing the same file.
func (f *Folder) writeTemp(root *os.Root, limits Disk, prefix string, write func(io.Writer) error) (string, error) {
	name := path.Join(tempDir, prefix+"-"+rand.Text()+".tmp")
	mode := os.FileMode(0o644)
	if f.o.Private {
		mode = 0o600
	}
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return "", err
	}
	if err = write(limits.Writer(f.path(), file)); err == nil {
		err = file.Sync()
	}
	if err = errors.Join(err, file.Close()); err != nil {
		_ = root.Remove(name) // Prepare tries again
		return "", err
	}
	return name, nil
}

// makeDirs creates a directory and its parents so that they survive a power failure.
func makeDirs(root *os.Root, dir string) error {
	if _, err := root.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := root.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for dir != "." {
		dir = filepath.Dir(dir)
		if err := syncDir(root, dir); err != nil {
			return err
		}
	}
	return nil
}

func syncDir(root *os.Root, dir string) error {
	if runtime.GOOS == "windows" { // Windows cannot sync a directory
		return nil
	}
	d, err := root.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	return d.Sync()
}

// Close implements [Writer].
func (f *Folder) Close() {}
