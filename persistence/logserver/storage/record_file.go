package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"iter"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// recordBlock is the unit of a MANIFEST or write-ahead log. A record has one chunk in each block that it touches.
const recordBlock = 32 << 10

// chunk is a part of a record, with its header: a checksum (4 bytes), the payload's length (2) and a type (1).
// In a write-ahead log, the file's number (4) and the number of bytes that were synced before (8) follow. The first
// write-ahead log of a database lacks that last field, because Pebble creates it before it raises the format.
type chunk []byte

const (
	manifestHeader = 7
	firstWALHeader = 11
	walHeader      = 19
)

// header returns the size of the chunk's header, or 0 for an unknown type.
func (c chunk) header() int {
	if c[6] < 1 || c[6] > 12 {
		return 0
	}
	return [...]int{manifestHeader, firstWALHeader, walHeader}[(c[6]-1)/4]
}

// Each header has four types: a whole record, and its first, a middle and its last part.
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

// header returns the size of the headers in the file.
func (f recordFile) header() int {
	switch {
	case f.number == 0:
		return manifestHeader
	case len(f.raw) >= firstWALHeader && chunk(f.raw).header() == firstWALHeader:
		return firstWALHeader
	}
	return walHeader
}

// claimed returns the chunk that a header at an offset describes, or nil if no header of this file is there.
func (f recordFile) claimed(at int) chunk {
	c := chunk(f.raw[at:min(len(f.raw), (at/recordBlock+1)*recordBlock)])
	if len(c) < manifestHeader {
		return nil
	}
	size := c.header() + int(binary.LittleEndian.Uint16(c[4:]))
	if size > len(c) {
		return nil
	}

	// A write-ahead log that is used again still has chunks with its former number.
	ofWAL := f.number != 0 && c.header() > manifestHeader && binary.LittleEndian.Uint32(c[7:]) == uint32(f.number)
	ofManifest := f.number == 0 && c.header() == manifestHeader
	if !ofWAL && !ofManifest {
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

// skipPadding returns the first offset from at on where a block has room for a header.
func (f recordFile) skipPadding(at int) int {
	if left := recordBlock - at%recordBlock; left < f.header() {
		return at + left
	}
	return at
}

// damage returns the size of the whole records at the start of the file, and whether damage follows them.
func (f recordFile) damage() (sound int, damaged bool) {
	for at := 0; at < len(f.raw); at = f.skipPadding(at) {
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

// isClosedAt reports whether a write-ahead log continues at an offset with the mark that Pebble writes when it closes
// the file. The mark is the header of an empty chunk of type 5, with the next file number.
func (f recordFile) isClosedAt(at int) bool {
	mark := binary.LittleEndian.AppendUint32([]byte{6: 5}, uint32(f.number)+1)
	return bytes.HasPrefix(f.raw[min(f.skipPadding(at), len(f.raw)):], mark)
}

// records yields the readable records between two offsets, and skips damage.
func (f recordFile) records(from, to int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		var record []byte // nil if the start of the record is lost
		for at := from; at < to; {
			c := f.intact(at)
			if c == nil {
				record = nil
				at++
				continue
			}
			at += len(c)

			if c.beginsRecord() {
				record = []byte{}
			}
			if record == nil {
				continue
			}
			record = append(record, c[c.header():]...)
			if c.endsRecord() {
				if !yield(record) {
					return
				}
				record = nil
			}
		}
	}
}

// syncedBeyond reports whether a chunk after an offset was written when the offset was already on the disk.
func (f recordFile) syncedBeyond(offset int) bool {
	for at := offset + 1; at < len(f.raw); {
		c := f.intact(at)
		switch {
		case c == nil && at < offset+2*recordBlock:
			at++
		case c == nil: // the rest is mostly unused room, and each used block begins with a chunk
			at += recordBlock - at%recordBlock
		case c.header() == walHeader && binary.LittleEndian.Uint64(c[11:]) > uint64(offset):
			return true
		case c.header() == manifestHeader && c.beginsRecord(): // each record of a MANIFEST is synced before the next
			return true
		default:
			at += len(c)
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
