package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable/blob"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// blobRewrite is the category of the file to which Pebble copies the values of a blob file that are still in use.
const blobRewrite vfs.DiskWriteCategory = "pebble-blob-file-rewrite"

func blobName(number uint64) string { return fmt.Sprintf("%06d.blob", number) }

// blobFS finds the damage of a blob file before Pebble does. Pebble panics, even in its background work, if it
// finds damage while it opens or rewrites a blob file. It survives the errors of a file system.
type blobFS struct {
	vfs.FS
	e *engine

	rewritten     atomic.Uint64 // the number of the file whose rewrite has begun last; Pebble runs one at a time
	stopsRewrites atomic.Bool   // a rewrite has met damage, and Pebble would choose the same file again at once
}

// Unwrap lets Pebble find the file system below.
func (b *blobFS) Unwrap() vfs.FS { return b.FS }

// Open checks the footer of a blob file, which is all that Pebble reads when it opens one.
func (b *blobFS) Open(path string, options ...vfs.OpenOption) (vfs.File, error) {
	if !strings.HasSuffix(path, ".blob") {
		return b.FS.Open(path, options...)
	}
	return b.openChecked(path, checkFooter, options...)
}

// Create checks the whole input of a rewrite before it creates the output.
func (b *blobFS) Create(path string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if category != blobRewrite {
		return b.FS.Create(path, category)
	}

	// The output comes first, so that the input is not read again and again on a full disk.
	output, err := b.FS.Create(path, category)
	if err != nil {
		return nil, err
	}

	input, err := b.openChecked(b.PathJoin(b.e.dir(), blobName(b.rewritten.Load())), CheckFile)
	if err != nil {
		b.stopsRewrites.Store(isCorrupt(err))
		return nil, errors.Join(err, output.Close(), b.Remove(path))
	}
	_ = input.Close() // it was only read
	return output, nil
}

// openChecked opens a blob file that passes a check. It reports the damage of one that does not.
func (b *blobFS) openChecked(path string, check func(string, io.ReaderAt, int64) error, options ...vfs.OpenOption) (vfs.File, error) {
	f, err := b.FS.Open(path, options...)
	if err != nil {
		return nil, b.report(path, err)
	}

	info, err := f.Stat()
	if err == nil {
		err = check(path, f, info.Size())
	}
	if err != nil {
		return nil, errors.Join(b.report(path, err), f.Close())
	}
	return f, nil
}

// report notes an error that means damage, and returns it as an unreadableBlob. It returns other errors unchanged.
func (b *blobFS) report(path string, err error) error {
	if !pebble.IsCorruptionError(err) && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	b.e.damaged(path, err)
	return &unreadableBlob{file: b.PathBase(path), detail: firstLine(err)}
}

func checkFooter(_ string, content io.ReaderAt, size int64) error {
	values, err := blob.NewFileReader(context.Background(), readable{io.NewSectionReader(content, 0, size)}, blob.FileReaderOptions{})
	if err != nil {
		return err
	}
	return values.Close()
}

// unreadableBlob is the error for a damaged blob file. It wraps nothing, so that Pebble does not recognize damage.
type unreadableBlob struct{ file, detail string }

func (u *unreadableBlob) Error() string { return fmt.Sprintf("cannot read %s: %s", u.file, u.detail) }
