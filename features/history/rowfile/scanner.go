package rowfile

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/persistence/history"
)

const (
	batchRows = 2048
	// How many bytes of a column are read at once. A merge has many files open, and a read of a few
	// keys skips most pages.
	scanReadAhead, mergeReadAhead, keyReadAhead = 1 << 20, 128 << 10, 32 << 10
)

// scanner yields the matching rows of some row groups in batches.
//
// A batch never crosses the end of a page in any column, so its values can point into the decoded
// pages. For each stretch of rows, the scanner first reads the columns that the filter tests. It reads
// the pages of the other columns only if a row matches.
type scanner struct {
	file    *File
	groups  []parquet.RowGroup // not begun yet
	filter  history.Filter
	columns [columnCount]column
	paged   bool  // the batches have a page
	page    *page // nil until a scan needs it

	// These fields describe the current row group.
	used       []*column
	opened     history.Columns // those in used
	row, rows  int64
	checksTime bool                // some rows are outside the filter's range
	keyPages   parquet.ColumnIndex // nil unless the filter has keys
	wanted     []bool              // whether the filter has the key, by its index in the dictionary

	selected []int32 // the matching rows, counted from the start of the stretch
	batch    history.Batch
}

// Buffers lets scans reuse the memory of earlier scans. A read of one device would otherwise spend
// more time on allocating pages than on decoding them. The zero value is ready to use.
type Buffers struct{ scanners sync.Pool }

func getScanner(b *Buffers) *scanner {
	if b != nil {
		if s, ok := b.scanners.Get().(*scanner); ok {
			return s
		}
	}
	return new(scanner)
}

func putScanner(b *Buffers, s *scanner) {
	if b != nil {
		b.scanners.Put(s)
	}
}

// begin prepares a new or used scanner.
func (s *scanner) begin(f *File, groups []parquet.RowGroup, filter history.Filter, readAhead int64) {
	if filter.Keys != nil {
		readAhead = keyReadAhead
	}
	if !f.HasReadings() {
		filter.Columns &^= history.Readings
	}
	s.file, s.groups, s.filter, s.row, s.rows, s.keyPages = f, groups, filter, 0, 0, nil
	for i := range s.columns {
		s.columns[i].index, s.columns[i].name, s.columns[i].readAhead = i, columnNames[i], readAhead
	}
	if s.paged = filter.Paged && f.fields != nil; s.paged {
		if s.page == nil {
			s.page = new(page)
		}
		s.page.begin(s)
	}
}

// next returns a batch that is valid until the next call, or nil after the last row or an error.
func (s *scanner) next(ctx context.Context) (*history.Batch, error) {
	for s.row < s.rows || len(s.groups) > 0 {
		var err error
		switch s.batch.Reset(); {
		case s.row == s.rows:
			err = s.beginGroup()
		case s.paged:
			err = s.page.readStretch()
		default:
			err = s.readStretch()
		}
		switch {
		case ctx.Err() != nil: // a canceled read says nothing about the file
			return nil, ctx.Err()
		case err != nil:
			return nil, s.file.wrap(err)
		case s.batch.Len > 0:
			return &s.batch, nil
		}
	}
	return nil, nil
}

func (s *scanner) beginGroup() (err error) {
	group, needed := s.groups[0], s.filter.Columns
	s.groups, s.row, s.rows, s.used = s.groups[1:], 0, group.NumRows(), s.used[:0]
	oldest, newest := timeBounds(group)
	if s.checksTime = oldest < s.filter.From || newest >= s.filter.To; s.checksTime {
		needed |= history.Time
	}
	if s.filter.Keys != nil {
		needed |= history.Key
	}
	if s.paged {
		needed |= history.Key | history.Time
		if err := s.page.beginGroup(group); err != nil {
			return err
		}
	}
	s.opened = needed
	for i := range s.columns {
		if c := &s.columns[i]; needed&(1<<i) != 0 {
			if err := c.open(s.file, group); err != nil {
				return err
			}
			s.used = append(s.used, c)
		}
	}
	if s.filter.Keys == nil {
		return nil
	}
	if s.keyPages, err = chunkOf(group, keyColumn).ColumnIndex(); err != nil {
		return damaged("%v", err)
	}
	if err := s.columns[keyColumn].loadDictionary(); err != nil {
		return err
	}
	dictionary := s.columns[keyColumn].texts // sorted, because it has the keys in the order of the rows
	s.wanted = append(s.wanted[:0], make([]bool, len(dictionary))...)
	for _, key := range s.filter.Keys {
		if i, found := slices.BinarySearchFunc(dictionary, []byte(key), bytes.Compare); found {
			s.wanted[i] = true
		}
	}
	return nil
}

