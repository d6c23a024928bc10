package postgres

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/rows"
)

// newerRows finds the values of retried rows that newer rows with the same key have replaced.
//
// The table cannot tell whether its row is older or newer than a retried row, so the answer comes
// from the topic. Offsets order the rows of one partition, and timestamps those of different ones.
// A newer row that is a dead letter replaces nothing. The worker leaves out the dead letters of the
// retried partition, and the marks in the database identify those of the other partitions.
type newerRows struct {
	position position
	table    *table
	key      []string
	later    sinks.Later
	scanner  rows.Scanner

	byKey       map[string][]*retriedRow // the rows that are not replaced as a whole
	byOffset    map[int64]*retriedRow
	unconfirmed map[int32][]laterRow // by partition: the rows that may be dead letters
}

// maxUnconfirmed limits the memory of newerRows. Further rows count as delivered, which is the safe
// assumption: a retried row must never replace a newer row.
const maxUnconfirmed = 1 << 14

// laterRow is a row of the topic that has the key of a retried row.
type laterRow struct {
	partition int32
	offset    int64
	timestamp time.Time
	version   version
	key       string
	columns   []string // besides the key
}

type retriedRow struct {
	record   *sinks.Record
	current  []string // the columns besides the key for which the row has the newest value
	outdated []string
	replaced bool // as a whole
}

// watch sets the records that are retried.
func (n *newerRows) watch(records []*sinks.Record) {
	n.byKey, n.byOffset = map[string][]*retriedRow{}, map[int64]*retriedRow{}
	n.unconfirmed = map[int32][]laterRow{}
	for _, r := range records {
		row := &retriedRow{record: r}
		n.byOffset[r.Offset] = row
		if key, columns := n.split(r); key != "" {
			row.current, n.byKey[key] = columns, append(n.byKey[key], row)
		}
	}
}

// read reads the records that are new since the last call, and reports whether they replace a value.
// The records of other partitions wait for confirm.
func (n *newerRows) read(ctx context.Context) (changed bool, err error) {
	if len(n.byKey) == 0 {
		return false, nil
	}
	waiting := 0
	for _, list := range n.unconfirmed {
		waiting += len(list)
	}
	err = n.later(ctx, func(r *sinks.Record) {
		later := laterRow{partition: r.Partition, offset: r.Offset, timestamp: r.Timestamp, version: versionOf(r)}
		later.key, later.columns = n.split(r)
		switch {
		case len(n.byKey[later.key]) == 0:
		case r.Partition != n.position.partition.Number && waiting < maxUnconfirmed:
			n.unconfirmed[r.Partition] = append(n.unconfirmed[r.Partition], later)
			waiting++
		case n.replaceWith(later):
			changed = true
		}
	})
	return changed, err
}

// confirm applies the rows of other partitions that are not dead letters, and reports whether they
// replace a value. The next call checks the dead letters again, because they may be retried too.
func (n *newerRows) confirm(ctx context.Context, c *conn) (changed bool, err error) {
	for number, list := range n.unconfirmed {
		offsets := make([]int64, len(list))
		for i, later := range list {
			offsets[i] = later.offset
		}
		other := n.position
		other.partition.Number = number
		rejected, retried, err := other.marks(ctx, c, offsets)
		if err != nil {
			return changed, err
		}
		delete(n.unconfirmed, number)
		for _, later := range list {
			if rejected[later.offset] && !retried[later.offset] {
				n.unconfirmed[number] = append(n.unconfirmed[number], later)
			} else if n.replaceWith(later) {
				changed = true
			}
		}
	}
	return changed, nil
}

// replaceWith marks the values of retried rows that a row replaces, and reports whether there are any.
func (n *newerRows) replaceWith(later laterRow) (changed bool) {
	for _, row := range n.byKey[later.key] {
		if !later.isNewer(row.record) {
			continue
		}
		for _, name := range later.columns {
			if i := slices.Index(row.current, name); i >= 0 {
				row.current, row.outdated, changed = slices.Delete(row.current, i, i+1), append(row.outdated, name), true
			}
		}
		if n.table.ours || len(row.current) == 0 {
			row.replaced, changed = true, true
		}
	}
	if watched := slices.DeleteFunc(n.byKey[later.key], func(row *retriedRow) bool { return row.replaced }); len(watched) > 0 {
		n.byKey[later.key] = watched
	} else {
		delete(n.byKey, later.key)
	}
	return changed
}

func (r laterRow) isNewer(than *sinks.Record) bool {
	if retried := versionOf(than); r.version.labelled && retried.labelled && !retried.withdrawn && !r.version.replaces(&retried) {
		return false
	}
	if r.partition == than.Partition {
		return r.offset > than.Offset
	}
	return cmp.Or(r.timestamp.Compare(than.Timestamp), cmp.Compare(r.partition, than.Partition)) > 0
}

func (n *newerRows) isReplaced(r *sinks.Record) bool { return n.byOffset[r.Offset].replaced }

func (n *newerRows) isOutdated(r *sinks.Record, c *column) bool {
	return slices.Contains(n.byOffset[r.Offset].outdated, c.name)
}

// split returns a record's key, or "" if it has none, and the other columns that the record sets.
func (n *newerRows) split(r *sinks.Record) (key string, columns []string) {
	members, err := n.scanner.Scan(r.Value, rows.SenderOf(r.Headers))
	if err != nil {
		return "", nil
	}
	parts := make([]string, len(n.key))
	for i := range members {
		m := &members[i]
		c := n.table.column(string(m.Name))
		if c == nil || c.generated {
			continue
		}
		if at := slices.IndexFunc(n.key, func(name string) bool { return n.table.column(name) == c }); at < 0 {
			columns = append(columns, c.name)
		} else if m.Kind != rows.Null && (parts[at] == "" || string(m.Name) == c.name) {
			parts[at] = strconv.Quote(canonical(&m.Value, c))
		}
	}
	if slices.Contains(parts, "") {
		return "", nil
	}
	slices.Sort(columns)
	return strings.Join(parts, ""), slices.Compact(columns)
}

// canonical returns the same text for the usual spellings of one value of a key column.
func canonical(v *rows.Value, c *column) string {
	switch kind, _, _ := strings.Cut(c.typeName, "("); {
	case c.class == classTimestamp:
		if t, ok := v.Time(); ok {
			return fmt.Sprint(t.Round(time.Microsecond).UnixMicro())
		}
	case kind == "date":
		if _, ok := v.Time(); ok {
			return string(v.Text[:min(len(v.Text), len(time.DateOnly))])
		}
	case c.class == classInteger, c.class == classDouble, kind == "numeric", kind == "real":
		text := string(bytes.TrimSpace(v.Text))
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return strconv.FormatInt(n, 10)
		}
		if f, err := strconv.ParseFloat(text, 64); err == nil && strings.ContainsAny(text, ".eE") {
			return strconv.FormatFloat(f, 'f', -1, 64)
		}
	case kind == "uuid", kind == "macaddr", kind == "macaddr8":
		return strings.Join(strings.FieldsFunc(strings.ToLower(string(v.Text)), func(r rune) bool { return strings.ContainsRune("{}-:.", r) }), "")
	case kind == "character":
		return strings.TrimRight(string(v.Text), " ")
	case strings.HasSuffix(kind, "citext"):
		return strings.ToLower(string(v.Text))
	}
	return string(v.Text)
}
