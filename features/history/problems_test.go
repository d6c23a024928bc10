package history

import (
	"errors"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/persistence/disk"
)

// Manifests are written without the check of files.keep_free, so the system itself reports the full disk.
func TestAFullDiskIsRecognizedWhoeverReportsIt(t *testing.T) {
	for err, want := range map[error]string{
		disk.ErrFull: statusapi.DiskFull,
		&fs.PathError{Op: "write", Path: "manifest", Err: syscall.ENOSPC}: statusapi.DiskFull,
		errors.New("connection refused"):                                  statusapi.Failing,
	} {
		if got := failure("devices", err).Code; got != want {
			t.Errorf("the code for %v is %s, want %s", err, got, want)
		}
	}
}

func TestAnAdminIsNotReferredToAdmins(t *testing.T) {
	if next := failure("devices", errors.New("connection refused")).Next; strings.Contains(next, "admin") {
		t.Error(next)
	}
}
