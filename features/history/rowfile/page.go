package rowfile

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
)

// fieldReadAhead is how many bytes of a field or a mark are read at once. A query may read many of them.
const fieldReadAhead = 256 << 10

// page implements [history.Page] for the stretch of rows at which a scanner is.
//
// A stretch lies within one Parquet page of the key, the time, the marks and each field that the filter names.
// The writer ends those pages together, so a stretch is a whole page of each. A stretch can span
// several pages of the other columns, which are therefore read row by row.
type page struct {
	s          *scanner
	sources    []shred.Source // by column
	slots      []*slot        // by column; nil for a field without a column in the file
	marks      [markCount]slot
	labels     []slot  // the span and the column current, if the file has them
	fields     []*slot // each used field once, and then spare slots
	used       int     // of fields
	times      parquet.ColumnIndex
	modules    bool // the row group has messages of modules
	properties bool // the row group has messages with properties

	from              int64 // the first row of the stretch
	rows              int
	key, time, absent history.Vector
	hasKey, hasTime   bool
}

// slot is a column, and its values in the current stretch.
type slot struct {
	fieldColumn
	shown    bool // vector is that of the current stretch
	vector   history.Vector
	integers history.RowSet
}

// begin prepares a new or used page for the scanner's file and filter.
func (p *page) begin(s *scanner) {
	stored := s.file.fields
	p.s, p.sources, p.slots, p.used = s, p.sources[:0], p.slots[:0], 0
	for _, path := range s.filter.Fields {
		source := stored.layout.Find(path)
		p.sources, p.slots = append(p.sources, source), append(p.slots, p.slotOf(source.Column))
	}
	for i := range p.marks {
		c := &p.marks[i]
		c.index, c.name, c.kind = stored.first+len(stored.list)+i, marksGroup+"."+markNames[i], history.Integer
	}

	p.labels = p.labels[:0]
	if stored.current > 0 {
		p.labels = resized(p.labels, 2)
		span, current := &p.labels[0], &p.labels[1]
		span.index, span.name, span.kind = stored.span, marksGroup+"."+spanName, history.Integer
		current.index, current.name, current.kind = stored.current, currentName, history.Boolean
	}
}

// slotOf returns the slot of the file's field at an index, or nil for -1.
func (p *page) slotOf(field int) *slot {
	if field < 0 {
		return nil
	}
	stored := p.s.file.fields
	if i := slices.IndexFunc(p.fields[:p.used], func(c *slot) bool { return c.index == stored.first+field }); i >= 0 {
		return p.fields[i]
	}
	if p.used == len(p.fields) {
		p.fields = append(p.fields, new(slot))
	}
	c := p.fields[p.used]
	c.index, c.name, c.kind, c.optional = stored.first+field, fieldsGroup, stored.list[field].Type, true
	p.used++
	return c
}

// each yields the marks and the used fields.
func (p *page) each(yield func(*slot) bool) {
	for i := range p.marks {
		if !yield(&p.marks[i]) {
			return
		}
	}
	for i := range p.labels {
		if !yield(&p.labels[i]) {
			return
		}
	}
	for _, c := range p.fields[:p.used] {
		if !yield(c) {
			return
		}
	}
}

func (p *page) beginGroup(group parquet.RowGroup) (err error) {
	if p.times, err = chunkOf(group, timeColumn).ColumnIndex(); err != nil {
		return damaged("%v", err)
	}
	p.modules = metadataOf(p.s.file, group, moduleColumn).Statistics.NullCount < group.NumRows()
	p.properties = metadataOf(p.s.file, group, propertiesColumn).Statistics.NullCount < group.NumRows()
	for c := range p.each {
		if err := c.open(p.s.file, group); err != nil {
			return err
		}
		c.readAhead = min(p.s.columns[keyColumn].readAhead, fieldReadAhead)
	}
	return nil
}

