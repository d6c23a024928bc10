package store

import (
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// sharedDirs is a file system that opens each directory only once. Pebble keeps five handles of its
// directory, only to sync it. With hundreds of stores, those would be half of a node's open files.
type sharedDirs struct {
	vfs.FS

	mu   sync.Mutex // guards open and the counts of users
	open map[string]*sharedDir
}

type sharedDir struct {
	file  vfs.File
	users int
}

// dirHandle is one user's handle of a shared directory.
type dirHandle struct {
	vfs.File
	release func() error
}

func (h *dirHandle) Close() error { return h.release() }

func shareDirs(fs vfs.FS) vfs.FS { return &sharedDirs{FS: fs, open: map[string]*sharedDir{}} }

// Unwrap implements vfs.FS.
func (fs *sharedDirs) Unwrap() vfs.FS { return fs.FS }

// OpenDir implements vfs.FS.
func (fs *sharedDirs) OpenDir(name string) (vfs.File, error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	dir := fs.open[name]
	if dir == nil {
		file, err := fs.FS.OpenDir(name)
		if err != nil {
			return nil, err
		}
		dir = &sharedDir{file: file}
		fs.open[name] = dir
	}
	dir.users++
	return &dirHandle{dir.file, sync.OnceValue(func() error {
		fs.mu.Lock()
		defer fs.mu.Unlock()
		if dir.users--; dir.users > 0 {
			return nil
		}
		delete(fs.open, name)
		return dir.file.Close()
	})}, nil
}
