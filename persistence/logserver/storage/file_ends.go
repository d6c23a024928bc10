package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/wal"
)

// A crash can tear the last write to the MANIFEST or to the newest write-ahead log, so Pebble stops without an
// error where one of these files becomes unreadable. If the cause is damage, Pebble opens an earlier state of the
// log, and deletes the tables that this state does not name. The code below runs first. It refuses a file only
// with proof that the unreadable part was once whole, because a log must always open after a crash.

// recordBlock is the unit of a MANIFEST or write-ahead log. A record has one chunk in each block that it touches.
const recordBlock = 32 << 10

// chunk is a part of a record, with its header: a checksum (4 bytes), the payload's length (2) and a type (1).
// In a write-ahead log, the file's number (4) and the number of bytes that were synced before (8) follow.
type chunk []byte

const (
	manifestHeader = 7
	walHeader      = 19
)

// The types of chunks come in groups of four: a whole record, and its first, a middle and its last part.
func (c chunk) isWAL() bool        { return c[6] >= 9 && c[6] <= 12 }
func (c chunk) beginsRecord() bool { return c[6]%4 == 1 || c[6]%4 == 2 }
func (c chunk) endsRecord() bool   { return c[6]%4 == 1 || c[6]%4 == 0 }

// recordFile is the contents of a MANIFEST or of a write-ahead log.
type recordFile struct {
	raw    []byte
	number uint64 // of a write-ahead log; 0 for a MANIFEST
}

func readRecordFile(fs vfs.FS, path string, number uint64) (recordFile, error) {
	f, err := fs.Open(path)
	if err != nil {
		return recordFile{}, err
	}
	raw, err := io.ReadAll(f)
	return recordFile{raw: raw, number: number}, errors.Join(err, f.Close())
}

func (f recordFile) header() int {
	if f.number == 0 {
		return manifestHeader
	}
	return walHeader
}

// claimed returns the chunk that a header at an offset describes, or nil if no header of this file is there.
func (f recordFile) claimed(at int) chunk {
	c := chunk(f.raw[at:min(len(f.raw), (at/recordBlock+1)*recordBlock)])
	if len(c) < f.header() {
		return nil
	}

	// A write-ahead log that is used again still has chunks with its former number.
	ofWAL := f.number != 0 && c.isWAL() && binary.LittleEndian.Uint32(c[7:]) == uint32(f.number)
	ofManifest := f.number == 0 && c[6] >= 1 && c[6] <= 4
	size := f.header() + int(binary.LittleEndian.Uint16(c[4:]))
	if (!ofWAL && !ofManifest) || size > len(c) {
		return nil
	}
	return c[:size]
}

// intact returns the chunk at an offset, or nil if there is none with the right checksum.
func (f recordFile) intact(at int) chunk {
	c := f.claimed(at)
	if c == nil {
		return nil
	}
	sum := crc32.Checksum(c[6:], crc32.MakeTable(crc32.Castagnoli))
	if (sum>>15|sum<<17)+0xa282ead8 != binary.LittleEndian.Uint32(c) { // Pebble masks its checksums
		return nil
	}
	return c
}

// damage returns the size of the whole records at the start of the file, and whether damage follows them.
func (f recordFile) damage() (sound int, damaged bool) {
	at := 0
	for at < len(f.raw) {
		if left := recordBlock - at%recordBlock; left < f.header() { // padding
			at += left
			continue
		}
		c := f.intact(at)
		if c == nil {
			return sound, f.syncedBeyond(at) || f.lacksOneBit(at)
		}
		at += len(c)
		if c.endsRecord() {
			sound = at
		}
	}
	return sound, false
}

// syncedBeyond reports whether a chunk soon after an offset was written when the offset was already on the disk.
func (f recordFile) syncedBeyond(offset int) bool {
	for at := offset + 1; at < min(len(f.raw), offset+2*recordBlock); at++ {
		c := f.intact(at)
		switch {
		case c == nil:
		case c.isWAL() && binary.LittleEndian.Uint64(c[11:]) > uint64(offset):
			return true
		case !c.isWAL() && c.beginsRecord(): // each record of a MANIFEST is synced before the next
			return true
		}
	}
	return false
}

// lacksOneBit reports whether changing one bit makes the chunk at an offset intact.
func (f recordFile) lacksOneBit(at int) bool {
	// Zeros at the end can be a sector that was never written.
	size := max(f.header(), len(bytes.TrimRight(f.claimed(at), "\x00")))
	for i := at; i < min(at+size, len(f.raw)); i++ {
		for bit := range 8 {
			f.raw[i] ^= 1 << bit
			mended := f.intact(at) != nil
			f.raw[i] ^= 1 << bit
			if mended {
				return true
			}
		}
	}
	return false
}

// unreadableEnd is the error for a file that is damaged after its first bytes.
type unreadableEnd struct {
	file   string
	number uint64 // as in recordFile
	sound  int64
}

func (e *unreadableEnd) Error() string {
	return fmt.Sprintf("%s is damaged after byte %d: wrong checksum", e.file, e.sound)
}

func (*unreadableEnd) Unwrap() error { return pebble.ErrCorruption }

// checkEnds returns an error for damage that Pebble would take for the trace of a crash, or for a new log.
func (e *engine) checkEnds() error {
	fs := e.opts.FS
	found, err := pebble.Peek(e.dir(), fs)
	switch {
	case err != nil:
		return err
	case e.isUnborn():
		return nil
	case !found.Exists:
		return fmt.Errorf("the file marker.manifest.*, which names the log's MANIFEST, is missing%.0w", pebble.ErrCorruption)
	}
	if err := checkEnd(fs, found.ManifestFilename, 0); err != nil {
		return err
	}

	logs, err := wal.Scan(wal.Dir{FS: fs, Dirname: e.dir()})
	if err != nil || len(logs) == 0 {
		return err
	}
	newest := logs[len(logs)-1]
	_, path := newest.SegmentLocation(0)
	return checkEnd(fs, path, uint64(newest.Num))
}

func checkEnd(fs vfs.FS, path string, number uint64) error {
	f, err := readRecordFile(fs, path, number)
	if err != nil {
		return err
	}
	if sound, damaged := f.damage(); damaged {
		return &unreadableEnd{file: fs.PathBase(path), number: number, sound: int64(sound)}
	}
	return nil
}