// readStretch moves to the scanner's next stretch, and makes the scanner's batch of its matching rows.
func (p *page) readStretch() error {
	s := p.s
	keys, times := &s.columns[keyColumn], &s.columns[timeColumn]
	p.from, p.hasKey, p.hasTime = s.row, false, false
	keys.seek(p.from)
	times.seek(p.from)
	end := min(p.from+history.MaxPageRows, keys.end, times.end)
	if s.opened&positionColumns == positionColumns {
		for _, c := range [...]*column{&s.columns[partitionColumn], &s.columns[offsetColumn]} {
			c.seek(p.from)
			end = min(end, c.end)
		}
	}
	for c := range p.each {
		c.seek(p.from)
		end, c.shown = min(end, c.end), false
	}
	s.row, p.rows = end, int(end-p.from)

	f, arrivals := &s.filter, p.Bounds(history.TimeColumn)
	if arrivals.MaxInt < f.From || arrivals.MinInt >= f.To || s.keyPages != nil && !s.mayHoldKeys() {
		return nil
	}
	selected := history.FirstRows(p.rows)
	if s.keyPages != nil {
		v, err := p.vector(history.KeyColumn)
		if err != nil {
			return err
		}
		for i, code := range v.Codes {
			if !s.wanted[code] {
				selected.Remove(i)
			}
		}
	}
	if (arrivals.MinInt < f.From || arrivals.MaxInt >= f.To) && !selected.IsEmpty() {
		v, err := p.vector(history.TimeColumn)
		if err != nil {
			return err
		}
		var inRange history.RowSet
		history.AddBetween(&inRange, v.Ints, f.From, f.To-1)
		selected.And(&inRange)
	}
	s.batch.Page, s.batch.Selected, s.batch.Len = p, selected, selected.Len()
	return nil
}

// Rows implements [history.Page].
func (p *page) Rows() int { return p.rows }

// IsWhole implements [history.Page].
func (p *page) IsWhole() bool {
	for c := range p.each {
		if int64(p.rows) != c.end-c.first {
			return false
		}
	}
	c := &p.s.columns[timeColumn]
	return int64(p.rows) == c.end-c.first
}

const positionColumns = history.Partition | history.Offset

// Positions implements [history.Page].
func (p *page) Positions() ([]int32, []int64, error) {
	partitions, offsets := &p.s.columns[partitionColumn], &p.s.columns[offsetColumn]
	if err := cmp.Or(partitions.load(), offsets.load()); err != nil {
		return nil, nil, p.wrap(err)
	}

	return partitions.ints32[p.from-partitions.first:][:p.rows], offsets.ints64[p.from-offsets.first:][:p.rows], nil
}

// HasModules implements [history.Page].
func (p *page) HasModules() bool { return p.modules }

// HasTopics implements [history.Page].
func (p *page) HasTopics() (bool, error) {
	if !p.properties || p.s.opened&history.Properties == 0 {
		return false, nil
	}

	var first history.Row
	if err := p.Row(0, history.Properties, &first); err != nil {
		return false, err
	}

	c := &p.s.columns[propertiesColumn]
	loaded := c.texts[p.from-c.first:]
	return slices.ContainsFunc(loaded[:min(len(loaded), p.rows)], history.HasTopic), nil
}

// slotAt returns the slot of any column but the key and the time, or nil if the file lacks the column.
func (p *page) slotAt(column int) *slot {
	switch {
	case column >= 0:
		return p.slots[column]
	case column == history.LagColumn:
		return &p.marks[lagMark]
	case len(p.labels) == 0:
		return nil
	case column == history.SpanColumn:
		return &p.labels[0]
	}
	return &p.labels[1]
}

// Bounds implements [history.Page].
func (p *page) Bounds(column int) history.Bounds {
	if column == history.TimeColumn {
		return boundsOf(p.times, p.s.columns[timeColumn].page, history.Integer)
	}
	if c := p.slotAt(column); c != nil {
		return boundsOf(c.stats, c.page, c.kind)
	}
	return history.Bounds{Empty: true}
}

// wrap returns a [*history.FileError] for an error, and nil for nil.
func (p *page) wrap(err error) error {
	if err == nil {
		return nil
	}
	return p.s.file.wrap(err)
}

// Vector implements [history.Page].
func (p *page) Vector(column int) (*history.Vector, error) {
	v, err := p.vector(column)
	return v, p.wrap(err)
}

func (p *page) vector(column int) (*history.Vector, error) {
	switch column {
	case history.KeyColumn:
		return &p.key, p.showKeys()
	case history.TimeColumn:
		return &p.time, p.showTimes()
	}
	if c := p.slotAt(column); c != nil {
		return &c.vector, p.show(c)
	}
	return &p.absent, nil
}

