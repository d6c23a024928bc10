package rowfile

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/rle"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// levelEncoding decodes the bits that say which values of an optional column are present.
var levelEncoding = &rle.Encoding{BitWidth: 1}

// column reads the pages of one column of a row group, in ascending order.
//
// It finds the pages through the page index and decodes them with the library's codecs, instead of
// using the library's page reader. That reader does not verify the dictionary's checksum after a seek,
// trusts the unprotected numbers in a page's header, and copies each body once more.
type column struct {
	index     int // keyColumn, moduleColumn, …
	name      string
	r         io.ReaderAt
	readAhead int64
	pages     parquet.OffsetIndex
	rows      int64 // of the row group
	// dictionaryAt is the offset of the row group's dictionary, or 0. It is read with the first page.
	dictionaryAt  int64
	hasDictionary bool

	page        int   // the current page
	first, end  int64 // the rows of the current page
	loaded      bool  // the current page is decoded
	window      []byte
	windowStart int64 // the offset of window in the file

	// The values of the current page. A key is an index in ints32 that selects one of texts.
	plain, levels []byte
	texts         [][]byte
	ints64        []int64
	ints32        []int32
	dictionary    []byte
}

// open prepares the column for a row group.
func (c *column) open(f *File, group parquet.RowGroup) (err error) {
	c.pages, err = chunkOf(group, c.index).OffsetIndex()
	if err != nil {
		return damaged("%v", err)
	}
	c.r, c.rows = f.r, group.NumRows()
	c.page, c.first, c.end, c.loaded, c.window = -1, 0, 0, false, c.window[:0]
	c.dictionaryAt, c.hasDictionary = metadataOf(f, group, c.index).DictionaryPageOffset, false
	return nil
}

func metadataOf(f *File, group parquet.RowGroup, column int) *format.ColumnMetaData {
	return &parsedOf(f).Metadata().RowGroups[slices.Index(parsedOf(f).RowGroups(), group)].Columns[column].MetaData
}

// loadDictionary reads a dictionary of texts, unless that has been done.
func (c *column) loadDictionary() (err error) {
	if c.hasDictionary {
		return nil
	}
	if c.dictionary, err = c.readPage(c.dictionary, c.dictionaryAt, c.pages.Offset(0)-c.dictionaryAt); err != nil {
		return err
	}
	c.texts = slices.Grow(c.texts[:0], countTexts(c.dictionary))
	for rest := c.dictionary; len(rest) > 0; {
		var key []byte
		if key, rest = cutText(rest); key == nil {
			return c.malformed()
		}
		c.texts = append(c.texts, key)
	}
	c.hasDictionary = true
	return nil
}

// seek makes the page that holds a row the current page, without reading it.
func (c *column) seek(row int64) {
	for row >= c.end {
		c.page++
		c.first, c.end, c.loaded = c.end, c.rows, false
		if c.page+1 < c.pages.NumPages() {
			c.end = c.pages.FirstRowIndex(c.page + 1)
		}
	}
}

// load reads and decodes the current page, unless that has been done.
func (c *column) load() (err error) {
	if c.loaded {
		return nil
	}
	if c.index == keyColumn {
		if err := c.loadDictionary(); err != nil {
			return err
		}
	}
	if c.plain, err = c.readPage(c.plain, c.pages.Offset(c.page), c.pages.CompressedPageSize(c.page)); err != nil {
		return err
	}
	if c.loaded = c.decode(int(c.end - c.first)); !c.loaded {
		return c.malformed()
	}
	return nil
}

// decode decodes the current page, and reports whether it has n valid values.
func (c *column) decode(n int) bool {
	var err error
	switch c.index {
	case keyColumn:
		c.ints32, err = parquet.RLEDictionary.DecodeInt32(c.ints32[:0], c.plain)
		return err == nil && len(c.ints32) >= n && allBelow(c.ints32[:n], len(c.texts))
	case partitionColumn:
		c.ints32, err = parquet.DeltaBinaryPacked.DecodeInt32(c.ints32[:0], c.plain)
		return err == nil && len(c.ints32) == n
	case timeColumn, offsetColumn:
		c.ints64, err = parquet.DeltaBinaryPacked.DecodeInt64(c.ints64[:0], c.plain)
		return err == nil && len(c.ints64) == n
	}
	rest := c.plain
	c.texts = slices.Grow(c.texts[:0], n)[:n]
	optional := c.index != bodyColumn
	if optional {
		var levels []byte
		levels, rest = cutText(rest)
		if c.levels, err = levelEncoding.DecodeLevels(c.levels[:0], levels); err != nil || len(c.levels) < n {
			return false
		}
	}
	for i := range c.texts {
		if optional && c.levels[i] == 0 {
			c.texts[i] = nil
		} else if c.texts[i], rest = cutText(rest); c.texts[i] == nil {
			return false
		}
	}
	return true
}

// cutText splits off a value that begins with its length in four bytes. The value is nil if data
// is too short.
func cutText(data []byte) (text, rest []byte) {
	if len(data) < 4 {
		return nil, nil
	}
	end := 4 + int64(binary.LittleEndian.Uint32(data))
	if end > int64(len(data)) {
		return nil, nil
	}
	return data[4:end:end], data[end:]
}

// countTexts returns how many values cutText finds in data.
func countTexts(data []byte) (n int) {
	for ; len(data) > 0; n++ {
		_, data = cutText(data)
	}
	return n
}

// readPage verifies the page at an offset, and decompresses it into dst.
func (c *column) readPage(dst []byte, offset, size int64) ([]byte, error) {
	raw, err := c.read(offset, size)
	if err != nil {
		return dst, err
	}
	var protocol thrift.CompactProtocol
	header, r := new(format.PageHeader), protocol.NewReaderFromBytes(raw)
	if err := thrift.NewDecoder(r).Decode(header); err != nil {
		return dst, c.malformed()
	}
	compressed := raw[r.BytesRead():]
	if crc32.ChecksumIEEE(compressed) != uint32(header.CRC) {
		return dst, damaged("the page at byte %d has the wrong checksum", offset)
	}
	if dst, err = fastCodec.Decode(dst, compressed); err != nil {
		return dst, c.malformed()
	}
	return dst, nil
}

// read returns bytes of the column. It reads ahead, because each read from a bucket is a request.
func (c *column) read(offset, size int64) ([]byte, error) {
	if offset < c.windowStart || offset+size > c.windowStart+int64(len(c.window)) {
		last := c.pages.NumPages() - 1
		end := c.pages.Offset(last) + c.pages.CompressedPageSize(last)
		n := max(size, min(c.readAhead, end-offset))
		c.window, c.windowStart = slices.Grow(c.window[:0], int(n))[:n], offset
		if err := readFull(c.r, c.window, offset); err != nil {
			c.window = c.window[:0]
			return nil, err
		}
	}
	return c.window[offset-c.windowStart:][:size], nil
}

func (c *column) malformed() error {
	return damaged("a page of the column %s is malformed", c.name)
}
