package history

import (
	"context"
	"errors"
	"io"
	"os"
	"syscall"
	"testing"

	"github.com/gemello/gemello/persistence/destination"
)

// fullFolder has room only while the reserve does not exist.
type fullFolder struct{ destination.Store }

func (f fullFolder) Put(ctx context.Context, name, contentType string, write func(io.Writer) error) error {
	if info, err := os.Stat(f.Locate(reserveName)); err == nil && info.Size() > 0 {
		return syscall.ENOSPC
	}
	return f.Store.Put(ctx, name, contentType, write)
}

func TestOnlyManifestsUseTheReserveOfAFullDisk(t *testing.T) {
	folder := withReserve(fullFolder{destination.NewFolder(destination.FolderOptions{Root: t.TempDir()})})
	put := func(name string) error {
		return folder.Put(t.Context(), name, "", func(io.Writer) error { return nil })
	}
	for range 3 {
		if err := put("devices/_manifests/1.json"); err != nil {
			t.Fatal(err)
		}
		if err := put("devices/_recent/a.parquet"); !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("a file of rows got %v", err)
		}
	}
}
