//go:build windows

package datadir

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/windows"
)

// lockedByte lies beyond the pid: a locked byte can't be read by others.
const lockedByte = 1 << 20

// lockDataDir takes the lock file until it is closed or the process ends.
func lockDataDir(name string) (*os.File, error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	at := &windows.Overlapped{Offset: lockedByte}
	err = windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, at)
	if err != nil {
		defer f.Close()
		if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
			return nil, &lockHeldError{pid: readPid(f)}
		}
		return nil, &os.PathError{Op: "lock", Path: name, Err: err}
	}
	if err := writePid(f); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// ownerOf knows nobody: rights are lists here.
func ownerOf(fs.FileInfo) (uid int, ok bool) { return 0, false }
