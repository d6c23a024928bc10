package logserver

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/internal/filelock"
)

// dirLock keeps other processes out of a directory. The system lifts it when
// the process ends, however it ends.
type dirLock struct{ f *os.File }

func lockDir(dir string) (*dirLock, error) {
	f, err := os.OpenFile(filepath.Join(dir, lockFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("cannot lock the log data directory: %w; fix its owner or choose another directory", err)
	}
	if err := filelock.Try(f, filelock.Exclusive); err != nil {
		holder := "another process" // Windows does not let us read a locked file
		if pid, _ := io.ReadAll(io.LimitReader(f, 32)); len(pid) > 0 {
			holder = "process " + strings.TrimSpace(string(pid))
		}
		f.Close()
		if errors.Is(err, filelock.ErrLocked) {
			return nil, fmt.Errorf("log data directory %s is in use by %s; stop it or choose another directory", dir, holder)
		}
		return nil, fmt.Errorf("cannot lock the log data directory %s: %w", dir, err)
	}
	if err := f.Truncate(0); err == nil {
		fmt.Fprintf(f, "%d\n", os.Getpid())
	}
	return &dirLock{f}, nil
}

func (l *dirLock) release() {
	if l != nil {
		_ = filelock.Release(l.f) // the file has nothing that could be lost
	}
}
