package storage

import (
	"io"
	"os"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// unwritableFS is a mount for reading only.
type unwritableFS struct{ vfs.FS }

func refuseWrite(name string) error {
	return &os.PathError{Op: "open", Path: name, Err: syscall.EROFS}
}

func (unwritableFS) Create(name string, _ vfs.DiskWriteCategory) (vfs.File, error) {
	return nil, refuseWrite(name)
}

func (unwritableFS) OpenReadWrite(name string, _ vfs.DiskWriteCategory, _ ...vfs.OpenOption) (vfs.File, error) {
	return nil, refuseWrite(name)
}

func (unwritableFS) ReuseForWrite(_, name string, _ vfs.DiskWriteCategory) (vfs.File, error) {
	return nil, refuseWrite(name)
}

func (unwritableFS) Lock(name string) (io.Closer, error) { return nil, refuseWrite(name) }
func (unwritableFS) Link(_, name string) error           { return refuseWrite(name) }
func (unwritableFS) Remove(name string) error            { return refuseWrite(name) }
func (unwritableFS) RemoveAll(name string) error         { return refuseWrite(name) }
func (unwritableFS) Rename(_, name string) error         { return refuseWrite(name) }

func TestALogOnAReadOnlyMountIsVerified(t *testing.T) {
	o := sampleLog(t)
	want, err := Offline{Dir: o.Dir, FS: o.FS}.Verify(ctx)
	if err != nil {
		t.Fatal(err)
	}
	got, err := Offline{Dir: o.Dir, FS: unwritableFS{o.FS}}.Verify(ctx)
	if err != nil || !got.Sound() || got.Records != want.Records || got.Records == 0 {
		t.Errorf("%+v, %v; want %+v", got, err, want)
	}
}
