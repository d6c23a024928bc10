package postgres

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/rows"
)

// batch holds the records of one transaction as the values of a table's columns.
type batch struct {
	sink   *Sink
	table  *table
	growth *growth
	key    []*column // the key columns that the table has so far
	// outdated reports the values that a retry leaves out. It is nil for other batches.
	outdated func(*sinks.Record, *column) bool

	text  []byte // the values in COPY's format
	cells []cell
	ends  []int // for each row, the end of its cells
	runs  []run
	// versions has an entry for each row, if the sink has a key.
	versions []version
	// unfaithful is set if the database might change a value. The rows are sent nevertheless and
	// then rolled back, because the database's own message is the better one if it has any.
	unfaithful error
	rejected   []rejection // the records that cannot be encoded

	// These fields are reused from row to row.
	scanner  rows.Scanner
	known    map[string]*column // by member name; nil for a member that is not stored in a column
	filledBy []*rows.Member     // by column index
	filled   []*column
	optional []*column
	other    []byte
	data     []byte
}

// cell is one value: batch.text[from:to].
type cell struct{ column, from, to int32 }

// run is a range of rows that one statement can write. COPY and INSERT apply a default only to a
// column that they do not list, so the rows of a run agree on which optional columns they have.
type run struct {
	from, to int
	optional []*column
	columns  []*column // the columns for which any row of the run has a value
}

// maxKnownNames limits the cache of member names.
const maxKnownNames = 4096

// encode fills the batch. If the table needs more columns, they are in b.growth afterwards, and
// the batch must be encoded again once the database has them.
func (b *batch) encode(s *Sink, t *table, records []*sinks.Record) error {
	b.sink, b.table, b.growth, b.unfaithful = s, t, newGrowth(t, s.declared()), nil
	b.text, b.cells, b.ends, b.runs = b.text[:0], b.cells[:0], b.ends[:0], nil
	b.known, b.filledBy, b.filled, b.key, b.rejected = map[string]*column{}, nil, nil, nil, nil
	b.versions = b.versions[:0]
	size := 1 // text is never nil, because copyData tells a missing value from "" by nil
	for _, r := range records {
		size += len(r.Value)
	}
	b.text, b.ends = slices.Grow(b.text, size), slices.Grow(b.ends, len(records))
	for _, r := range records {
		if err := b.addRow(r); err != nil {
			b.rejected = append(b.rejected, rejection{r, err})
		}
	}
	if len(b.rejected) > 0 {
		return b.rejected[0].cause
	}
	b.growth.addDeclared() // last, so that the columns are in the order of the rows' members
	for i := range b.runs {
		b.runs[i].columns = b.columnsOf(b.runs[i].from, b.runs[i].to)
	}
	for _, c := range b.columnsOf(0, len(b.ends)) {
		s.warnOfType(t, c)
	}
	return nil
}

func (b *batch) addRow(r *sinks.Record) error {
	members, err := b.scanner.Scan(r.Value, rows.SenderOf(r.Headers))
	if err != nil {
		return refuse("%v", err)
	}
	for _, c := range b.filled {
		b.filledBy[c.index] = nil
	}
	b.filled, b.other, b.optional = b.filled[:0], b.other[:0], b.optional[:0]
	for i := range members {
		b.place(&members[i])
	}
	if len(b.filled) == 0 && !b.table.ours {
		return refuse("no member of the row matches a column of table %s", b.table.name)
	}
	if err := b.checkKey(); err != nil {
		return err
	}
	for _, c := range b.filled {
		if b.outdated == nil || !b.outdated(r, c) {
			b.addCell(c, &b.filledBy[c.index].Value)
		}
	}
	if len(b.other) > 0 {
		b.other = append(b.other, '}')
		b.addCell(b.growth.add(rows.OtherColumn, rows.JSON), &rows.Value{Kind: rows.Nested, JSON: b.other, Text: b.other})
	}
	b.addVersion(r)
	b.endRow()
	return nil
}

// place assigns a member to its column.
func (b *batch) place(m *rows.Member) {
	c, ok := b.known[string(m.Name)]
	if !ok {
		c = b.findColumn(m)
	}
	if c == nil {
		b.leaveOver(m)
		return
	}
	if c.index >= len(b.filledBy) {
		b.filledBy = append(b.filledBy, make([]*rows.Member, len(b.table.columns)-len(b.filledBy))...)
	}
	switch earlier := b.filledBy[c.index]; {
	case earlier == nil:
		b.filled = append(b.filled, c)
	case bytes.Equal(earlier.Name, m.Name): // the later member counts
	case string(m.Name) == c.name: // the names differ in case, and the exact name counts
		b.leaveOver(earlier)
	default:
		b.leaveOver(m)
		return
	}
	b.filledBy[c.index] = m
}

func (b *batch) findColumn(m *rows.Member) (c *column) {
	name := string(m.Name)
	// A member must not pose as the row's revision, which would block all later updates.
	if !isReserved(name) || !b.table.ours && (len(b.sink.key) == 0 || strings.EqualFold(name, rows.OtherColumn)) {
		c = b.growth.add(name, m.Type())
	}
	if c != nil && c.generated {
		c = nil
	}
	switch {
	case b.table.ours:
	case c == nil:
		b.sink.warnOfMember(b.table, name)
	default:
		b.sink.withdraw(noColumnWarning, name, b.table.name)
	}
	// A later value that is not null may still create the column.
	if len(b.known) < maxKnownNames && (c != nil || m.Kind != rows.Null || !b.table.ours) {
		b.known[name] = c
	}
	return c
}

