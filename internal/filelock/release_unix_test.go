//go:build unix

package filelock

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestReleaseUnlocksWhileACopyOfTheFileIsOpen(t *testing.T) {
	name := filepath.Join(t.TempDir(), "lock")
	for range 2 {
		f, err := os.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		inherited, err := unix.Dup(int(f.Fd()))
		if err := errors.Join(err, Try(f, Exclusive), Release(f)); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { unix.Close(inherited) })
	}
}
