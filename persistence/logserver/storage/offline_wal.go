package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/wal"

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
	if err == nil {
		return e, nil, "", nil
	}
	fs := o.FS
	if fs == nil {
		fs = vfs.Default
	}
	lost, lerr := findLostWAL(fs, fs.PathJoin(o.Dir, contentsDir), err)
	if lost == nil || lerr != nil {
		return nil, nil, "", errors.Join(err, lerr)
	}
	if !drop {
		o.FS, readOnly = soundFS{fs, lost}, true
	} else if kept, err = lost.cut(fs, o.Dir); err != nil {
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
	file   string // the one that is damaged
	sound  int64  // bytes before the first record that can't be read
	cause  string
	later  []string         // the write-ahead logs after it
	next   map[uint32]int64 // offsets after the last ones seen in the lost part, by partition number
	topics []string         // that the lost part names
}

// replayed is how Pebble tells where it could not go on.
var replayed = regexp.MustCompile(`replaying wal (\d+), offset \((.*): (\d+)\)`)

// findLostWAL reads from the error of an opening which write-ahead log is damaged,
// and looks at what comes after; nil: the error is another.
func findLostWAL(fs vfs.FS, dir string, opening error) (*lostWAL, error) {
	end := damagedWAL(fs, opening)
	if end == nil {
		return nil, nil
	}
	number := end.number
	l := &lostWAL{file: end.file, sound: end.sound, next: map[uint32]int64{}}
	l.cause = opening.Error()[strings.LastIndex(opening.Error(), ": ")+2:]
	logs, err := wal.Scan(wal.Dir{FS: fs, Dirname: dir})
	if err != nil {
		return nil, err
	}
	for _, w := range logs {
		if uint64(w.Num) < number {
			continue
		}
		from := int64(0)
		_, path := w.SegmentLocation(0)
		if uint64(w.Num) == number {
			from = l.sound
		} else {
			l.later = append(l.later, fs.PathBase(path))
		}
		if err := l.look(fs, path, uint64(w.Num), from); err != nil {
			return nil, fmt.Errorf("cannot scan %s: %w", path, err)
		}
	}
	return l, nil
}

// damagedWAL returns the place in a write-ahead log at which an opening has failed, or nil for another error.
func damagedWAL(fs vfs.FS, opening error) *unreadableEnd {
	var end *unreadableEnd
	if errors.As(opening, &end) && end.number != 0 {
		return end
	}

	m := replayed.FindStringSubmatch(details(opening))
	if m == nil || !pebble.IsCorruptionError(opening) {
		return nil
	}
	number, _ := strconv.ParseUint(m[1], 10, 64) // the pattern has only digits there
	sound, _ := strconv.ParseInt(m[3], 10, 64)
	return &unreadableEnd{file: fs.PathBase(m[2]), number: number, sound: sound}
}

// details is what an error and those in it have to say beside their text.
func details(err error) string {
	switch e := err.(type) { //nolint:errorlint // it walks the tree of errors itself
	case nil:
		return ""
	case interface{ Unwrap() []error }:
		var all strings.Builder
		for _, one := range e.Unwrap() {
			all.WriteString(details(one))
		}
		return all.String()
	}
	return fmt.Sprintf("%+v\n", err) + details(errors.Unwrap(err))
}

// look notes what the readable records from an offset on hold.
func (l *lostWAL) look(fs vfs.FS, path string, number uint64, from int64) error {
	f, err := readRecordFile(fs, path, number)
	if err != nil {
		return err
	}

	var commit []byte // nil if the start of the record is lost
	for at := int(from); at < len(f.raw); {
		c := f.intact(at)
		if c == nil {
			commit = nil
			at++
			continue
		}
		at += len(c)

		if c.beginsRecord() {
			commit = []byte{}
		}
		if commit != nil {
			commit = append(commit, c[walHeader:]...)
		}
		if c.endsRecord() {
			l.note(commit)
			commit = nil
		}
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
	detail := fmt.Sprintf("%s is unreadable from byte %d (%s); the log is rolled back to the last commit before that point", l.file, l.sound, l.cause)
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

// cut leaves on the disk what was before the damage. The files as they were go to a
// directory beside the database, whose name is returned; the last ones first, so that
// a crash in between leaves a log that can be repaired.
func (l *lostWAL) cut(fs vfs.FS, dir string) (kept string, err error) {
	lock, err := pebble.LockDirectory(fs.PathJoin(dir, contentsDir), fs)
	if err != nil {
		return "", err
	}
	defer lock.Close()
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
	if err := fs.Link(in(l.file), fs.PathJoin(kept, l.file)); err != nil {
		return "", err
	}
	short := in(strings.TrimSuffix(l.file, ".log") + ".dbtmp") // removed by an opening
	if err := copyStart(fs, in(l.file), short, l.sound); err != nil {
		return "", err
	}
	if err := fs.Rename(short, in(l.file)); err != nil {
		return "", err
	}
	return kept, errors.Join(syncDir(fs, kept), syncDir(fs, fs.PathJoin(dir, contentsDir)))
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
	if err == nil && s.PathBase(name) == s.lost.file {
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
