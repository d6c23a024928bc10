package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/wal"
)

// A crash can tear the last write to the MANIFEST or to the newest write-ahead log, so Pebble stops without an
// error where one of these files ends or becomes unreadable. It does not miss a write-ahead log either. If the cause
// is damage, Pebble opens an earlier state of the log, and deletes the files that this state does not name.
//
// The code below runs first. It refuses the files only with proof that no crash could have left them, because a log
// must always open after a crash. It uses that Pebble numbers all its files from one counter.

const optionsPrefix = "OPTIONS-"

// holdsRecords reports whether a name is that of a table or of a blob file.
func holdsRecords(name string) bool {
	return strings.HasSuffix(name, ".sst") || strings.HasSuffix(name, ".blob")
}

// fileNumber returns the number in a name such as OPTIONS-000012 or 000012.sst, or 0 if there is none.
func fileNumber(name string) uint64 {
	digits := strings.TrimFunc(name, func(r rune) bool { return r < '0' || r > '9' })
	number, _ := strconv.ParseUint(digits, 10, 64)
	return number
}

// losses are those that do not keep a tool from reading the rest of a log.
type losses struct{ brokenWAL, missingBlobs bool }

// checkFiles returns an error for damage that Pebble would take for the trace of a crash, or for a new log.
func (e *engine) checkFiles() error {
	found, err := pebble.Peek(e.dir(), e.opts.FS)
	switch {
	case err != nil:
		return err
	case e.isUnborn():
		return nil
	case !found.Exists:
		return corruptf("the file marker.manifest.*, which names the log's MANIFEST, is missing")
	}

	m, err := readManifest(e.opts.FS, found.ManifestFilename)
	if err != nil {
		return err
	}
	if !e.accepts.brokenWAL {
		if err := e.checkWALs(m, fileNumber(e.opts.FS.PathBase(found.OptionsFilename))); err != nil {
			return err
		}
	}
	if e.accepts.missingBlobs {
		return nil
	}
	return e.checkNamedFiles(m)
}

// manifest is what the checks need from a MANIFEST.
type manifest struct {
	name     string
	firstWAL uint64 // the write-ahead logs from this number on have commits that are in no table
	nextFile uint64 // the MANIFEST knows no file from this number on
}

func readManifest(fs vfs.FS, path string) (manifest, error) {
	m := manifest{name: fs.PathBase(path)}
	f, err := readRecordFile(fs, path, 0)
	if err != nil {
		return m, err
	}
	sound, damaged := f.damage()
	if damaged {
		return m, corruptf("%s is damaged after byte %d: wrong checksum", m.name, sound)
	}

	edits := 0
	for edit := range f.records(0, sound) {
		m.apply(edit)
		edits++
	}

	// A MANIFEST comes into use with a copy of the state. Each but the log's first also has a change by then.
	if isFirst := fileNumber(m.name) == 1; edits == 0 || (edits == 1 && !isFirst) {
		return m, corruptf("%s is cut short after byte %d", m.name, sound)
	}
	return m, nil
}

// apply reads the first fields of a record of the MANIFEST. Each is a tag and a number, in the order of the tags below.
func (m *manifest) apply(edit []byte) {
	const tagComparer, tagFirstWAL, tagNextFile = 1, 2, 3
	take := func(tag byte) (number uint64) {
		if len(edit) == 0 || edit[0] != tag {
			return 0
		}
		number, size := binary.Uvarint(edit[1:])
		edit = edit[1+max(size, 0):]
		return number
	}

	nameBytes := take(tagComparer)
	edit = edit[min(nameBytes, uint64(len(edit))):]
	m.firstWAL = max(m.firstWAL, take(tagFirstWAL))
	m.nextFile = max(m.nextFile, take(tagNextFile))
}

// lacks returns the error for a missing file. Pebble deletes a file when a later part of the MANIFEST has replaced it.
func (m manifest) lacks(what string) error {
	return corruptf("%s is missing, or %s is cut short", what, m.name)
}

// brokenWAL is the error for the place from which on the write-ahead logs are lost. All before it is sound.
type brokenWAL struct {
	number    uint64
	sound     int64 // bytes
	isMissing bool
}

func (b *brokenWAL) Error() string {
	if b.isMissing {
		return fmt.Sprintf("the write-ahead log %s is missing", walName(b.number))
	}
	return fmt.Sprintf("the write-ahead log %s is damaged or cut short after byte %d", walName(b.number), b.sound)
}

func (*brokenWAL) Unwrap() error { return pebble.ErrCorruption }

func walName(number uint64) string { return fmt.Sprintf("%06d.log", number) }

