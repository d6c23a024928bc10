package rowfile

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// columnWriter encodes one column of a row group, and keeps the compressed pages until the row group ends.
//
// It uses the library's codecs, but not the library's writer. That writer takes each value as a struct of
// its own, which costs as much as parsing the JSON, and it cannot give up the dictionary of a single column.
type columnWriter struct {
	path     []string
	physical format.Type
	optional bool
	// indexedBytes is how much of a text the page index holds. With 0, the column has no statistics.
	indexedBytes int
	dictionary   *dictionary // nil if the column never has one

	// The current page. Its values are in words, or as Parquet's plain encoding in text. A word has the bits of
	// a float, an integer, or 0 or 1.
	rows   int
	levels []byte
	words  []int64
	text   []byte

	// The earlier pages of the row group.
	pages        [][]byte
	indexedPages int // how many of the first pages refer to the dictionary
	limits       limits
	meta         format.ColumnMetaData
	stats        format.ColumnIndex
	places       format.OffsetIndex // endGroup sets the offsets
}

func (c *columnWriter) addNull() { c.rows, c.levels = c.rows+1, append(c.levels, 0) }

func (c *columnWriter) addValue() {
	if c.rows++; c.optional {
		c.levels = append(c.levels, 1)
	}
}

func (c *columnWriter) addWord(w int64) {
	c.addValue()
	c.words = append(c.words, w)
}

func (c *columnWriter) addBit(bit bool) {
	if bit {
		c.addWord(1)
	} else {
		c.addWord(0)
	}
}

func addText[T string | []byte](c *columnWriter, text T) {
	c.addValue()
	c.text = append(binary.LittleEndian.AppendUint32(c.text, uint32(len(text))), text...)
}

// pageEncoder has the buffers that the columns of a file share.
type pageEncoder struct {
	codec                             compress.Codec
	plain, levels, values, compressed []byte
	codes                             []int32
}

// seal returns a page with its header, and adds the page's sizes to a column's metadata.
func (e *pageEncoder) seal(header *format.PageHeader, plain []byte, meta *format.ColumnMetaData) (page []byte, err error) {
	if e.compressed, err = e.codec.Encode(e.compressed, plain); err != nil {
		return nil, err
	}
	header.UncompressedPageSize, header.CompressedPageSize, header.CRC = int32(len(plain)), int32(len(e.compressed)), int32(crc32.ChecksumIEEE(e.compressed))
	head, err := thrift.Marshal(new(thrift.CompactProtocol), header)
	meta.TotalUncompressedSize += int64(len(head) + len(plain))
	meta.TotalCompressedSize += int64(len(head) + len(e.compressed))
	return slices.Concat(head, e.compressed), err
}

// endPage encodes the current page, if it has rows. last says that the row group ends too.
func (c *columnWriter) endPage(e *pageEncoder, last bool) error {
	if c.rows == 0 {
		return nil
	}
	nulls := int64(bytes.Count(c.levels, []byte{0}))
	c.notePage(nulls)
	plain, encoding, err := c.encodeValues(e, last)
	if err == nil && c.optional {
		e.levels, err = levelEncoding.EncodeLevels(e.levels, c.levels)
		e.plain = append(append(binary.LittleEndian.AppendUint32(e.plain[:0], uint32(len(e.levels))), e.levels...), plain...)
		plain = e.plain
	}
	if err != nil {
		return err
	}
	page, err := e.seal(&format.PageHeader{Type: format.DataPage, DataPageHeader: thrift.New(format.DataPageHeader{
		NumValues: int32(c.rows), Encoding: encoding, DefinitionLevelEncoding: format.RLE, RepetitionLevelEncoding: format.RLE,
		Statistics: format.Statistics{NullCount: nulls},
	})}, plain, &c.meta)
	c.pages = append(c.pages, page)
	c.places.PageLocations = append(c.places.PageLocations, format.PageLocation{CompressedPageSize: int32(len(page)), FirstRowIndex: c.meta.NumValues})
	c.meta.NumValues, c.meta.Statistics.NullCount = c.meta.NumValues+int64(c.rows), c.meta.Statistics.NullCount+nulls
	c.rows, c.levels, c.words, c.text = 0, c.levels[:0], c.words[:0], c.text[:0]
	return err
}

