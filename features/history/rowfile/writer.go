package rowfile

import (
	"bufio"
	"bytes"
	"errors"
	"hash/crc32"
	"io"
	"math"
	"runtime"
	"slices"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go/format"

	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

const (
	// A page is the unit that a read of one device must decompress. Larger pages would compress only
	// a little better.
	pageRows  = history.MaxPageRows
	pageBytes = 128 << 10
	// The pages of the key, the time, the fields and the marks end together, so that a query can loop over
	// them side by side. alignedBytes limits the keys and texts in those pages together.
	alignedBytes = 1 << 20
	// A row group is in memory until it is complete, and is the unit of a parallel scan. Its size does not
	// include the fields. The parts of a file, and so the order in which a query adds floats, thus do not
	// depend on the file's columns.
	groupRows  = 32 * pageRows
	groupBytes = 32 << 20
	// How much of a text the page index holds. A device ID has at most 128 bytes.
	indexedKeyBytes, indexedFieldBytes = 128, 40
)

// YieldRows is after how many rows background work gives way to other goroutines. Go would let it keep
// a processor for 10 ms, and a device's request would wait that long at each of its ten steps.
const YieldRows = 128

var (
	errOrder     = errors.New("cannot write the history file, because its rows are not sorted")
	errBinaryKey = errors.New("cannot write a key that is not UTF-8 to a text column of a history file")
	errReadings  = errors.New("cannot write readings to a history file that has no column for them")
)

// WriterOptions configure a [Writer]. The zero value is for a file with text keys that is kept for long.
type WriterOptions struct {
	BinaryKeys bool // see [Summary]
	Readings   bool // rows may have readings
	Fast       bool // compress faster and less
	Fields     shred.Plan
}

// Writer writes a file from rows that are already in the file's order.
type Writer struct {
	out      output
	summary  Summary
	typed    bool            // the file has the column of readings
	topic    *topicWriter    // nil unless the file is of a topic
	last     history.Row     // only the columns that decide the order
	splitter *shred.Splitter // nil if the file has no columns for fields

	columns []columnWriter
	derived int // the index of the column with the time of measurement
	encoder pageEncoder
	meta    format.FileMetaData
	chunks  []writtenChunk // of all row groups

	pageSize, groupRows, groupSize int
}

// NewWriter returns a writer that writes a file to w.
func NewWriter(w io.Writer, o WriterOptions) *Writer {
	file := &Writer{
		out: output{w: bufio.NewWriterSize(w, 64<<10)}, typed: o.Readings, encoder: pageEncoder{codec: compactCodec},
		summary: Summary{
			MinTime: math.MaxInt64, MaxTime: math.MinInt64, Measured: history.Period{From: math.MaxInt64, To: math.MinInt64}, BinaryKeys: o.BinaryKeys,
		},
		meta: format.FileMetaData{Version: 2, CreatedBy: createdBy, KeyValueMetadata: []format.KeyValue{{Key: formatKey, Value: plainVersion}}},
	}
	if o.Fields.Topic {
		file.topic = newTopicWriter(o.Fields.Columns)
	}
	if o.Fast {
		file.encoder.codec = fastCodec
	}
	if o.Readings {
		file.meta.KeyValueMetadata[0].Value = readingsVersion
	}
	if len(o.Fields.Columns) > 0 {
		file.splitter = shred.NewSplitter(o.Fields)
		file.meta.KeyValueMetadata = append(file.meta.KeyValueMetadata, format.KeyValue{Key: fieldsKey, Value: fieldsVersion})
	}
	file.addNode("row", schema(o), nil)
	file.derived = slices.IndexFunc(file.columns, func(c columnWriter) bool { return c.path[0] == measuredName })
	file.columns[keyColumn].dictionary.sorted = true
	for _, c := range file.columns[keyColumn+1:] { // readers of every release need the dictionary of the keys
		if c.dictionary != nil {
			c.dictionary.limit = min(maxDictionaryValues, maxFileValues/len(o.Fields.Columns))
		}
	}
	file.out.write([]byte(magic))
	return file
}

// Write adds a row. It does not keep the row's bytes.
func (w *Writer) Write(r *history.Row) error { return w.write(r, true) }

// write adds a row. current says that the row is neither replaced nor withdrawn.
func (w *Writer) write(r *history.Row, current bool) error {
	s := &w.summary
	if s.Rows > 0 && compareRows(&w.last, r) > 0 {
		return errOrder
	}
	if len(r.Readings) > 0 && !w.typed {
		return errReadings
	}
	if string(r.Key) != string(w.last.Key) {
		if !s.BinaryKeys && !utf8.Valid(r.Key) {
			return errBinaryKey
		}
		w.last.Key = append(w.last.Key[:0], r.Key...)
	}
	w.last.Time, w.last.Partition, w.last.Offset = r.Time, r.Partition, r.Offset
	s.Rows, s.MinTime, s.MaxTime = s.Rows+1, min(s.MinTime, r.Time), max(s.MaxTime, r.Time)
	least, greatest := measured.Bounds(r)
	s.Measured = history.Period{From: min(s.Measured.From, least), To: max(s.Measured.To, min(greatest, math.MaxInt64-1)+1)}
	w.addDerived(r, least, greatest, current)

	c := w.columns
	addText(&c[keyColumn], r.Key)
	c[timeColumn].addWord(r.Time)
	c[partitionColumn].addWord(int64(r.Partition))
	c[offsetColumn].addWord(r.Offset)
	w.addBytes(moduleColumn, r.Module)
	w.addBytes(propertiesColumn, r.Properties)
	w.addBytes(bodyColumn, r.Body)
	if w.typed {
		if !utf8.Valid(r.Readings) { // other programs refuse such bytes in a text column
			valid := *r
			valid.Readings, r = bytes.ToValidUTF8(r.Readings, []byte("\uFFFD")), &valid
		}
		w.addBytes(readingsColumn, r.Readings)
	}
	if w.splitter != nil {
		w.addFields(r)
	}
	w.groupRows, w.groupSize, w.pageSize = w.groupRows+1, w.groupSize+len(r.Key), w.pageSize+len(r.Key)
	if w.groupRows == groupRows || w.groupSize >= groupBytes {
		w.endGroup()
	} else if c[keyColumn].rows == pageRows || w.pageSize >= alignedBytes {
		w.endPages()
	}
	if s.Rows%YieldRows == 0 {
		runtime.Gosched()
	}
	return w.out.err
}

// addDerived fills the columns for other programs. least and greatest are the row's [measured.Bounds].
func (w *Writer) addDerived(r *history.Row, least, greatest int64, current bool) {
	c := w.columns[w.derived:]
	switch {
	case w.topic != nil:
		c[0].addWord(w.topic.enter(r, &w.summary))
		w.topic.addPeriod(&c[1], &c[2])
		c[3].addBit(current)
	case least == greatest:
		c[0].addWord(least)
	default: // the readings of a batch have several times
		c[0].addWord(measured.Message(r))
	}
}

// addBytes adds to a column whose pages end by their size. An optional column stores empty text as NULL.
func (w *Writer) addBytes(column int, text []byte) {
	c := &w.columns[column]
	if len(text) == 0 && c.optional {
		c.addNull()
		return
	}
	addText(c, text)
	if w.groupSize += len(text); len(c.text) >= pageBytes {
		w.out.fail(c.endPage(&w.encoder, false))
	}
}

func (w *Writer) addFields(r *history.Row) {
	s := w.splitter
	s.Split(r)
	end := w.derived
	if w.topic != nil {
		end--
		w.columns[end].addWord(int64(w.topic.mark(r, s)))
	}

	marks := w.columns[end-markCount:]
	fields := w.columns[end-markCount-len(s.Values):]
	for i := range s.Values {
		switch c, v := &fields[i], &s.Values[i]; v.Kind() {
		case windows.Null:
			c.addNull()
		case windows.String:
			addText(c, v.Str())
			w.pageSize += len(v.Str())
		case windows.Float:
			c.addWord(int64(math.Float64bits(v.Float())))
		case windows.Bigint:
			c.addWord(v.Bigint())
		default:
			c.addBit(v.Bit())
		}
	}
	marks[integersMark].addWord(int64(s.Marks.Integers))
	marks[lagMark].addWord(s.Marks.Lag)
	marks[omittedMark].addWord(int64(s.Marks.Omitted))
	marks[othersMark].addWord(int64(s.Marks.Others))
}

// endPages ends the pages of all columns but the body.
func (w *Writer) endPages() {
	for i := range w.columns {
		if i != bodyColumn {
			w.out.fail(w.columns[i].endPage(&w.encoder, false))
		}
	}
	w.pageSize = 0
}

// endGroup writes the current row group, if it has rows.
func (w *Writer) endGroup() {
	if w.groupRows == 0 {
		return
	}
	group := format.RowGroup{
		NumRows: int64(w.groupRows), FileOffset: w.out.size, Ordinal: int16(len(w.meta.RowGroups)),
		SortingColumns: []format.SortingColumn{{ColumnIdx: keyColumn}, {ColumnIdx: timeColumn}},
	}
	for i := range w.columns {
		chunk, err := w.columns[i].endGroup(&w.encoder, &w.out)
		w.out.fail(err)
		w.chunks, group.Columns = append(w.chunks, chunk), append(group.Columns, format.ColumnChunk{MetaData: chunk.meta})
		group.TotalByteSize += chunk.meta.TotalUncompressedSize
		group.TotalCompressedSize += chunk.meta.TotalCompressedSize
	}
	w.meta.RowGroups, w.meta.NumRows = append(w.meta.RowGroups, group), w.meta.NumRows+group.NumRows
	w.pageSize, w.groupRows, w.groupSize = 0, 0, 0
}

// Close completes the file and returns its summary. It does not close the underlying writer.
func (w *Writer) Close() (Summary, error) {
	w.endGroup()
	w.out.inFooter = true
	if w.out.fail(w.writeFooter()); w.out.err != nil {
		return Summary{}, w.out.err
	}
	s := w.summary
	s.Bytes, s.FooterBytes, s.FooterCRC = w.out.size, w.out.footerSize, w.out.footerCRC
	if w.topic != nil {
		w.topic.finish(&s)
	}
	if s.Rows == 0 {
		s.MinTime, s.MaxTime, s.Measured = 0, 0, history.Period{}
	}
	return s, w.out.w.Flush()
}

// output measures what is written, and keeps the first error.
type output struct {
	w                *bufio.Writer
	err              error
	inFooter         bool
	size, footerSize int64
	footerCRC        uint32
}

func (o *output) write(p []byte) {
	o.size += int64(len(p))
	if o.inFooter {
		o.footerSize += int64(len(p))
		o.footerCRC = crc32.Update(o.footerCRC, crc32.IEEETable, p)
	}
	_, err := o.w.Write(p)
	o.fail(err)
}

func (o *output) fail(err error) {
	if o.err == nil {
		o.err = err
	}
}
