package tracker

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// LastValues keeps the last values of each key of a source. All rules with Remember that have the same
// topic, key and time share one table, so a hundred rules need no more memory or writes than one. Package
// conditions encodes the values.
//
// A key's values are stored with the commit that passes their message, so a failover changes no result. The
// hub's latest values serve only as a start: they are those of the present, while the engine may be behind,
// and asking for them would take a request for each message.
//
// Invariants:
//
//   - A field gets a new number whenever the rules begin to read it. A value that has missed updates in
//     between therefore never returns.
//   - A key is forgotten when it has sent none of the fields for the longest Remember of the rules. That
//     does not depend on when the sweep frees the memory.
type LastValues struct {
	id      string // begins the keys of the table's records
	devices bool   // the keys are the hub's devices
	fieldsRecord
	rules     []*Rule
	keys      map[string]*keyValues
	nextSweep windows.Tick
}

// fieldsRecord is the stored description of a table.
type fieldsRecord struct {
	Fields map[string]uint64 `json:"fields"` // the number of each field
	Last   uint64            `json:"last"`   // the highest number so far
	Keep   windows.Tick      `json:"keep"`   // the longest Remember
	// Floor is the time before which keys were forgotten when Keep last grew.
	Floor windows.Tick `json:"floor,omitempty"`
}

// keyValues has the last values of one key.
type keyValues struct {
	table   *LastValues
	key     string
	arrival windows.Tick // of the newest message with one of the fields
	values  []byte       // nil after the key was forgotten
	changed bool         // the values are in Tracker.changedValues
}

func (v *keyValues) bytes() int64 { return int64(valuesBytes + len(v.key) + cap(v.values)) }

func lastValuesID(r *Rule) string { return shortHash(sendersID(r) + r.TimestampBy) }

// LastValues returns the table of a rule that SetFields has given fields, and otherwise nil.
func (r *Rule) LastValues() *LastValues { return r.lastValues }

// Number returns the number of one of the table's fields.
func (table *LastValues) Number(field string) uint64 { return table.Fields[field] }

// SetFields says which fields the rules of a topic remember. It must be called after each change of those
// rules, and before the next message. The tracker forgets the values that no rule needs any more.
func (t *Tracker) SetFields(topic string, fields map[*Rule][]string) {
	s := t.source(topic)
	for _, table := range s.lastValues {
		table.rules = nil
	}
	for _, r := range t.sorted {
		if r.Topic != topic {
			continue
		}
		if r.lastValues = nil; len(fields[r]) > 0 {
			r.lastValues = s.tableOf(r)
			r.lastValues.rules = append(r.lastValues.rules, r)
		}
	}
	s.lastValues = slices.DeleteFunc(s.lastValues, func(table *LastValues) bool {
		if len(table.rules) > 0 {
			t.adaptFields(table, fields)
			return false
		}
		for key := range table.keys {
			t.Forget(table, key)
		}
		t.records[string(kindFields)+table.id] = nil
		return true
	})
}

// tableOf returns the table of a rule, which it adds if necessary.
func (s *source) tableOf(r *Rule) *LastValues {
	id := lastValuesID(r)
	if i := slices.IndexFunc(s.lastValues, func(table *LastValues) bool { return table.id == id }); i >= 0 {
		return s.lastValues[i]
	}
	table := &LastValues{id: id, devices: r.WatchesDevices(), keys: map[string]*keyValues{}}
	s.lastValues = append(s.lastValues, table)
	return table
}

// adaptFields makes a table fit its rules.
func (t *Tracker) adaptFields(table *LastValues, fields map[*Rule][]string) {
	old, edited := table.fieldsRecord, windows.MinTick
	table.Fields, table.Keep = map[string]uint64{}, 0
	for _, r := range table.rules {
		table.Keep, edited = max(table.Keep, windows.Ticks(r.Spans().Remember)), max(edited, r.applied)
		for _, name := range fields[r] {
			if number, known := old.Fields[name]; known {
				table.Fields[name] = number
			} else if table.Fields[name] == 0 {
				table.Last++
				table.Fields[name] = table.Last
			}
		}
	}
	if old.Keep > 0 && table.Keep > old.Keep {
		table.Floor = max(table.Floor, edited-old.Keep)
	}
	if table.Keep != old.Keep || !maps.Equal(table.Fields, old.Fields) {
		t.records[string(kindFields)+table.id], table.nextSweep = encode(table.fieldsRecord), windows.MinTick
	}
}