// plainEncoding returns the encoding of the pages that do not refer to the dictionary.
func (c *columnWriter) plainEncoding() format.Encoding {
	if c.physical == format.Int32 || c.physical == format.Int64 {
		return format.DeltaBinaryPacked
	}
	return format.Plain
}

func (c *columnWriter) encodeValues(e *pageEncoder, last bool) (values []byte, encoding format.Encoding, err error) {
	if d := c.dictionary; d != nil && c.indexedPages == len(c.pages) {
		var kept bool
		if e.codes, kept = d.add(e.codes[:0], c.words, c.text, last); kept {
			c.indexedPages++
			e.values, err = parquet.RLEDictionary.EncodeInt32(e.values, e.codes)
			return e.values, format.RLEDictionary, err
		}
	}
	switch e.values = e.values[:0]; c.physical {
	case format.ByteArray:
		return c.text, format.Plain, nil
	case format.Int64:
		e.values, err = parquet.DeltaBinaryPacked.EncodeInt64(e.values, c.words)
	case format.Int32:
		e.codes = e.codes[:0]
		for _, w := range c.words {
			e.codes = append(e.codes, int32(w))
		}
		e.values, err = parquet.DeltaBinaryPacked.EncodeInt32(e.values, e.codes)
	case format.Boolean:
		e.values = append(e.values, make([]byte, (len(c.words)+7)/8)...)
		for i, w := range c.words {
			e.values[i/8] |= byte(w) << (i % 8)
		}
	default:
		for _, w := range c.words {
			e.values = binary.LittleEndian.AppendUint64(e.values, uint64(w))
		}
	}
	return e.values, c.plainEncoding(), err
}

// writtenChunk describes a column of a row group that has been written.
type writtenChunk struct {
	meta   format.ColumnMetaData
	stats  format.ColumnIndex // without pages if the column has no statistics
	places format.OffsetIndex
}

// endGroup writes the column's pages, and prepares the column for the next row group.
func (c *columnWriter) endGroup(e *pageEncoder, out *output) (writtenChunk, error) {
	if err := c.endPage(e, true); err != nil {
		return writtenChunk{}, err
	}
	m := &c.meta
	m.Type, m.PathInSchema, m.Codec, m.Encoding = c.physical, c.path, e.codec.CompressionCodec(), []format.Encoding{format.RLE}
	count := func(t format.PageType, encoding format.Encoding, pages int) {
		if pages > 0 {
			m.EncodingStats = append(m.EncodingStats, format.PageEncodingStats{PageType: t, Encoding: encoding, Count: int32(pages)})
			m.Encoding = append(m.Encoding, encoding)
		}
	}
	count(format.DictionaryPage, format.Plain, min(c.indexedPages, 1))
	count(format.DataPage, format.RLEDictionary, c.indexedPages)
	count(format.DataPage, c.plainEncoding(), len(c.pages)-c.indexedPages)
	slices.Sort(m.Encoding)
	m.Encoding = slices.Compact(m.Encoding)
	m.Statistics.MinValue, m.Statistics.MaxValue = c.limits.encode(c.physical)
	if d := c.dictionary; c.indexedPages > 0 {
		header := format.DictionaryPageHeader{NumValues: int32(d.size), Encoding: format.Plain}
		page, err := e.seal(&format.PageHeader{Type: format.DictionaryPage, DictionaryPageHeader: thrift.New(header)}, d.plain, m)
		if err != nil {
			return writtenChunk{}, err
		}
		m.DictionaryPageOffset = out.size
		out.write(page)
	}
	m.DataPageOffset = out.size
	for i, page := range c.pages {
		c.places.PageLocations[i].Offset = out.size
		out.write(page)
	}
	written := writtenChunk{c.meta, c.stats, c.places}
	c.pages, c.indexedPages, c.limits, c.meta, c.stats, c.places = nil, 0, limits{}, format.ColumnMetaData{}, format.ColumnIndex{}, format.OffsetIndex{}
	if c.dictionary != nil {
		*c.dictionary = dictionary{limit: c.dictionary.limit, sorted: c.dictionary.sorted, plain: c.dictionary.plain[:0]}
	}
	return written, nil
}
