package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/files/lease"
)

// What lies beside the containers (docs/internals/formats/files.md).
const (
	ownDir     = ".gemello"
	blobsDir   = ownDir + "/blobs/"  // properties, by the path of the blob
	blocksDir  = ownDir + "/blocks/" // blocks that wait, by container, folder and blob
	partsDir   = ownDir + "/parts/"  // what is being written
	locksDir   = ownDir + "/locks/"
	leasesTree = ownDir + "/leases"
	leasesDir  = leasesTree + "/" // leases, by the path of the blob
)

// Errors that callers branch on.
var (
	ErrNoContainer     = errors.New("the container does not exist")
	ErrContainerExists = errors.New("the container already exists")
	ErrNotFound        = errors.New("the blob does not exist")
	// ErrFolder says that a blob would have to be a file and a directory at once.
	ErrFolder = errors.New("the same name cannot be used for both a blob and a folder")
	// ErrTooLarge says that a blob may not have so many bytes, ErrQuota that there is no room
	// for them in what its folder, or all files, may take.
	ErrTooLarge = errors.New("the file is too large")
	ErrQuota    = errors.New("the storage quota for files is exceeded")
)

// Options configure a Store. Only Dir is required.
type Options struct {
	Dir string // made when it is not there
	// MaxFile bounds the bytes of a blob, and MaxTotal what all blobs, their properties, folders
	// and waiting blocks take on the disk (usage.go); 0: nothing does.
	MaxFile, MaxTotal int64
	// MaxFolder bounds what a folder of the container Folders may take: uploads/dev1 is what
	// a device has. 0: nothing does.
	MaxFolder int64
	Folders   string
	// KeepFree is how many bytes of the disk are left to others.
	KeepFree int64
	Free     func() (int64, bool) // false: not known; nil: what the disk says
	Now      func() time.Time     // nil is time.Now
	Logger   *slog.Logger         // nil discards
}

// Store is a directory of containers. All methods may be called from many goroutines, and by
// several processes on one directory.
type Store struct {
	o     Options
	root  *os.Root
	log   *slog.Logger
	usage *usage
	since time.Time // see Since
	// maxWaiting is the constant of that name, which tests lower.
	maxWaiting int
}

// Open makes or opens a directory. Close it when no call is under way any more.
func Open(o Options) (*Store, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Free == nil {
		o.Free = func() (int64, bool) { return disk.Free(nil, o.Dir) }
	}
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(o.Dir)
	if err != nil {
		return nil, err
	}
	s := &Store{o: o, root: root, log: o.Logger, usage: &usage{}, maxWaiting: maxWaiting}
	for _, d := range []string{blobsDir, blocksDir, partsDir, locksDir, leasesDir} {
		if err := s.mkdirs(strings.TrimSuffix(d, "/")); err != nil {
			root.Close()
			return nil, err
		}
	}
	return s, nil
}

// Close gives the directory up.
func (s *Store) Close() error { return s.root.Close() }

// Container is a directory of blobs.
type Container struct {
	Name     string
	Modified time.Time
}

// Create makes a container; the error wraps ErrContainerExists when there is one.
func (s *Store) Create(name string) error {
	if err := CheckContainer(name); err != nil {
		return err
	}
	err := s.root.Mkdir(name, 0o700)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w: %s", ErrContainerExists, name)
	}
	if err != nil {
		return err
	}
	return s.syncDir(".")
}

// Container returns one; the error wraps ErrNoContainer when there is none.
func (s *Store) Container(name string) (Container, error) {
	if err := CheckContainer(name); err != nil {
		return Container{}, err
	}
	info, err := s.root.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !info.IsDir() {
		return Container{}, fmt.Errorf("%w: %s", ErrNoContainer, name)
	}
	if err != nil {
		return Container{}, err
	}
	return Container{Name: name, Modified: info.ModTime().UTC()}, nil
}

// Containers lists all, by name.
func (s *Store) Containers() ([]Container, error) {
	entries, err := fs.ReadDir(s.root.FS(), ".")
	if err != nil {
		return nil, err
	}
	var list []Container
	for _, e := range entries {
		if c, err := s.Container(e.Name()); err == nil {
			list = append(list, c)
		}
	}
	return list, nil
}

// Remove deletes a container with all its blobs, whether they are leased or not. If check is not
// nil, it receives the container's own lease, and its error prevents the deletion.
func (s *Store) Remove(ctx context.Context, name string, check func(lease.Lease) error) error {
	l, unlock, err := s.lockContainer(ctx, name)
	if err != nil {
		return err
	}
	defer unlock()
	if check != nil {
		if err := check(l); err != nil {
			return err
		}
	}
	// The lease goes first, so that a crash cannot leave it to a new container of the same name.
	if err := s.dropLease(containerLease(name)); err != nil {
		return err
	}
	// Whoever writes a blob meanwhile finds the container gone, or is deleted with it.
	for _, dir := range containerDirs(name) {
		if err := s.root.RemoveAll(dir); err != nil {
			return err
		}
	}
	return errors.Join(s.syncDir("."), s.Count(ctx))
}

// containerDirs returns the directories that hold a container's blobs and their other files.
func containerDirs(name string) []string {
	return []string{name, blobsDir + name, blocksDir + name, leasesDir + name}
}

// mkdirs makes a directory and those above it, each of which is on the disk before the call
// returns.
func (s *Store) mkdirs(dir string) error {
	err := s.root.Mkdir(dir, 0o700)
	switch {
	case err == nil:
		s.count(dir, unit)
		return s.syncDir(path.Dir(dir))
	case errors.Is(err, fs.ErrExist):
		if info, err := s.root.Lstat(dir); err == nil && !info.IsDir() {
			return fmt.Errorf("%w: %s is already a blob", ErrFolder, dir)
		}
		return nil
	case !errors.Is(err, fs.ErrNotExist) || path.Dir(dir) == ".":
		return notFolder(err)
	}
	if err := s.mkdirs(path.Dir(dir)); err != nil {
		return err
	}
	return s.mkdirs(dir)
}

// unlink removes a file or an empty directory, and takes its cost off the quotas.
func (s *Store) unlink(name string) error {
	n := max(unit, s.costAt(name))
	if err := s.root.Remove(name); err != nil {
		return err
	}
	s.count(name, -n)
	return nil
}

// notFolder names the error of a path that leads through a file.
func notFolder(err error) error {
	if isNotDir(err) {
		return fmt.Errorf("%w: %w", ErrFolder, err)
	}
	return err
}

func isNotDir(err error) bool { return errors.Is(err, syscall.ENOTDIR) }

// syncDir makes the names in a directory durable. Windows does that by itself.
func (s *Store) syncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	f, err := s.root.Open(dir)
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}
