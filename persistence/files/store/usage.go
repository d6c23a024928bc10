package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"sync"

	"github.com/gemello/gemello/persistence/disk"
)

// unit is the allocation unit of common file systems.
const unit = 4 << 10

// cost is what a file of this size counts in the quotas: whole units, and at least one, because
// an empty file still takes an inode and a directory entry. A directory costs one unit.
func cost(size int64) int64 { return max(unit, (size+unit-1)/unit*unit) }

// usage is what the quotas are compared with.
//
// Every file and directory below a container has a cost, and so have those in the container's
// trees of properties, waiting blocks and leases. A change takes three steps:
//
//  1. reserve what the change will add, which fails if a quota has no room for it;
//  2. change the disk, through place, mkdirs and unlink, which count what they really did;
//  3. release the reservation.
//
// Reservations are kept apart from what is stored, so that Count can replace the one with what it
// finds on the disk without losing the other.
type usage struct {
	mu       sync.Mutex // guards the following
	stored   tally
	reserved tally
	coming   int64          // bytes that writers have announced and that may not be on the disk yet
	waiting  map[string]int // number of waiting blocks by directory; a cache
}

// tally is a sum of costs, in all and for each folder of Options.Folders that has any.
type tally struct {
	total   int64
	folders map[string]int64
}

func (t *tally) add(folder string, n int64) {
	t.total = max(0, t.total+n)
	if folder == "" {
		return
	}
	if n += t.folders[folder]; n <= 0 {
		delete(t.folders, folder)
		return
	}
	if t.folders == nil {
		t.folders = make(map[string]int64)
	}
	t.folders[folder] = n
}

// folder returns the folder whose quota a blob counts in; "" for none.
func (s *Store) folder(ref Ref) string {
	if s.o.Folders == "" || ref.Container != s.o.Folders {
		return ""
	}
	f, _, _ := strings.Cut(ref.Blob, "/")
	return f
}

// folderAt is folder for a path in the store's directory. It returns false for a path that has no
// cost: a container itself, or one of the store's own directories.
func (s *Store) folderAt(name string) (folder string, counted bool) {
	if rest, ok := strings.CutPrefix(name, blobsDir); ok {
		name = rest
	} else if rest, ok := strings.CutPrefix(name, blocksDir); ok {
		name = rest
	} else if rest, ok := strings.CutPrefix(name, leasesDir); ok {
		name = rest
	}
	container, rest, ok := strings.Cut(name, "/")
	if !ok || container == ownDir {
		return "", false
	}
	if container == s.o.Folders {
		first, _, _ := strings.Cut(rest, "/")
		folder, _ = segment(first)
	}
	return folder, true
}

// costAt returns the cost of the file at a path; 0 if there is none.
func (s *Store) costAt(name string) int64 {
	info, err := s.root.Lstat(name)
	if err != nil || info.IsDir() {
		return 0
	}
	return cost(info.Size())
}

// newDirs returns the cost of the directories that a file at this path would add.
func (s *Store) newDirs(name string) (n int64) {
	for dir := path.Dir(name); ; dir = path.Dir(dir) {
		if _, counted := s.folderAt(dir); !counted {
			return n
		}
		if _, err := s.root.Lstat(dir); err == nil {
			return n
		}
		n += unit
	}
}

// reserve sets n bytes of the quotas aside for a blob, until release. A change that adds nothing
// is allowed even when a quota is exceeded, so n <= 0 always succeeds.
func (s *Store) reserve(ref Ref, n int64) error {
	if n <= 0 {
		return nil
	}
	folder, u := s.folder(ref), s.usage
	u.mu.Lock()
	defer u.mu.Unlock()
	switch {
	case s.o.MaxTotal > 0 && n > s.o.MaxTotal-u.stored.total-u.reserved.total:
		return fmt.Errorf("%w: the total limit is %s, and this upload needs another %s; delete some files", ErrQuota, disk.Size(s.o.MaxTotal), disk.Size(n))
	case folder != "" && s.o.MaxFolder > 0 && n > s.o.MaxFolder-u.stored.folders[folder]-u.reserved.folders[folder]:
		return fmt.Errorf("%w: at most %s can be stored in the folder %.128q, and this upload needs another %s; delete some files", ErrQuota, disk.Size(s.o.MaxFolder), folder, disk.Size(n))
	}
	u.reserved.add(folder, n)
	return nil
}

// release undoes a reserve of the same n.
func (s *Store) release(ref Ref, n int64) {
	s.usage.mu.Lock()
	defer s.usage.mu.Unlock()
	s.usage.reserved.add(s.folder(ref), -max(0, n))
}

// announce checks that the disk has room for n more bytes. Call written afterwards.
func (s *Store) announce(n int64) error {
	free, known := s.o.Free()
	u := s.usage
	u.mu.Lock()
	defer u.mu.Unlock()
	if known && free-u.coming-n < s.o.KeepFree {
		return &disk.FullError{Dir: s.o.Dir, Free: free, Need: s.o.KeepFree + u.coming + n, For: "files"}
	}
	u.coming += n
	return nil
}

// written says that n announced bytes are on the disk, or never will be.
func (s *Store) written(n int64) {
	s.usage.mu.Lock()
	defer s.usage.mu.Unlock()
	s.usage.coming -= n
}

// count adds the cost of what appeared at a path, or subtracts the cost of what was removed.
func (s *Store) count(name string, n int64) {
	folder, counted := s.folderAt(name)
	if !counted {
		return
	}
	s.usage.mu.Lock()
	defer s.usage.mu.Unlock()
	s.usage.stored.add(folder, n)
}

// Used returns how many bytes the store takes on the disk, including what is being written.
func (s *Store) Used() int64 {
	s.usage.mu.Lock()
	defer s.usage.mu.Unlock()
	return s.usage.stored.total + s.usage.reserved.total
}

// Count measures the whole directory. Between two counts only the changes of this process are
// known. What is written during a count may be missed until the next one.
func (s *Store) Count(ctx context.Context) error {
	containers, err := s.Containers()
	if err != nil {
		return fmt.Errorf("cannot measure the size of the stored files: %w", err)
	}
	var fresh tally
	for _, c := range containers {
		for _, dir := range containerDirs(c.Name) {
			if err := s.measure(ctx, dir, &fresh); err != nil {
				return fmt.Errorf("cannot measure the size of the stored files: %w", err)
			}
		}
	}
	s.usage.mu.Lock()
	defer s.usage.mu.Unlock()
	s.usage.stored, s.usage.waiting = fresh, nil
	return nil
}

// measure adds the cost of everything below dir to t.
func (s *Store) measure(ctx context.Context, dir string, t *tally) error {
	err := eachEntry(ctx, s.root, dir, func(info fs.FileInfo) error {
		name := dir + "/" + info.Name()
		folder, _ := s.folderAt(name)
		if !info.IsDir() {
			t.add(folder, cost(info.Size()))
			return nil
		}
		t.add(folder, unit)
		return s.measure(ctx, name, t)
	})
	if errors.Is(err, fs.ErrNotExist) || isNotDir(err) {
		return nil // it was deleted meanwhile
	}
	return err
}
