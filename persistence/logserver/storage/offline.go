package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Offline is a log that no process has open.
type Offline struct {
	// Dir is Options.Dir of the log.
	Dir string
	// FS is the file system; nil means the disk.
	FS vfs.FS

	accepts losses
}

// open locks the directory and opens the database. Nothing is made that is not
// there; with readOnly nothing on the disk is changed but the lock file.
func (o Offline) open(readOnly bool) (*engine, error) {
	opts, err := Options{Dir: o.Dir, FS: o.FS, CacheBytes: 8 << 20}.withDefaults()
	if err != nil {
		return nil, err
	}
	if readOnly {
		opts.FS = mountedFS{opts.FS}
	}
	dir := opts.FS.PathJoin(o.Dir, contentsDir)
	if _, err := opts.FS.Stat(dir); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%s does not contain a log: the subdirectory %s is missing", o.Dir, contentsDir)
		}
		return nil, fmt.Errorf("cannot open the log in %s: %w", o.Dir, err)
	}
	e, err := newEngine(opts)
	if err != nil {
		return nil, err
	}
	e.offline, e.accepts = true, o.accepts
	if err := e.openAtOnce(readOnly); err != nil {
		_, isErrno := errors.AsType[syscall.Errno](err)
		systemFailed := isErrno || errors.Is(err, errCut)
		if !systemFailed || errors.Is(err, fs.ErrNotExist) {
			err = &unopenedError{err}
		}
		return nil, errors.Join(err, e.close())
	}
	var stamp []byte
	err = e.view(func(db *pebble.DB) (err error) {
		stamp, err = get(db, keyStamp)
		return err
	})
	if err == nil && string(stamp) != formatStamp {
		err = fmt.Errorf("%w: found the format version %q, but this build uses %q", errFormat, stamp, formatStamp)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("cannot open the log in %s: %w", o.Dir, err), e.close())
	}
	return e, nil
}

// unopenedError says that Pebble has refused the files that it found. It marks only some of its reasons as corruption.
type unopenedError struct{ error }

func (e *unopenedError) Unwrap() error { return e.error }

// openAtOnce is open, but fails where open would wait for room on the disk.
func (e *engine) openAtOnce(readOnly bool) error {
	if readOnly {
		return e.open(true)
	}

	a := e.try()
	select {
	case o := <-a.done:
		if o.err != nil {
			return o.err
		}
		return e.install(o.db, a.fs, false)
	case <-a.fs.troubled:
		why := a.fs.err()
		_ = a.giveUp(0) // it fails for the same reason
		return fmt.Errorf("cannot write to the log in %s; free some space or repair the disk: %w", e.opts.Dir, why)
	}
}

// viewDamaged is view for a database that may be damaged. Pebble panics if it needs a blob file that was
// missing when it opened.
func (e *engine) viewDamaged(f func(*pebble.DB) error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = &unopenedError{fmt.Errorf("a file in %s is missing or damaged, and the database has failed on it: %v", e.dir(), r)}
		}
	}()
	return e.view(f)
}

// Finding is something that is not as it should be.
type Finding struct {
	Kind FindingKind
	TopicPartition
	// First and Next are the offsets it concerns, [First, Next); both -1: none.
	First, Next int64
	Detail      string
}

// FindingKind says what is wrong, and so what Repair does about it.
type FindingKind string

// Kinds of findings.
const (
	// DamagedBatch can't be read: its records are lost.
	DamagedBatch FindingKind = "damaged batch"
	// UnreadableFile is damage of the database's own files.
	UnreadableFile FindingKind = "unreadable file"
	// MissingBatches is a gap between batches of a partition that was never
	// compacted.
	MissingBatches FindingKind = "missing batches"
	// WrongIndex is a mark, a size or an index of aborted transactions that is not
	// what the batches say.
	WrongIndex FindingKind = "wrong index"
	// WrongState is a stored state that contradicts batches or other states.
	WrongState FindingKind = "wrong state"
	// Orphan is something that belongs to nothing.
	Orphan FindingKind = "orphan"
)

func (f Finding) String() string {
	where := "log"
	if f.Topic != "" {
		where = fmt.Sprintf("%s-%d", f.Topic, f.Partition)
	}
	if f.First >= 0 {
		where += fmt.Sprintf(" offsets %d to %d", f.First, f.Next-1)
	}
	return fmt.Sprintf("%s: %s: %s", where, f.Kind, f.Detail)
}

// maxFindings bounds the findings of a report.
const maxFindings = 1000

// Report is what Verify found.
type Report struct {
	Topics, Partitions, Transactions, Groups int
	Batches, Records, Bytes                  int64
	Findings                                 []Finding
	Omitted                                  int // findings beyond the first 1,000
}

// Sound reports whether everything is as it should be.
func (r *Report) Sound() bool { return len(r.Findings) == 0 }

// NeedsBackup reports whether one of the findings is beyond repair.
func NeedsBackup(findings []Finding) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return f.Kind == UnreadableFile })
}

func (r *Report) add(kind FindingKind, p *partition, first, next int64, format string, args ...any) {
	if len(r.Findings) >= maxFindings {
		r.Omitted++
		return
	}
	// Pebble's errors have several lines, of which the first says it.
	detail, _, _ := strings.Cut(fmt.Sprintf(format, args...), "\n")
	f := Finding{Kind: kind, First: first, Next: next, Detail: detail}
	if p != nil {
		f.TopicPartition = p.tp
	}
	r.Findings = append(r.Findings, f)
}
