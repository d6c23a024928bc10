package rowfile

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/gemello/gemello/persistence/history"
)

// fieldColumn reads the pages of a field or a mark.
type fieldColumn struct {
	column
	kind         history.FieldType
	optional     bool
	stats        parquet.ColumnIndex
	indexedPages int // how many of the first pages refer to the dictionary

	// The values of the current page, with an element for each row, are in floats or ints64. Texts and
	// Booleans are codes in ints32. Unless nulls is 0, levels says which rows have a value.
	nulls    int
	floats   []float64
	nullCode int32
	words    []uint64 // the dictionary of a column of numbers
}

func (c *fieldColumn) open(f *File, group parquet.RowGroup) (err error) {
	if c.stats, err = chunkOf(group, c.index).ColumnIndex(); err != nil {
		return damaged("%v", err)
	}
	c.indexedPages = 0 // the header of a page has its encoding too, but no checksum
	for _, pages := range metadataOf(f, group, c.index).EncodingStats {
		if pages.Encoding == format.RLEDictionary {
			c.indexedPages = int(pages.Count)
		}
	}
	return c.column.open(f, group)
}

// boundsOf returns the statistics of a column's current page.
func boundsOf(stats parquet.ColumnIndex, page int, kind history.FieldType) history.Bounds {
	b := history.Bounds{Type: kind, Empty: stats.NullPage(page), Full: stats.NullCount(page) == 0}
	if b.Empty {
		return b
	}
	switch low, high := stats.MinValue(page), stats.MaxValue(page); kind {
	case history.Number:
		b.MinFloat, b.MaxFloat = low.Double(), high.Double()
	case history.Integer:
		b.MinInt, b.MaxInt = low.Int64(), high.Int64()
	case history.Text:
		b.MinText, b.MaxText = low.ByteArray(), high.ByteArray()
	}
	return b
}

// load reads and decodes the current page, unless that has been done.
func (c *fieldColumn) load() (err error) {
	if c.loaded {
		return nil
	}
	if c.page < c.indexedPages && !c.hasDictionary {
		if err := c.loadDictionary(); err != nil {
			return err
		}
	}
	if c.plain, err = c.readPage(c.plain, c.pages.Offset(c.page), c.pages.CompressedPageSize(c.page)); err != nil {
		return err
	}
	c.nulls = int(c.stats.NullCount(c.page))
	if c.loaded = c.decode(int(c.end - c.first)); !c.loaded {
		return c.malformed()
	}
	return nil
}

func (c *fieldColumn) loadDictionary() (err error) {
	if c.kind == history.Text {
		return c.column.loadDictionary()
	}
	if c.dictionary, err = c.readPage(c.dictionary, c.dictionaryAt, c.pages.Offset(0)-c.dictionaryAt); err != nil {
		return err
	}
	c.words, c.hasDictionary = resized(c.words, len(c.dictionary)/8), true
	for i := range c.words {
		c.words[i] = binary.LittleEndian.Uint64(c.dictionary[8*i:])
	}
	return nil
}

// resized returns a slice of n elements with any content.
func resized[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }

// decode decodes the current page, and reports whether it has n valid rows.
func (c *fieldColumn) decode(n int) bool {
	data := c.plain
	if c.optional {
		var levels []byte
		if levels, data = cutText(data); c.nulls > 0 {
			var err error
			c.levels, err = levelEncoding.DecodeLevels(c.levels[:0], levels)
			if err != nil || len(c.levels) < n || n-c.nulls != countLevels(c.levels[:n]) {
				return false
			}
		}
	}
	var ok bool
	if c.page < c.indexedPages {
		ok = c.decodeIndexed(data, n-c.nulls)
	} else {
		ok = c.decodePlain(data, n-c.nulls)
	}
	switch {
	case !ok || c.nulls == 0:
	case c.kind == history.Number:
		c.floats = spread(c.floats, c.levels[:n], 0)
	case c.kind == history.Integer:
		c.ints64 = spread(c.ints64, c.levels[:n], 0)
	default:
		c.ints32 = spread(c.ints32, c.levels[:n], c.nullCode)
	}
	return ok
}

