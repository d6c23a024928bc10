package store

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// batchMemory is the size from which a batch keeps long values in a file. Regular flushes stay
	// below it. The first flush after a rebuild or a backfill has all the state of a core, which for
	// a join can be far more than the node's memory.
	batchMemory = 16 << 20
	// longValue is the length from which a value is worth a read from that file.
	longValue = 256
	// overflowBuffer is how many bytes are written to the file at a time.
	overflowBuffer = 256 << 10
)

// overflow is the temporary file of a large batch. It is never synced, and Open deletes it.
type overflow struct {
	fs      vfs.FS
	path    string
	file    vfs.File // nil: nothing has been written
	written int64
	pending []byte
	err     error // the first one, which Flush reports
}

// extent is where a value lies in the file. Its zero value stands for a value in memory.
type extent struct {
	offset int64
	length int
}

func (o *overflow) add(value []byte) extent {
	at := extent{o.written + int64(len(o.pending)), len(value)}
	if o.pending = append(o.pending, value...); len(o.pending) >= overflowBuffer {
		o.err = o.write()
	}
	return at
}

// write makes all values readable.
func (o *overflow) write() (err error) {
	pending := o.pending
	o.pending, o.written = o.pending[:0], o.written+int64(len(pending))
	if o.err != nil || len(pending) == 0 {
		return o.err
	}
	if o.file == nil {
		o.file, err = o.fs.Create(o.path, vfs.WriteCategoryUnspecified)
	}
	if err == nil {
		_, err = o.file.Write(pending)
	}
	if err != nil {
		return fmt.Errorf("cannot write the temporary file %s: %w", o.path, classify(err))
	}
	return nil
}

// read returns a value, which is valid until the next call.
func (o *overflow) read(at extent) ([]byte, error) {
	value := append(o.pending[:0], make([]byte, at.length)...)
	o.pending = value[:0]
	_, err := o.file.ReadAt(value, at.offset)
	return value, err
}

// remove deletes the file. If that fails, the next Open deletes it.
func (o *overflow) remove() {
	if o.file != nil {
		_ = o.file.Close()
		_ = o.fs.Remove(o.path)
	}
	*o = overflow{fs: o.fs, path: o.path}
}
