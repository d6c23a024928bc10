package leader

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/persistence/eventlog"
)

// decoded has the contents of some records of the topic.
type decoded struct {
	ledgers  map[string]*schedule.Ledger // by pipeline, with their tables
	stored   map[string][]byte           // the values of those, by key
	marks    map[string][]marks.Mark     // by pipeline
	markKeys []string
}

func decode(values map[string][]byte) (*decoded, error) {
	d := &decoded{ledgers: map[string]*schedule.Ledger{}, stored: map[string][]byte{}, marks: map[string][]marks.Mark{}}

	// A ledger must come before its tables, and its key sorts after theirs.
	for _, key := range slices.Backward(slices.Sorted(maps.Keys(values))) {
		if err := d.add(key, values[key]); err != nil {
			return nil, fmt.Errorf("record %.80q: %w", key, err)
		}
	}
	return d, nil
}

func (d *decoded) add(key string, value []byte) (err error) {
	switch {
	case strings.HasPrefix(key, schedule.KeyPrefix):
		d.stored[key] = value
		d.ledgers[strings.TrimPrefix(key, schedule.KeyPrefix)], err = schedule.Decode(value)
		return err

	case strings.HasPrefix(key, tables.KeyPrefix):
		table, err := tables.Decode(value)
		if err != nil {
			return err
		}
		ledger := cmp.Or(d.ledgers[table.Pipeline], &schedule.Ledger{})
		ledger.Tables = append(ledger.Tables, table)
		d.stored[key], d.ledgers[table.Pipeline] = value, ledger

	case strings.HasPrefix(key, marks.KeyPrefix):
		list, err := marks.Decode(value)
		for _, m := range list {
			d.marks[m.Pipeline] = append(d.marks[m.Pipeline], m)
		}
		d.markKeys = append(d.markKeys, key)
		return err
	}
	return nil
}

// encode returns the stored form of the worker's ledger and tables, by key. A blank ledger needs no record.
func (w *worker) encode() (values map[string][]byte, failure error) {
	key := schedule.KeyPrefix + w.name
	values = map[string][]byte{key: nil}
	if !w.ledger.IsBlank() {
		values[key], failure = w.ledger.Encode()
	}

	for _, t := range w.ledger.Tables {
		value, err := t.Encode()
		values[t.Key()], failure = value, cmp.Or(failure, err)
	}
	return values, failure
}

// forget makes the next commit delete a ledger or a table. It requires the lock.
func (t *term) forget(key string) {
	if t.stored[key] != nil {
		t.obsolete = append(t.obsolete, key)
		delete(t.stored, key)
	}
}

// recordsFor returns the records that give some keys their values, unless they have those already. A nil value
// deletes its key. The caller must commit the records, or end the term.
func (t *term) recordsFor(values map[string][]byte) (records []eventlog.Record) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		value := values[key]
		if bytes.Equal(value, t.stored[key]) {
			continue
		}

		records = append(records, eventlog.Record{Topic: t.topic, Key: []byte(key), Value: value})
		t.stored[key] = value
		if value == nil {
			delete(t.stored, key)
		}
	}
	return records
}
