package nodelist

import (
	"errors"
	"io/fs"
	"os"
)

const homeVariable = "USERPROFILE"

func isBorrowedHome(string) bool { return false }

// checkPrivate only checks that dir exists: it inherits the profile's access list.
func checkPrivate(dir string) error {
	_, err := os.Stat(dir)
	return err
}

// lock has nothing to do: Windows does not delete a file that a process has open.
func lock(*os.File) error { return nil }

// removeIfStale deletes an entry unless its node has it open, and reports whether the
// entry was stale.
func removeIfStale(name string) bool {
	err := os.Remove(name)
	return err == nil || errors.Is(err, fs.ErrNotExist)
}
