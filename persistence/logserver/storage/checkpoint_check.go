package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/blob"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/sstable/colblk"
	"github.com/cockroachdb/pebble/v2/wal"
)

// CheckFile compares a file of a checkpoint with its own checksums. Pebble has read and written the small files for
// the checkpoint, so only tables, files of values and write-ahead logs can have unnoticed damage.
func CheckFile(name string, content io.ReaderAt, size int64) (err error) {
	// Pebble trusts some bytes that have no checksum.
	defer func() {
		if r := recover(); r != nil {
			err = corruptf("cannot decode the file: %v", r)
		}
	}()

	file := readable{io.NewSectionReader(content, 0, size)}
	if number, _, isWAL := wal.ParseLogFilename(path.Base(name)); isWAL {
		return checkWAL(file.content, uint64(number))
	}
	switch path.Ext(name) {
	case ".sst":
		return checkTable(file)
	case ".blob":
		return checkValues(file)
	}
	return nil
}

func checkTable(file readable) error {
	var defaults pebble.Options
	defaults.EnsureDefaults()

	table, err := sstable.NewReader(context.Background(), file, defaults.MakeReaderOptions())
	if err != nil {
		return err
	}
	return errors.Join(table.ValidateBlockChecksums(), table.Close())
}

// checkValues reads each block of a file of separated values. Pebble's only function for that prints every byte, so
// this one takes the offsets of the blocks from the file's index itself.
func checkValues(file readable) error {
	const indexHeaderBytes, offsetsColumn = 4, 1
	ctx := context.Background()

	values, err := blob.NewFileReader(ctx, file, blob.FileReaderOptions{})
	if err != nil {
		return err
	}
	defer values.Close()

	index, err := values.ReadIndexBlock(ctx, block.NoReadEnv, nil)
	if err != nil {
		return err
	}
	defer index.Release()

	columns := colblk.DecodeBlock(index.BlockData(), indexHeaderBytes)
	offsets := colblk.DecodeColumn(&columns, offsetsColumn, columns.Rows()+1, colblk.DataTypeUint, colblk.DecodeUnsafeUints)
	for i := range columns.Rows() {
		start, end := offsets.At(i), offsets.At(i+1)
		read, err := values.ReadValueBlock(ctx, block.NoReadEnv, nil, block.Handle{Offset: start, Length: end - start - block.TrailerLen})
		if err != nil {
			return err
		}
		read.Release()
	}
	return nil
}

// checkWAL accepts a last record that is cut off, because the checkpoint may have been made during its write.
func checkWAL(content *io.SectionReader, number uint64) error {
	f := recordFile{raw: make([]byte, content.Size()), number: number}
	if _, err := io.ReadFull(content, f.raw); err != nil {
		return err
	}

	if sound, isDamaged := f.damage(); isDamaged {
		return fmt.Errorf("wrong checksum after byte %d", sound)
	}
	return nil
}

// readable implements [objstorage.Readable].
type readable struct{ content *io.SectionReader }

func (r readable) ReadAt(_ context.Context, p []byte, offset int64) error {
	if n, err := r.content.ReadAt(p, offset); n < len(p) {
		return err
	}
	return nil
}

func (r readable) NewReadHandle(objstorage.ReadBeforeSize) objstorage.ReadHandle {
	return new(objstorage.MakeNoopReadHandle(r))
}

func (r readable) Size() int64 { return r.content.Size() }
func (readable) Close() error  { return nil }
