package historyapi

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/disk"
)

// spoolMemory is how much of a result stays in memory. Such results need no disk space.
const spoolMemory = 1 << 20

// spool keeps the rows of a result, first in memory and then in a temporary file.
type spool struct {
	dir   string
	limit int64 // of the file
	disk  destination.Disk

	rows    int64
	buffer  []byte   // the newest rows, each after its length as a varint
	file    *os.File // the older rows; nil until there are any
	written int64
}

func (s *spool) add(row []byte) error {
	s.rows++
	s.buffer = append(binary.AppendUvarint(s.buffer, uint64(len(row))), row...)
	if len(s.buffer) < spoolMemory {
		return nil
	}
	if s.written+int64(len(s.buffer)) > s.limit {
		return fmt.Errorf("the result is larger than the %s that the node has room for; select fewer rows, free some disk space, or use gemello sql --format jsonl, which has no such limit%.0w",
			disk.Size(s.limit+spoolMemory), rest.ErrQueryLimit)
	}
	if s.file == nil {
		var err error
		if s.file, err = destination.CreateTemp(s.dir); err != nil {
			return fmt.Errorf("cannot create a temporary file for the result: %w", err)
		}
	}
	n, err := s.disk.Writer(s.dir, s.file).Write(s.buffer)
	s.written, s.buffer = s.written+int64(n), s.buffer[:0]
	if err != nil {
		return fmt.Errorf("cannot write the result to a temporary file: %w", err)
	}
	return nil
}

// Write adds the bytes of a file, in pieces that each count as a row.
func (s *spool) Write(p []byte) (n int, err error) {
	for piece := range slices.Chunk(p, sendChunk) {
		if err := s.add(piece); err != nil {
			return n, err
		}
		n += len(piece)
	}
	return n, nil
}

// each visits the rows in the order in which they were added. A row is valid only during the call.
func (s *spool) each(visit func(row []byte) error) error {
	var all io.Reader = bytes.NewReader(s.buffer)
	if s.file != nil {
		all = io.MultiReader(io.NewSectionReader(s.file, 0, s.written), all)
	}
	in := bufio.NewReaderSize(all, sendChunk)
	var row []byte
	for range s.rows {
		length, err := binary.ReadUvarint(in)
		if err == nil {
			row = slices.Grow(row[:0], int(length))[:length]
			_, err = io.ReadFull(in, row)
		}
		if err != nil {
			return fmt.Errorf("cannot read the result from its temporary file: %w", err)
		}
		if err := visit(row); err != nil {
			return err
		}
	}
	return nil
}

// close deletes the file. If that fails, the node deletes it at its next start.
func (s *spool) close() {
	if s.file != nil {
		_ = s.file.Close()
		_ = os.Remove(s.file.Name())
	}
}
