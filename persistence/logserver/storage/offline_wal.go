package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/gemello/gemello/persistence/logserver/batch"
)

// Each record of a write-ahead log is a commit, and each commit builds on all that
// went before: transactions, positions of groups and the nodes' checkpoints speak of
// records in other partitions. So when a record can't be read, the log goes back to
// the commit before it, as after a crash at that moment. To leave out the damaged
// record alone would keep more records, and checkpoints of a history that never was.
//
// What follows the damage is looked through for the offsets that were given out:
// they are not used again.

// DamagedWAL is damage of the write-ahead log: what was written last is lost.
const DamagedWAL FindingKind = "damaged write-ahead log"

// openSound is open for a log whose write-ahead log may be damaged: lost is what
// can't be had any more. With drop it is cut off on the disk, too, and kept says where
// the files went; without it they are only not shown.
func (o Offline) openSound(readOnly, drop bool) (e *engine, lost *lostWAL, kept string, err error) {
	e, err = o.open(readOnly)
	broken, isBroken := errors.AsType[*brokenWAL](err)
	if !isBroken {
		return e, nil, "", err
	}

	fs := o.FS
	if fs == nil {
		fs = vfs.Default
	}
	lost, lerr := findLostWAL(fs, fs.PathJoin(o.Dir, contentsDir), broken)
	if lerr != nil {
		return nil, nil, "", errors.Join(err, lerr)
	}

	// Nothing is cut off unless the rest can be opened.
	rest := o
	rest.FS, rest.accepts.brokenWAL = soundFS{fs, lost}, true
	e, rerr := rest.open(true)
	switch {
	case errors.Is(rerr, errFormat): // even the log's first commit is lost
		return nil, nil, "", err
	case rerr != nil || !drop:
		return e, lost, "", rerr
	}
	if err := e.close(); err != nil {
		return nil, nil, "", err
	}

	if kept, err = lost.cut(fs, o.Dir); err != nil {
		return nil, nil, "", fmt.Errorf("cannot truncate the damaged write-ahead log: %w", err)
	}
	e, err = o.open(readOnly)
	return e, lost, kept, err
}

// readSound calls f with the database, opened for reading only, and with what of its
// write-ahead log can't be read; nil: all of it can.
func readSound(ctx context.Context, o Offline, f func(pebble.Reader, *lostWAL) error) (err error) {
	if err := ctx.Err(); err != nil {
		return err
	}
	e, lost, _, err := o.openSound(true, false)
	if err != nil {
		return err
	}
	defer func() {
		if cerr := e.close(); err == nil {
			err = cerr
		}
	}()
	return e.viewDamaged(func(db *pebble.DB) error { return f(db, lost) })
}

// lostWAL is the end of the write-ahead logs that can't be had any more.
type lostWAL struct {
	*brokenWAL
	later  []string         // the write-ahead logs after the broken one
	next   map[uint32]int64 // offsets after the last ones seen in the lost part, by partition number
	topics []string         // that the lost part names
}

// findLostWAL looks at what comes after the broken place in the write-ahead logs.
func findLostWAL(fs vfs.FS, dir string, broken *brokenWAL) (*lostWAL, error) {
	l := &lostWAL{brokenWAL: broken, next: map[uint32]int64{}}
	numbers, err := listWALs(fs, dir, broken.number)
	if err != nil {
		return nil, err
	}

	for _, number := range numbers {
		from := l.sound
		if number > l.number {
			from, l.later = 0, append(l.later, walName(number))
		}
		path := fs.PathJoin(dir, walName(number))
		if err := l.look(fs, path, number, from); err != nil {
			return nil, fmt.Errorf("cannot scan %s: %w", path, err)
		}
	}
	return l, nil
}

// look notes what the readable records from an offset on hold.
func (l *lostWAL) look(fs vfs.FS, path string, number uint64, from int64) error {
	f, err := readRecordFile(fs, path, number)
	if err != nil {
		return err
	}
	for commit := range f.records(int(from), len(f.raw)) {
		l.note(commit)
	}
	return nil
}

// note takes from a commit the offsets of batches and the names of topics.
func (l *lostWAL) note(commit []byte) {
	if len(commit) <= batchrepr.HeaderLen {
		return
	}
	for r := batchrepr.Read(commit); len(r) > 0; {
		kind, key, value, ok, err := r.Next()
		if !ok || err != nil {
			return
		}
		if kind != pebble.InternalKeyKindSet || len(key) == 0 {
			continue
		}
		switch key[0] {
		case tagBatch:
			uid, _, err := splitNumbered(key)
			if h, perr := batch.Peek(value); err == nil && perr == nil {
				l.next[uid] = max(l.next[uid], h.Next())
			}
		case tagTopic:
			if name := string(key[1:]); !slices.Contains(l.topics, name) {
				l.topics = append(l.topics, name)
			}
		}
	}
}

