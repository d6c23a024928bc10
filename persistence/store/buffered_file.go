package store

import "github.com/cockroachdb/pebble/v2/vfs"

// writeBytes is how much a bufferedFile collects for one write.
const writeBytes = 64 << 10

// bufferedFile collects the writes to a new file that is only appended to. Pebble writes 4 KiB at a
// time, which makes system calls the largest cost of a table.
type bufferedFile struct {
	vfs.File
	pending []byte // grows as needed, because most tables are tiny
	err     error  // of the first write that failed
}

func (f *bufferedFile) Write(p []byte) (int, error) {
	if f.pending = append(f.pending, p...); len(f.pending) >= writeBytes {
		if err := f.flush(); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

func (f *bufferedFile) flush() error {
	if f.err == nil && len(f.pending) > 0 {
		_, f.err = f.File.Write(f.pending)
	}
	f.pending = f.pending[:0]
	return f.err
}

func (f *bufferedFile) Sync() error {
	if err := f.flush(); err != nil {
		return err
	}
	return f.File.Sync()
}

func (f *bufferedFile) SyncData() error {
	if err := f.flush(); err != nil {
		return err
	}
	return f.File.SyncData()
}

func (f *bufferedFile) SyncTo(length int64) (fullSync bool, err error) {
	if err := f.flush(); err != nil {
		return false, err
	}
	return f.File.SyncTo(length)
}

func (f *bufferedFile) Close() error {
	err := f.flush()
	if closeErr := f.File.Close(); err == nil {
		err = closeErr
	}
	return err
}
