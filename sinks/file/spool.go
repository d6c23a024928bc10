package file

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"slices"

	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/sinks/rows"
)

// spool keeps the rows of an open file on the local disk, because the file's columns are known
// only after its last row. The rows are stored already split into members, so that their JSON is
// parsed once. A spool never outlives its process, so its layout has no version:
//
//	block:  length (4) · CRC-32 (4) · rows
//	row:    number of members · members
//	member: kind (1) · length · name · length · JSON · [length · text, if the kind has flagText]
type spool struct {
	o    *Options
	path string // "" before the first block
	size int64
}

const (
	blockHeader = 8
	// flagText marks a string whose text is not just its JSON without the quotes.
	flagText = 0x80
)

// appendRow adds a row to a block, and begins the block if it is empty.
func appendRow(block []byte, row []rows.Member) []byte {
	if len(block) == 0 {
		block = append(block, make([]byte, blockHeader)...)
	}
	block = binary.AppendUvarint(block, uint64(len(row)))
	for i := range row {
		m := &row[i]
		if m.Kind != rows.String || string(m.Text) == string(m.JSON[1:len(m.JSON)-1]) {
			block = appendBytes(appendBytes(append(block, byte(m.Kind)), m.Name), m.JSON)
		} else {
			block = appendBytes(appendBytes(appendBytes(append(block, byte(m.Kind)|flagText), m.Name), m.JSON), m.Text)
		}
	}
	return block
}

func appendBytes(block, b []byte) []byte {
	return append(binary.AppendUvarint(block, uint64(len(b))), b...)
}

func cutBytes(block []byte) (b, rest []byte) {
	length, n := binary.Uvarint(block)
	return block[n : n+int(length)], block[n+int(length):]
}

// cutRow appends the members of a block's first row to row, and returns the rest of the block.
func cutRow(row []rows.Member, block []byte) ([]rows.Member, []byte) {
	count, n := binary.Uvarint(block)
	row, block = slices.Grow(row, int(count))[:count], block[n:]
	for i := range row {
		m, kind := &row[i], block[0]
		m.Kind = rows.Kind(kind &^ flagText)
		m.Name, block = cutBytes(block[1:])
		m.JSON, block = cutBytes(block)
		switch {
		case kind&flagText != 0:
			m.Text, block = cutBytes(block)
		case m.Kind == rows.String:
			m.Text = m.JSON[1 : len(m.JSON)-1]
		default:
			m.Text = m.JSON
		}
	}
	return row, block
}

// add writes a block of appendRow. The file is closed after each block, so that a sink with
// thousands of partitions does not use up the file descriptors.
func (s *spool) add(block []byte) error {
	if len(block) == 0 {
		return nil
	}
	binary.BigEndian.PutUint32(block, uint32(len(block)-blockHeader))
	binary.BigEndian.PutUint32(block[4:], crc32.ChecksumIEEE(block[blockHeader:]))
	var f *os.File
	var err error
	if s.path == "" {
		f, err = destination.CreateTemp(s.o.SpoolDir)
	} else {
		f, err = os.OpenFile(s.path, os.O_WRONLY|os.O_APPEND, 0)
	}
	if err == nil {
		s.path = f.Name()
		_, err = s.o.disk().Writer(s.o.SpoolDir, f).Write(block)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return fmt.Errorf("cannot buffer the rows for the sink's next output file: %w", err)
	}
	s.size += int64(len(block))
	return nil
}

// each calls visit for all rows in their order.
func (s *spool) each(ctx context.Context, visit func([]rows.Member) error) error {
	f, err := os.Open(s.path)
	if err != nil {
		return err
	}
	defer f.Close()
	r := bufio.NewReaderSize(f, 64<<10)
	var header [blockHeader]byte
	var block []byte
	var row []rows.Member
	for left := s.size; left > 0 && ctx.Err() == nil; left -= int64(blockHeader + len(block)) {
		if _, err = io.ReadFull(r, header[:]); err == nil {
			length := int(min(int64(binary.BigEndian.Uint32(header[:])), left))
			block = slices.Grow(block[:0], length)[:length]
			_, err = io.ReadFull(r, block)
		}
		if err == nil && crc32.ChecksumIEEE(block) != binary.BigEndian.Uint32(header[4:]) {
			err = errors.New("wrong checksum")
		}
		if err != nil {
			return fmt.Errorf("cannot read the temporary file %s: %w", s.path, err)
		}
		for rest := block; len(rest) > 0; {
			row, rest = cutRow(row[:0], rest)
			if err := visit(row); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

func (s *spool) remove() {
	if s.path != "" {
		os.Remove(s.path)
	}
}