// leaveOver handles a member that has no column of its own.
func (b *batch) leaveOver(m *rows.Member) {
	switch {
	case m.Kind == rows.Null:
	case b.table.ours:
		b.other = rows.AppendMember(b.other, m)
	case b.known[string(m.Name)] != nil: // findColumn has reported the other members
		b.sink.warnOfMember(b.table, string(m.Name))
	}
}

// checkKey rejects a row without a key. A unique index treats all NULLs as different, so each
// update of such a row would add a row.
func (b *batch) checkKey() error {
	for i, name := range b.sink.key {
		if i == len(b.key) {
			if c := b.table.column(name); c != nil {
				b.key = append(b.key, c)
			}
		}
		if i == len(b.key) || b.key[i].index >= len(b.filledBy) || b.filledBy[b.key[i].index] == nil || b.filledBy[b.key[i].index].Kind == rows.Null {
			return refuse("the row has no value for the key column %q", name)
		}
	}
	return nil
}

func (b *batch) addCell(c *column, v *rows.Value) {
	from := len(b.text)
	if v.Kind == rows.Null {
		b.text = append(b.text, null...)
	} else {
		var faithful bool
		if c.class == classBytes && v.Kind == rows.String {
			b.text, faithful = b.sink.appendBytes(b.text, b.table, c, v.Text)
		} else {
			b.text, faithful = appendValue(b.text, v, c.class, b.table.ours)
		}
		b.sink.warnOfDate(b.table, c, v)
		if !faithful && b.unfaithful == nil {
			b.unfaithful = refuse("column %q has type %s, which cannot hold the value %s without converting it", c.name, c.typeName, shorten(string(v.JSON)))
		}
	}
	b.cells = append(b.cells, cell{int32(c.index), int32(from), int32(len(b.text))})
	// An upsert into a user's table leaves the columns alone that the row does not mention.
	if c.hasDefault && c.name != revisionColumn || len(b.sink.key) > 0 && !b.table.ours {
		b.optional = append(b.optional, c)
	}
}

// addVersion adds the record's revision and label, if the table has or gets columns for them.
func (b *batch) addVersion(r *sinks.Record) {
	v := versionOf(r)
	if len(b.sink.key) == 0 {
		if (v.revision > 0 || v.rewritten) && !v.repaired { // the status has its own warning about repairs
			b.sink.warn("the topic has rows that replace earlier rows, and the table gets all of them; set --key to keep only the latest row")
		}
		return
	}
	b.versions = append(b.versions, v)
	if v.revision > 0 {
		b.growth.add(revisionColumn, rows.Bigint)
	}
	if c := b.table.folded[revisionColumn]; c != nil {
		var digits [20]byte
		text := strconv.AppendInt(digits[:0], v.revision, 10)
		b.addCell(c, &rows.Value{Kind: rows.Number, JSON: text, Text: text})
	}
	if v.labelled && b.table.owned { // an upgrade must not stop a sink whose table has another owner
		b.growth.add(labelColumn, rows.Text)
	}
	if c := b.table.folded[labelColumn]; c != nil {
		label := rows.Value{Kind: rows.Null}
		if v.labelled {
			text := v.text()
			label = rows.Value{Kind: rows.String, JSON: text, Text: text}
		}
		b.addCell(c, &label)
	}
}

func (b *batch) endRow() {
	row := len(b.ends)
	b.ends = append(b.ends, len(b.cells))
	slices.SortFunc(b.optional, func(c, d *column) int { return c.index - d.index })
	if row == 0 || !slices.Equal(b.optional, b.runs[len(b.runs)-1].optional) {
		b.runs = append(b.runs, run{from: row, optional: slices.Clone(b.optional)})
	}
	b.runs[len(b.runs)-1].to = row + 1
}

// cellsOf returns the cells of a range of rows.
func (b *batch) cellsOf(from, to int) []cell {
	if from == 0 {
		return b.cells[:b.ends[to-1]]
	}
	return b.cells[b.ends[from-1]:b.ends[to-1]]
}

// columnsOf returns the columns for which any row in a range has a value.
func (b *batch) columnsOf(from, to int) []*column {
	used := make([]bool, len(b.table.columns))
	for _, c := range b.cellsOf(from, to) {
		used[c.column] = true
	}
	var columns []*column
	for _, c := range b.table.columns {
		if used[c.index] {
			columns = append(columns, c)
		}
	}
	return columns
}

const null = `\N`

// copyData returns a range of rows as the input of COPY. With numbered, each line begins with the
// row's number in the batch. The result is valid until the next call.
func (b *batch) copyData(from, to int, columns []*column, numbered bool) []byte {
	data := slices.Grow(b.data[:0], (len(b.text)+len(b.cells))/len(b.ends)*(to-from+1))
	values := make([][]byte, len(b.table.columns))
	for row := from; row < to; row++ {
		for _, c := range b.cellsOf(row, row+1) {
			values[c.column] = b.text[c.from:c.to]
		}
		if numbered {
			data = append(strconv.AppendInt(data, int64(row), 10), '\t')
		}
		for _, c := range columns {
			if values[c.index] == nil {
				data = append(data, null...)
			}
			data = append(append(data, values[c.index]...), '\t')
			values[c.index] = nil
		}
		data[len(data)-1] = '\n'
	}
	b.data = data
	return data
}