// listWALs returns the numbers of the write-ahead logs from a number on, in ascending order.
func listWALs(fs vfs.FS, dir string, from uint64) (numbers []uint64, err error) {
	logs, err := wal.Scan(wal.Dir{FS: fs, Dirname: dir})
	for _, l := range logs {
		if uint64(l.Num) >= from {
			numbers = append(numbers, uint64(l.Num))
		}
	}
	return numbers, err
}

// checkWALs checks that the write-ahead logs have every commit after those in the tables. options is the number of
// the newest file of options, or 0.
func (e *engine) checkWALs(m manifest, options uint64) error {
	names, err := e.opts.FS.List(e.dir())
	if err != nil {
		return err
	}
	numbers, err := listWALs(e.opts.FS, e.dir(), m.firstWAL)
	if err != nil {
		return err
	}
	noted := newestWALNote(names)

	hasCommits, err := e.checkCommits(m, numbers, noted)
	if err != nil {
		return err
	}

	first := m.neededWAL(options, hasCommits)
	lacksFirst := first != 0 && (len(numbers) == 0 || numbers[0] > first)
	lacksNewest := noted.number != 0 && noted.number >= m.firstWAL && !slices.Contains(numbers, noted.number)
	isUnknownTable := func(name string) bool { return holdsRecords(name) && fileNumber(name) >= m.nextFile }
	switch {
	case lacksFirst && (len(numbers) > 0 || slices.ContainsFunc(names, isUnknownTable)):
		// The commits may be in tables that the MANIFEST has lost, and a repair would delete those tables.
		return m.lacks("the write-ahead log " + walName(first))
	case lacksFirst:
		return &brokenWAL{number: first, isMissing: true}
	case lacksNewest:
		return &brokenWAL{number: noted.number, isMissing: true}
	}
	return nil
}

// neededWAL returns the highest number that the first write-ahead log after the tables can have, or 0 if a crash may
// have left none.
//
// A flush sets firstWAL to an existing file. An opening sets it to an unused number, and then creates a MANIFEST, a
// write-ahead log and a file of options, in this order. Commits follow only after that.
func (m manifest) neededWAL(options uint64, hasCommits bool) uint64 {
	switch {
	case m.firstWAL < options: // set by an opening that was finished
		return options - 1
	case m.firstWAL > fileNumber(m.name): // set by a flush
		return m.firstWAL
	case options != 0 && hasCommits: // set by a flush, before a MANIFEST that had grown large was replaced
		return m.firstWAL
	}
	return 0
}

// checkCommits checks that the commits in some write-ahead logs follow each other without a gap, and that each file
// which Pebble has closed still has its end. It reports whether there are any commits.
func (e *engine) checkCommits(m manifest, numbers []uint64, noted walNote) (hasCommits bool, err error) {
	var next uint64 // the sequence number of the next commit
	for i, number := range numbers {
		f, err := readRecordFile(e.opts.FS, e.opts.FS.PathJoin(e.dir(), walName(number)), number)
		if err != nil {
			return false, err
		}
		sound, damaged := f.damage()

		for commit := range f.records(0, sound) {
			h, _ := batchrepr.ReadHeader(commit) // Pebble refuses a commit that has none
			if hasCommits && uint64(h.SeqNum) > next {
				return false, m.lacks("a write-ahead log before " + walName(number))
			}
			next, hasCommits = uint64(h.SeqNum)+uint64(h.Count), true
		}

		// Pebble closes and syncs a write-ahead log before it creates the next.
		hasSuccessor := i < len(numbers)-1 || number < noted.number
		wasClosed := hasSuccessor || noted == walNote{number: number, isClosed: true}
		if damaged || (wasClosed && !f.isClosedAt(sound)) {
			return false, &brokenWAL{number: number, sound: int64(sound)}
		}
	}
	return hasCommits, nil
}

// checkNamedFiles checks that the tables and blob files which the MANIFEST names exist. Pebble looks only for the
// tables, and only an open database can list the blob files. So this opens the database for reading, without a replay.
func (e *engine) checkNamedFiles(m manifest) error {
	db, err := e.openUnchecked(newGuardedFS(withoutWALs{e.opts.FS}, nil), true)
	if errors.Is(err, os.ErrNotExist) {
		return m.lacks(fmt.Sprintf("a table (%s)", firstLine(err)))
	}
	if err != nil {
		return err
	}
	defer db.Close()

	for file := range db.DebugCurrentVersion().BlobFiles.All() {
		name := blobName(uint64(file.Physical.FileNum))
		_, err := e.opts.FS.Stat(e.opts.FS.PathJoin(e.dir(), name))
		if errors.Is(err, os.ErrNotExist) {
			return m.lacks(name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// withoutWALs hides the write-ahead logs.
type withoutWALs struct{ vfs.FS }

func (w withoutWALs) Unwrap() vfs.FS { return w.FS }

func (w withoutWALs) List(dir string) ([]string, error) {
	names, err := w.FS.List(dir)
	return slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, ".log") }), err
}
