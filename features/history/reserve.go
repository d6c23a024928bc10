package history

import (
	"context"
	"crypto/rand"
	"io"
	"os"
	"path"
	"sync"

	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/disk"
)

const (
	reserveName = ".reserve"
	// reserveCopies is how many further manifests of a source can exist before the old ones are removed.
	reserveCopies = 3
	// reserveSlack is added to each file, for the file system's blocks and directories.
	reserveSlack = 16 << 10
)

// reservingFolder is a folder that can write manifests on a disk without a free byte. It keeps a file of
// filler, which it deletes when a manifest does not fit. Afterwards it takes back what space is left, or the
// program that has filled the disk would take that space before the operator lowers the size limit.
type reservingFolder struct {
	destination.Store

	mu    sync.Mutex       // guards sizes and the filler
	sizes map[string]int64 // by directory, the size of the file that was written last
}

func withReserve(folder destination.Store) destination.Store {
	return &reservingFolder{Store: folder, sizes: map[string]int64{}}
}

// Put implements [destination.Store]. For a manifest or a marker, it may call write twice.
func (f *reservingFolder) Put(ctx context.Context, name, contentType string, write func(io.Writer) error) error {
	err := f.Store.Put(ctx, name, contentType, write)
	if !isBookkeeping(name) || err != nil && !disk.IsFull(err) {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err != nil && f.Store.Remove(ctx, reserveName) == nil {
		err = f.Store.Put(ctx, name, contentType, write)
	}
	if info, err := os.Stat(f.Locate(name)); err == nil {
		f.sizes[path.Dir(name)] = info.Size()
	}
	f.refill()
	return err
}

// Remove implements [destination.Store].
func (f *reservingFolder) Remove(ctx context.Context, name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.refill()
	return f.Store.Remove(ctx, name)
}

// refill grows the filler as far as the disk allows. After an error, the next call tries again.
func (f *reservingFolder) refill() {
	var want int64
	for _, size := range f.sizes {
		want += reserveCopies * (size + reserveSlack)
	}
	root, err := os.OpenRoot(f.Locate(""))
	if err != nil {
		return
	}
	defer root.Close()
	file, err := root.OpenFile(reserveName, os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return
	}
	defer file.Close()
	if have, err := file.Seek(0, io.SeekEnd); err == nil && have < want {
		_, _ = io.CopyN(file, rand.Reader, want-have) // zeros take no space on a file system that compresses
	}
}
