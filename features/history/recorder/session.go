package recorder

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/shred"
)

const parquetType = "application/vnd.apache.parquet"

// ErrSuperseded means that another writer has ended this node's session. The next call opens a new session.
var ErrSuperseded = errors.New("the newest manifest at the history's location is not the one that this node wrote last")

// session is the time in which one writer owns a source. It begins by fencing all earlier sessions,
// and ends at the first commit that fails. A change takes these steps:
//
//  1. The session writes new files, under unique names that have the current manifest's number.
//  2. It commits the next number to the ledger. That fails if a later session has begun.
//  3. It publishes the manifest with that number. The newest published manifest is the truth.
//
// A new session continues from the newest manifest that it finds, under a number far above the
// ledger's. A frozen session that wakes up can therefore publish at most one more manifest, whose
// number is too low to count.
//
// That late manifest may or may not be the one that the new session has continued. So a session
// does what cannot be undone, which is removing a file or putting it in the folder of a day, only if
// both its current and its previous manifest agree. The commit of the current number proves that the
// previous manifest was published before any later session began, so every later session continues
// from one of the two. For the same reason, the previous manifest can replace a damaged one.
//
// Keeping the list of files in the log alone would be simpler, but a restored hub has a new log.
type session struct {
	*Recorder
	source string
	mirror bool // see [Source]
	ledger *ledger
	ctx    context.Context // ends with the session
	cancel context.CancelFunc

	opened       time.Time
	openedUptime int64

	committing sync.Mutex // held during a commit

	mu                sync.Mutex // guards the following; never held during I/O
	current, previous *manifest.Manifest
	writing           map[string]bool  // the files between steps 1 and 3
	through           int64            // like that of the current position, but also advances without records
	filling           []int64          // the days that the last copy had rows for, if more records were waiting
	starts            logsource.Starts // of a mirror's topic, as of the last copy
	unswept           bool             // there may be files to remove
	fields            shred.Registry   // that of the current manifest, and the fields of the files being written

	copier  copyState // owned by the goroutine that copies
	sweeper sweepState
}

func (s *session) close() {
	s.cancel()
	s.ledger.close()
}

// bind returns a context that also ends with the session.
func (s *session) bind(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(s.ctx, cancel)
	return ctx, func() { stop(); cancel() }
}

// manifests returns the last two manifests of the session. The previous manifest is nil at first.
func (s *session) manifests() (current, previous *manifest.Manifest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current, s.previous
}

// clock returns the time of the records' timestamps and the source's uptime.
func (s *session) clock() (now, uptime int64) {
	at, now := s.o.now()
	return now, s.openedUptime + max(at.Sub(s.opened).Milliseconds(), 0)
}

// commit publishes the next manifest. If change is nil, the manifest has the same content as the
// current one, which makes the two agree. Any error ends the session.
func (s *session) commit(ctx context.Context, change func(*manifest.Manifest)) (err error) {
	s.committing.Lock()
	defer s.committing.Unlock()
	if s.ctx.Err() != nil {
		return ErrSuperseded
	}
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	current, _ := s.manifests()
	// The ledger cannot fence a restored copy of this hub, which has a log of its own.
	names, err := s.o.Store.Names(ctx, s.source)
	if err != nil {
		return err
	}
	if len(names) == 0 || names[len(names)-1] != current.Name() {
		return ErrSuperseded
	}
	next := current.Clone()
	next.Number++
	if change != nil {
		change(next)
	}
	next.Fields = s.fieldsFor(next)
	if err := s.publish(ctx, next, current.Name()); err != nil {
		return err
	}
	s.mu.Lock()
	s.current, s.previous = next, current
	s.unswept = s.unswept || !sameFilesOrMore(current, next)
	s.mu.Unlock()
	for _, name := range names[:len(names)-1] {
		_ = s.remove(ctx, name) // the next commit tries again
	}
	return nil
}

// sameFilesOrMore reports whether a change has at most appended files.
func sameFilesOrMore(before, after *manifest.Manifest) bool {
	return len(after.Files) >= len(before.Files) && slices.Equal(before.Files, after.Files[:len(before.Files)])
}

// publish takes steps 2 and 3 for a manifest that follows the manifest with the name parent.
func (s *session) publish(ctx context.Context, m *manifest.Manifest, parent string) error {
	m.Time, m.Uptime = s.clock()
	e := entry{Number: m.Number, Mirror: m.Mirror}
	if len(m.Files) > 0 {
		e.Location = s.o.Store.Files().Locate("")
	}

	err := s.o.Commits.Pass(ctx, func() error {
		if err := s.ledger.commit(ctx, e); err != nil {
			return err
		}
		s.o.step(ctx, "committed")
		return s.o.Store.Publish(ctx, m)
	})
	if err != nil {
		return err
	}

	names, err := s.o.Store.Names(ctx, s.source)
	if err != nil {
		return err
	}
	if len(names) == 0 || names[len(names)-1] != m.Name() {
		return ErrSuperseded
	}
	if before := append([]string{""}, names...)[len(names)-1]; before != parent {
		// Another writer has published meanwhile, or another volume was mounted. The new manifest
		// would hide what is there.
		return errors.Join(ErrSuperseded, s.remove(ctx, m.Name()))
	}
	s.metrics.show(m)
	return nil
}

func (s *session) remove(ctx context.Context, name string) error {
	return s.o.Store.Files().Remove(ctx, manifest.Folder(s.source)+name)
}

// put stores a Parquet file.
func (s *session) put(ctx context.Context, name string, write func(io.Writer) error) error {
	err := s.o.Store.Files().Put(ctx, manifest.Folder(s.source)+name, parquetType, write)
	if err == nil {
		s.o.step(ctx, "written")
	}
	return err
}

// writeFile takes step 1, and sets the file's name and summary. Whether or not it succeeds, the
// caller must call release after its commit.
func (s *session) writeFile(ctx context.Context, f *manifest.File, write func(io.Writer) (rowfile.Summary, error)) error {
	s.mu.Lock()
	f.Name, f.Checked = s.current.NewFileName(), s.current.Number
	s.writing[f.Name] = true
	s.mu.Unlock()
	err := s.put(ctx, f.Name, func(w io.Writer) (err error) {
		f.Summary, err = write(w)
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot write a history file: %w", err)
	}
	return nil
}

// release lets the sweep remove those of the files that were not committed.
func (s *session) release(files ...manifest.File) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range files {
		delete(s.writing, f.Name)
		s.unswept = s.unswept || !slices.Contains(s.current.Files, f)
	}
}
