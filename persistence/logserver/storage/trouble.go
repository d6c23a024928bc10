package storage

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/disk"
)

// Refusal is KAFKA_STORAGE_ERROR with what is wrong, in words for whoever asked.
type Refusal struct{ Why error }

func (r *Refusal) Error() string { return kerr.KafkaStorageError.Message + ": " + r.Why.Error() }

// Unwrap gives the code and the reason.
func (r *Refusal) Unwrap() []error { return []error{kerr.KafkaStorageError, r.Why} }

// DamageError says that a file of the database is damaged. What else there is can be
// read and written.
type DamageError struct{ Dir, File, Detail string }

func (e *DamageError) Error() string {
	return fmt.Sprintf("%s of the log is damaged (%s); stop the process that uses the log and run: %s", e.File, e.Detail, shellword.Gemello("log", "verify", "--data", e.Dir))
}

// isCorrupt reports whether an error says that a file of the database is damaged.
func isCorrupt(err error) bool {
	_, isBlob := errors.AsType[*unreadableBlob](err)
	return isBlob || pebble.IsCorruptionError(err)
}

// corruptf returns an error for which isCorrupt is true.
func corruptf(format string, args ...any) error {
	return fmt.Errorf("%s%.0w", fmt.Sprintf(format, args...), pebble.ErrCorruption)
}

// damaged notes damage that Pebble has met.
func (e *engine) damaged(file string, detail error) {
	d := &DamageError{Dir: e.opts.Dir, File: e.opts.FS.PathBase(file), Detail: firstLine(detail)}
	if e.damage.CompareAndSwap(nil, d) {
		e.opts.Logger.Error("a file of the log is damaged", "err", d.Error())
	}
}

// Damage returns the first damage that was met since the start, nil when there was
// none.
func (l *Log) Damage() error {
	if d := l.engine.damage.Load(); d != nil {
		return d
	}
	return nil
}

// Trouble says why the log takes no records at present, nil while it does.
func (l *Log) Trouble() error {
	if err := l.engine.home.Check(); err != nil {
		return err
	}
	if free, ok := disk.Free(l.opts.FS, l.opts.Dir); ok && l.opts.ReserveBytes > 0 && free < l.opts.ReserveBytes {
		return l.full(free)
	}
	if why := l.down.Load(); why != nil {
		return *why
	}
	return nil
}

func (l *Log) full(free int64) error {
	return &disk.FullError{Dir: l.opts.Dir, Free: free, Need: max(l.opts.ReserveBytes, 0), For: "new records"}
}

// reason finds for an error of the disk the words that say what to do.
func (l *Log) reason(err error) error {
	switch {
	case errors.Is(err, disk.ErrGone), errors.Is(err, disk.ErrFull):
		return err
	case disk.IsFull(err):
		free, ok := disk.Free(l.opts.FS, l.opts.Dir)
		if !ok {
			free = -1
		}
		return l.full(free)
	}
	if gone := l.engine.home.Check(); gone != nil {
		return gone
	}
	return fmt.Errorf("the disk that holds %s failed: %s", l.opts.Dir, firstLine(err))
}

func firstLine(err error) string {
	text := err.Error()
	for i, c := range text {
		if c == '\n' {
			return text[:i]
		}
	}
	return text
}

// remedy adds to the error of an opening how to save what is not damaged.
func (l *Log) remedy(err error) error {
	if !isCorrupt(err) {
		return err
	}
	return fmt.Errorf("%w; run %s to see what is lost; then copy the directory and run %s to discard the damaged data and keep the rest", err,
		shellword.Gemello("log", "verify", "--data", l.opts.Dir), shellword.Gemello("log", "repair", "--drop-damaged", "--data", l.opts.Dir))
}