func countLevels(levels []byte) (n int) {
	for _, level := range levels {
		n += int(level & 1)
	}
	return n
}

// spread moves values to the places of the rows that have one, and gives the other rows the value null.
func spread[T any](values []T, levels []byte, null T) []T {
	n := len(values)
	values = slices.Grow(values, len(levels)-n)[:len(levels)]
	for i := len(levels) - 1; i >= n; i-- { // the remaining values are in their places
		if levels[i]&1 == 0 {
			values[i] = null
		} else {
			n--
			values[i] = values[n]
		}
	}
	return values
}

// decodeIndexed decodes n values that are indexes in the dictionary.
func (c *fieldColumn) decodeIndexed(data []byte, n int) bool {
	codes, err := parquet.RLEDictionary.DecodeInt32(c.ints32[:0], data)
	if err != nil || len(codes) < n {
		return false
	}
	codes, words := codes[:n], c.words
	switch c.ints32 = codes; c.kind {
	case history.Number:
		floats := resized(c.floats, n)
		for i, code := range codes {
			if uint(code) >= uint(len(words)) {
				return false
			}
			floats[i] = math.Float64frombits(words[code])
		}
		c.floats = floats
	case history.Integer:
		ints := resized(c.ints64, n)
		for i, code := range codes {
			if uint(code) >= uint(len(words)) {
				return false
			}
			ints[i] = int64(words[code])
		}
		c.ints64 = ints
	default:
		c.nullCode = int32(len(c.texts))
		return allBelow(codes, len(c.texts))
	}
	return true
}

// allBelow reports whether all codes are indexes in a dictionary of a size.
func allBelow(codes []int32, size int) bool {
	for ; len(codes) >= 4; codes = codes[4:] {
		if max(uint32(codes[0]), uint32(codes[1]), uint32(codes[2]), uint32(codes[3])) >= uint32(size) {
			return false
		}
	}
	for _, code := range codes {
		if uint(code) >= uint(size) {
			return false
		}
	}
	return true
}

// decodePlain decodes n values of a column without a dictionary.
func (c *fieldColumn) decodePlain(data []byte, n int) bool {
	switch c.kind {
	case history.Number:
		if len(data) < 8*n {
			return false
		}
		c.floats = resized(c.floats, n)
		for i := range c.floats {
			c.floats[i] = math.Float64frombits(binary.LittleEndian.Uint64(data[8*i:]))
		}
	case history.Integer:
		var err error
		c.ints64, err = parquet.DeltaBinaryPacked.DecodeInt64(c.ints64[:0], data)
		return err == nil && len(c.ints64) == n
	case history.Boolean:
		if 8*len(data) < n {
			return false
		}
		c.ints32, c.nullCode = resized(c.ints32, n), 2
		for i := range c.ints32 {
			c.ints32[i] = int32(data[i/8] >> (i % 8) & 1)
		}
	default:
		c.ints32, c.texts, c.nullCode = resized(c.ints32, n), resized(c.texts, n), int32(n)
		for i := range c.texts {
			if c.texts[i], data = cutText(data); c.texts[i] == nil {
				return false
			}
			c.ints32[i] = int32(i)
		}
	}
	return true
}

// show sets a vector to n rows of the current page, from a row of the row group on.
func (c *fieldColumn) show(v *history.Vector, from int64, n int) {
	start := int(from - c.first)
	*v = history.Vector{Type: c.kind}
	switch c.kind {
	case history.Number:
		v.Floats = c.floats[start:][:n]
	case history.Integer:
		v.Ints = c.ints64[start:][:n]
	default:
		v.Codes, v.NullCode, v.Texts = c.ints32[start:][:n], c.nullCode, c.texts
	}
	if c.nulls == 0 {
		v.Present = history.FirstRows(n)
		return
	}
	for i, level := range c.levels[start:][:n] {
		v.Present[i>>6] |= uint64(level&1) << (i & 63)
	}
}