func (p *page) showKeys() error {
	c := &p.s.columns[keyColumn]
	if err := c.load(); err != nil || p.hasKey {
		return err
	}
	p.hasKey, p.key = true, history.Vector{
		Type: history.Text, Present: history.FirstRows(p.rows), Codes: c.ints32[p.from-c.first:][:p.rows], NullCode: int32(len(c.texts)), Texts: c.texts,
	}
	return nil
}

func (p *page) showTimes() error {
	c := &p.s.columns[timeColumn]
	if err := c.load(); err != nil || p.hasTime {
		return err
	}
	p.hasTime, p.time = true, history.Vector{Type: history.Integer, Present: history.FirstRows(p.rows), Ints: c.ints64[p.from-c.first:][:p.rows]}
	return nil
}

// show fills the vector of a slot.
func (p *page) show(c *slot) error {
	if c.shown {
		return nil
	}
	if err := c.load(); err != nil {
		return err
	}
	if c.show(&c.vector, p.from, p.rows); c.kind == history.Number {
		if err := p.findIntegers(c); err != nil {
			return err
		}
	}
	c.shown = true
	return nil
}

// findIntegers sets the Integers of a vector of numbers.
func (p *page) findIntegers(c *slot) error {
	clear(c.integers[:])
	if err := p.addMarked(&c.integers, integersMark, 1<<(c.index-p.s.file.fields.first)); err != nil || c.integers.IsEmpty() {
		return err
	}
	for i, floats := 0, c.vector.Floats; len(floats) > 0; i++ {
		n := min(len(floats), 64)
		var whole uint64
		for _, x := range floats[:n] {
			var bit uint64
			if x == float64(int64(x)) { // a whole number with the mark is small enough
				bit = 1 << 63
			}
			whole = whole>>1 | bit
		}
		c.integers[i] &= whole >> (64 - n)
		floats = floats[n:]
	}
	c.integers.And(&c.vector.Present)
	c.vector.Integers = &c.integers
	return nil
}

// addMarked adds the rows in which a mark has one of some bits. Most pages have the same mark in all rows.
func (p *page) addMarked(rows *history.RowSet, mark int, bits uint64) error {
	c := &p.marks[mark]
	low, high := c.stats.MinValue(c.page).Int64(), c.stats.MaxValue(c.page).Int64()
	switch {
	case low == high && uint64(low)&bits != 0:
		all := history.FirstRows(p.rows)
		rows.Or(&all)
		return nil
	case low == high, bits == 0, low >= 0 && uint64(high) < bits&-bits:
		return nil
	}
	if err := p.show(c); err != nil {
		return err
	}
	for i, marks := range c.vector.Ints {
		if uint64(marks)&bits != 0 {
			rows.Add(i)
		}
	}
	return nil
}

// AddUnstored implements [history.Page].
func (p *page) AddUnstored(rows *history.RowSet, columns ...int) error {
	omitted, others := uint64(0), uint64(shred.Unsplit)
	for _, column := range columns {
		s := &p.sources[column]
		if s.Always {
			*rows = history.FirstRows(p.rows)
			return nil
		}
		omitted, others = omitted|s.Omitted, others|s.Others
	}
	if err := p.addMarked(rows, omittedMark, omitted); err != nil {
		return p.wrap(err)
	}
	return p.wrap(p.addMarked(rows, othersMark, others))
}

// Row implements [history.Page].
func (p *page) Row(i int, columns history.Columns, r *history.Row) error {
	*r = history.Row{}
	row := p.from + int64(i)
	for wanted := uint8(columns & p.s.opened); wanted != 0; wanted &= wanted - 1 {
		c := &p.s.columns[bits.TrailingZeros8(wanted)]
		if c.seek(row); !c.loaded {
			if err := c.load(); err != nil {
				return p.wrap(err)
			}
		}
		switch at := row - c.first; c.index {
		case keyColumn:
			r.Key = c.texts[c.ints32[at]]
		case moduleColumn:
			r.Module = c.texts[at]
		case timeColumn:
			r.Time = c.ints64[at]
		case partitionColumn:
			r.Partition = c.ints32[at]
		case offsetColumn:
			r.Offset = c.ints64[at]
		case propertiesColumn:
			r.Properties = c.texts[at]
		case bodyColumn:
			r.Body = c.texts[at]
		case readingsColumn:
			r.Readings = c.texts[at]
		}
	}
	return nil
}