// report says what is lost, and has the state reach to the offsets that were given
// out, so that they are found missing.
func (l *lostWAL) report(st *state) Finding {
	detail := l.Error() + "; the log is rolled back to the last commit before that point"
	if len(l.later) > 0 {
		detail += "; the later files " + strings.Join(l.later, ", ") + " are discarded too"
	}
	for _, name := range l.topics {
		if st.topics[name] == nil {
			detail += fmt.Sprintf("; topic %q was created after that point", name)
		}
	}
	for uid, next := range l.next {
		p := st.byUID[uid]
		if p == nil || next <= p.next {
			continue
		}
		p.next = next
		if p.open.first >= 0 {
			p.open.next = next
		}
	}
	return Finding{Kind: DamagedWAL, First: -1, Next: -1, Detail: detail}
}

// cut leaves on the disk what was before the damage. It returns the directory that keeps the damaged files, or ""
// if they were missing.
func (l *lostWAL) cut(fs vfs.FS, dir string) (kept string, err error) {
	lock, err := pebble.LockDirectory(fs.PathJoin(dir, contentsDir), fs)
	if err != nil {
		return "", err
	}
	defer lock.Close()

	db := fs.PathJoin(dir, contentsDir)
	if l.isMissing {
		err = createEmpty(fs, fs.PathJoin(db, walName(l.number)))
	} else {
		kept, err = l.shorten(fs, dir)
	}
	if err != nil {
		return "", err
	}
	return kept, errors.Join(removeWALNotes(fs, db, ""), syncDir(fs, db))
}

// shorten ends the write-ahead logs before the damage. The files as they were go to a
// directory beside the database, whose name is returned; the last ones first, so that
// a crash in between leaves a log that can be repaired.
func (l *lostWAL) shorten(fs vfs.FS, dir string) (kept string, err error) {
	for n := 1; kept == ""; n++ {
		name := fs.PathJoin(dir, fmt.Sprintf("damaged-%d", n))
		if _, err := fs.Stat(name); err != nil {
			kept = name
		}
	}
	if err := makeDir(fs, kept); err != nil {
		return "", err
	}
	in := func(name string) string { return fs.PathJoin(dir, contentsDir, name) }
	for _, name := range slices.Backward(l.later) {
		if err := fs.Rename(in(name), fs.PathJoin(kept, name)); err != nil {
			return "", err
		}
	}
	file := walName(l.number)
	if err := fs.Link(in(file), fs.PathJoin(kept, file)); err != nil {
		return "", err
	}
	short := in(strings.TrimSuffix(file, ".log") + ".dbtmp") // removed by an opening
	if err := copyStart(fs, in(file), short, l.sound); err != nil {
		return "", err
	}
	if err := fs.Rename(short, in(file)); err != nil {
		return "", err
	}
	return kept, syncDir(fs, kept)
}

func copyStart(fs vfs.FS, from, to string, n int64) error {
	r, err := fs.Open(from)
	if err != nil {
		return err
	}
	defer r.Close()
	w, err := fs.Create(to, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = io.CopyN(w, r, n)
	if err == nil {
		err = w.Sync()
	}
	return errors.Join(err, w.Close())
}

func syncDir(fs vfs.FS, dir string) error {
	d, err := fs.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// soundFS shows a database as cut would leave it.
type soundFS struct {
	vfs.FS
	lost *lostWAL
}

func (s soundFS) Unwrap() vfs.FS { return s.FS }

func (s soundFS) List(dir string) ([]string, error) {
	names, err := s.FS.List(dir)
	return slices.DeleteFunc(names, func(n string) bool { return slices.Contains(s.lost.later, n) }), err
}

func (s soundFS) Open(name string, o ...vfs.OpenOption) (vfs.File, error) {
	f, err := s.FS.Open(name, o...)
	if err == nil && s.PathBase(name) == walName(s.lost.number) {
		f = &startFile{File: f, left: s.lost.sound}
	}
	return f, err
}

// startFile is the beginning of a file that is read once.
type startFile struct {
	vfs.File
	left int64
}

func (f *startFile) Read(p []byte) (int, error) {
	if f.left <= 0 {
		return 0, io.EOF
	}
	n, err := f.File.Read(p[:min(int64(len(p)), f.left)])
	f.left -= int64(n)
	return n, err
}