func (table *LastValues) expired(v *keyValues, now windows.Tick) bool {
	return v.arrival < max(now-table.Keep, table.Floor)
}

// Recall returns the values of a key and when they were stored, or nil. They are valid until the table changes.
func (table *LastValues) Recall(key string, now windows.Tick) (values []byte, stored windows.Tick) {
	if v := table.keys[key]; v != nil && !table.expired(v, now) {
		return v.values, v.arrival
	}
	return nil, 0
}

// Remember replaces the values of a key with a copy. If there is no memory for them, it forgets the key,
// because the earlier values are no longer the last ones.
func (t *Tracker) Remember(table *LastValues, key string, arrival windows.Tick, values []byte) {
	if table.rules[0].perDevice && t.deleted.ignores(key, arrival) {
		return
	}
	v := table.keys[key]
	if v == nil || len(values) > cap(v.values) {
		t.Forget(table, key)
		v = &keyValues{table: table, key: strings.Clone(key), values: slices.Clone(values)}
		if !t.roomInHalf(*t.valuesPart(table), v.bytes()) {
			for _, r := range table.rules {
				r.ignored.NoMemory++
			}
			return
		}
		t.putValues(v)
	}
	v.arrival, v.values = arrival, append(v.values[:0], values...)
	t.markValues(v)
}

// Forget removes the values of a key, if it has any.
func (t *Tracker) Forget(table *LastValues, key string) {
	if v := table.keys[key]; v != nil {
		delete(table.keys, key)
		t.accountValues(table, -v.bytes())
		v.values = nil
		t.markValues(v)
	}
}

func (t *Tracker) putValues(v *keyValues) {
	v.table.keys[v.key] = v
	t.accountValues(v.table, v.bytes())
}

func (t *Tracker) markValues(v *keyValues) {
	if !v.changed {
		v.changed = true
		t.changedValues = append(t.changedValues, v)
	}
}

// sweep frees the memory of the keys that have expired. It returns false if it has stopped for a commit.
func (t *Tracker) sweep(table *LastValues, watermark windows.Tick) (done bool) {
	if watermark < table.nextSweep {
		return true
	}
	for key, v := range table.keys {
		if table.expired(v, watermark) {
			if t.pieceFull() {
				return false
			}
			t.Forget(table, key)
		}
	}
	table.nextSweep = watermark + max(table.Keep/8, 10*windows.Second)
	return true
}

// takeValues appends the records of the values that have changed. A key's deletion precedes its new values.
func (t *Tracker) takeValues(records []Record) []Record {
	for _, v := range t.changedValues {
		b := make([]byte, 0, 3+len(v.table.id)+len(v.key)+binary.MaxVarintLen64+len(v.values))
		b = append(append(append(append(b, kindValues), v.table.id...), '/'), v.key...)
		record := Record{Key: slices.Clip(b)}
		if v.changed = false; v.values != nil {
			record.Value = append(binary.AppendVarint(append(b[len(b):], version1), int64(v.arrival)), v.values...)
		}
		records = append(records, record)
	}
	t.changedValues = nil
	return records
}

// restoreFields restores a table and adds it to tables, or deletes its record if no rule can need the table.
func (t *Tracker) restoreFields(key string, tables map[string]*LastValues) error {
	id := key[1:]
	i := slices.IndexFunc(t.sorted, func(r *Rule) bool { return r.Remember != "" && lastValuesID(r) == id })
	if i < 0 {
		t.records[key] = nil
		return nil
	}
	tables[id] = t.sorted[i].source.tableOf(t.sorted[i])
	return decode(key, t.loaded[key], &tables[id].fieldsRecord)
}

// restoreValues restores the values of a key, or deletes their record if the table is nil.
func (t *Tracker) restoreValues(key string, table *LastValues, name string) error {
	if table == nil {
		t.records[key] = nil
		return nil
	}
	value := t.loaded[key]
	arrival, n := binary.Varint(value[1:])
	if value[0] != version1 || n <= 0 {
		return fmt.Errorf("the stored alarm record %q has an unknown format; upgrade this node", key)
	}
	t.putValues(&keyValues{table: table, key: strings.Clone(name), arrival: windows.Tick(arrival), values: slices.Clone(value[1+n:])})
	return nil
}