// readStretch puts the matching rows up to the next end of a page into the batch.
func (s *scanner) readStretch() error {
	from, end := s.row, min(s.rows, s.row+batchRows)
	for _, c := range s.used {
		c.seek(from)
		end = min(end, c.end)
	}
	if s.keyPages != nil && !s.mayHoldKeys() {
		s.row = s.columns[keyColumn].end
		return nil
	}
	s.row = end
	if err := s.selectRows(from, int(end-from)); err != nil || len(s.selected) == 0 {
		return err
	}
	for _, c := range s.used {
		if err := c.load(); err != nil {
			return err
		}
		s.fill(c, from-c.first)
	}
	s.batch.Len = len(s.selected)
	return nil
}

// mayHoldKeys reports whether the current page of keys can have one of the filter's keys.
func (s *scanner) mayHoldKeys() bool {
	page := s.columns[keyColumn].page
	return anyBetween(s.filter.Keys, s.keyPages.MinValue(page).ByteArray(), s.keyPages.MaxValue(page).ByteArray())
}

// selectRows tests n rows against the filter.
func (s *scanner) selectRows(from int64, n int) error {
	s.selected = slices.Grow(s.selected[:0], n)[:n]
	for i := range s.selected {
		s.selected[i] = int32(i)
	}
	if c := &s.columns[keyColumn]; s.keyPages != nil {
		if err := c.load(); err != nil {
			return err
		}
		keys := c.ints32[from-c.first:]
		s.selected = slices.DeleteFunc(s.selected, func(i int32) bool { return !s.wanted[keys[i]] })
	}
	if c := &s.columns[timeColumn]; s.checksTime && len(s.selected) > 0 {
		if err := c.load(); err != nil {
			return err
		}
		times := c.ints64[from-c.first:]
		s.selected = slices.DeleteFunc(s.selected, func(i int32) bool { return times[i] < s.filter.From || times[i] >= s.filter.To })
	}
	return nil
}

// fill puts the selected values of a column into the batch. The stretch begins at the index start
// of the column's page.
func (s *scanner) fill(c *column, start int64) {
	switch b := &s.batch; c.index {
	case keyColumn:
		keys := c.ints32[start:]
		for _, i := range s.selected {
			b.Key = append(b.Key, c.texts[keys[i]])
		}
	case moduleColumn:
		b.Module = pick(b.Module, c.texts[start:], s.selected)
	case timeColumn:
		b.Time = pick(b.Time, c.ints64[start:], s.selected)
	case partitionColumn:
		b.Partition = pick(b.Partition, c.ints32[start:], s.selected)
	case offsetColumn:
		b.Offset = pick(b.Offset, c.ints64[start:], s.selected)
	case propertiesColumn:
		b.Properties = pick(b.Properties, c.texts[start:], s.selected)
	case bodyColumn:
		b.Body = pick(b.Body, c.texts[start:], s.selected)
	case readingsColumn:
		b.Readings = pick(b.Readings, c.texts[start:], s.selected)
	}
}

// pick appends the values at the given indexes, which ascend.
func pick[T any](dst, values []T, indexes []int32) []T {
	if first, last := indexes[0], indexes[len(indexes)-1]; int(last-first) == len(indexes)-1 {
		return append(dst, values[first:last+1]...)
	}
	for _, i := range indexes {
		dst = append(dst, values[i])
	}
	return dst
}
