package store

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/gemello/gemello/persistence/disk"
)

// Errors that callers branch on.
var (
	// ErrDiskFull means that nothing was written for lack of room. The store can
	// be read, and written again when there is room.
	ErrDiskFull = disk.ErrFull
	// ErrCorrupt means that a file of the store is damaged. The remedy is
	// Quarantine: an absent store is rebuilt from the log.
	ErrCorrupt = errors.New("the local state store is damaged")
	// ErrFailed means that the disk failed while the table of contents was
	// written, so that the outcome is unknown. The store can still be read;
	// close it and open it again to write.
	ErrFailed = errors.New("the local state store has failed and must be reopened")
	// ErrFormat means that the directory was written by another version or
	// another program.
	ErrFormat = errors.New("this version cannot read the format of the local state store")
	// ErrReservedKey means that a batch sets or deletes a key of stage 0.
	ErrReservedKey = errors.New("the key starts with the prefix 0, which the state store reserves for its own metadata")
)

// classify puts err into one of the classes above, where it belongs to one.
func classify(err error) error {
	switch {
	case err == nil || errors.Is(err, ErrDiskFull) || errors.Is(err, ErrCorrupt):
		return err
	case disk.IsFull(err):
		return fmt.Errorf("%w: %w", ErrDiskFull, err)
	case pebble.IsCorruptionError(err):
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return err
}

// remedy adds to the error of a store that can't be read what the operator is
// to do.
func remedy(dir string, err error) error {
	err = classify(err)
	if errors.Is(err, ErrCorrupt) || errors.Is(err, ErrFormat) {
		return fmt.Errorf("cannot open the state store %s: %w; no action is needed unless the automatic rebuild fails (in that case, run mv '%s' '%s.bad' and restart gemello)", dir, err, dir, dir)
	}
	return fmt.Errorf("cannot open the state store %s: %w", dir, err)
}
