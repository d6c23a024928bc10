package rowfile

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/persistence/history"
)

// ErrDamaged is wrapped by the errors about a file whose content is wrong. Any other error of a read
// comes from the file's storage, and may go away.
var ErrDamaged = errors.New("the file is damaged")

func damaged(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrDamaged, fmt.Sprintf(format, args...))
}

// File is an open file. Several goroutines may read a File at once.
type File struct {
	name    string
	r       io.ReaderAt
	summary Summary
	parsed  hiddenFile    // reads only the footer, which is in memory
	fields  *storedFields // nil if the file has no columns for fields
	buffers *Buffers      // may be nil
}

// hiddenFile is a *parquet.File. It hides that type from importers, which would compile its
// generic code again.
type hiddenFile any

func parsedOf(f *File) *parquet.File { return f.parsed.(*parquet.File) }

// Open reads the footer of a file, with a single read. The name is used in errors, which have the
// type [*history.FileError].
func Open(name string, r io.ReaderAt, s Summary) (*File, error) {
	f := &File{name: name, r: r, summary: s}
	if err := f.readFooter(); err != nil {
		return nil, f.wrap(err)
	}
	return f, nil
}

func (f *File) readFooter() (err error) {
	s := &f.summary
	if s.FooterBytes <= 0 || s.FooterBytes > s.Bytes {
		return damaged("the manifest gives it %d bytes and a footer of %d bytes", s.Bytes, s.FooterBytes)
	}
	end := &footer{start: s.Bytes - s.FooterBytes, data: make([]byte, s.FooterBytes)}
	if err := readFull(f.r, end.data, end.start); err != nil {
		return err
	}
	if crc32.ChecksumIEEE(end.data) != s.FooterCRC {
		return damaged("its footer does not have the checksum that the manifest lists")
	}
	f.parsed, err = parquet.OpenFile(end, s.Bytes, parquet.SkipMagicBytes(true), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return damaged("%v", err)
	}
	if version, _ := parsedOf(f).Lookup(formatKey); version != plainVersion && version != readingsVersion {
		return fmt.Errorf("the file has the unknown format version %.20q; upgrade this node", version)
	}
	f.fields = readFields(parsedOf(f))
	return nil
}

// HasReadings reports whether the file has the column of readings.
func (f *File) HasReadings() bool {
	return parsedOf(f).Root().Column(columnNames[readingsColumn]) != nil
}

// HasMeasured reports whether the file has the column with the time of measurement. Earlier releases wrote none.
func (f *File) HasMeasured() bool { return parsedOf(f).Root().Column(measuredName) != nil }

func (f *File) wrap(err error) error { return &history.FileError{Name: f.name, Err: err} }

// With returns a File that shares the parsed footer of f, but reads the pages from r. A cache can
// thus keep footers without keeping files open. The file's scans take their memory from buffers,
// which may be nil.
func (f *File) With(r io.ReaderAt, buffers *Buffers) *File {
	other := *f
	other.r, other.buffers = r, buffers
	return &other
}

// MemoryBytes estimates the memory of the footer, after all of its page index has been parsed.
func (f *File) MemoryBytes() int64 { return 16<<10 + 6*f.summary.FooterBytes }

// Parts returns a part for each row group that may have matching rows, in the order of the file. If
// the filter has a single key, one part holds all of the key's rows, oldest first. The rows of a part
// are sorted by key and time.
func (f *File) Parts(filter history.Filter) []history.Part {
	var parts []history.Part
	var last *part
	for _, group := range parsedOf(f).RowGroups() {
		oldest, newest := timeBounds(group)
		if newest < filter.From || oldest >= filter.To || !mayHoldKeys(group, filter.Keys) {
			continue
		}
		oldest, newest = max(oldest, filter.From), min(newest, filter.To-1)
		if last == nil || len(filter.Keys) != 1 {
			last = &part{file: f, filter: filter, info: history.PartInfo{MinTime: oldest, MaxTime: newest}}
			last.info.Measured = f.summary.Measured.Span()
			last.info.File = f.name
			last.info.Paged = filter.Paged && f.fields != nil
			parts = append(parts, last)
		}
		last.groups = append(last.groups, group)
		last.info.MinTime, last.info.MaxTime = min(last.info.MinTime, oldest), max(last.info.MaxTime, newest)
		last.info.Rows += group.NumRows()
	}
	return parts
}

func chunkOf(group parquet.RowGroup, column int) *parquet.FileColumnChunk {
	return group.ColumnChunks()[column].(*parquet.FileColumnChunk)
}

func timeBounds(group parquet.RowGroup) (oldest, newest int64) {
	low, high, _ := chunkOf(group, timeColumn).Bounds()
	return low.Int64(), high.Int64()
}

func mayHoldKeys(group parquet.RowGroup, keys []string) bool {
	if keys == nil {
		return true
	}
	low, high, _ := chunkOf(group, keyColumn).Bounds() // a missing bound is the empty key
	return anyBetween(keys, low.ByteArray(), high.ByteArray())
}

// anyBetween reports whether one of the sorted keys is at least low and at most high.
func anyBetween(keys []string, low, high []byte) bool {
	i, _ := slices.BinarySearch(keys, string(low))
	return i < len(keys) && keys[i] <= string(high)
}

// part implements [history.Part] for row groups of a file.
type part struct {
	file   *File
	groups []parquet.RowGroup
	filter history.Filter
	info   history.PartInfo
}

func (p *part) Info() history.PartInfo { return p.info }

func (p *part) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	s := getScanner(p.file.buffers)
	defer putScanner(p.file.buffers, s)
	s.begin(p.file, p.groups, p.filter, scanReadAhead)
	for {
		batch, err := s.next(ctx)
		if batch == nil {
			return err
		}
		if err := visit(batch); err != nil {
			return err
		}
	}
}

// footer is the end of a file, from the offset start.
type footer struct {
	start int64
	data  []byte
}

func (f *footer) ReadAt(p []byte, offset int64) (int, error) {
	if offset -= f.start; offset < 0 || offset+int64(len(p)) > int64(len(f.data)) {
		return 0, io.ErrUnexpectedEOF
	}
	return copy(p, f.data[offset:]), nil
}

func readFull(r io.ReaderAt, p []byte, offset int64) error {
	switch n, err := r.ReadAt(p, offset); {
	case n == len(p):
		return nil
	case errors.Is(err, io.EOF):
		return damaged("it is shorter than the manifest says")
	default:
		return err
	}
}
