package tracker

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// Load takes a record of the compacted topic. A record replaces the earlier records with its key, and an
// empty value deletes them. The records take effect with Resume.
func (t *Tracker) Load(key, value []byte) error {
	if len(key) == 0 || !bytes.ContainsRune([]byte{kindAlarm, kindDeleted, kindFields, kindRule, kindSender, kindValues}, rune(key[0])) {
		return fmt.Errorf("the stored alarm record %q is of an unknown kind; upgrade this node", key)
	}
	if t.loaded == nil {
		t.loaded = map[string][]byte{}
	}
	if len(value) == 0 {
		delete(t.loaded, string(key))
	} else {
		t.loaded[string(key)] = bytes.Clone(value)
	}
	return nil
}

// Resume builds the state from the loaded records, even if they exceed the memory limit. lastClock is when
// the previous tracker last committed, or windows.Unset if that is unknown. The time between lastClock and
// now counts as an outage.
func (t *Tracker) Resume(lastClock, now windows.Tick) error {
	keys := slices.Sorted(maps.Keys(t.loaded))
	for _, key := range keys {
		if key[0] == kindRule {
			if err := t.restoreRule(key); err != nil {
				return err
			}
		}
	}
	tables, lastValues := map[string]*Senders{}, map[string]*LastValues{}
	for _, r := range t.sorted {
		if r.senders != nil {
			if tables[r.senders.id] = r.senders; !r.senders.stored() {
				r.senders.forgotten = now
			}
		}
	}
	for _, key := range keys {
		var err error
		switch owner, name, _ := strings.Cut(key[1:], "/"); key[0] {
		case kindAlarm:
			err = t.restoreEntry(key, t.rules[owner], name)
		case kindSender:
			err = t.restoreSender(key, tables[owner], name, now)
		case kindFields: // sorts before kindValues
			err = t.restoreFields(key, lastValues)
		case kindValues:
			err = t.restoreValues(key, lastValues[owner], name)
		case kindDeleted:
			var until windows.Tick
			err = decode(key, t.loaded[key], &until)
			t.deleted.add(key[1:], until)
		}
		if err != nil {
			return err
		}
		delete(t.loaded, key)
	}
	t.loaded = nil
	slices.SortStableFunc(t.deleted.queue, func(a, b deletedDevice) int { return cmp.Compare(a.until, b.until) })
	t.Outage(lastClock, now)
	return nil
}

func (t *Tracker) restoreRule(key string) error {
	var record ruleRecord
	if err := decode(key, t.loaded[key], &record); err != nil {
		return err
	}
	record.Rule.Name = key[1:]
	r := t.addRule(record.Rule.Name)
	r.mutedUntil, r.graceUntil = orUnset(record.MutedUntil), orUnset(record.GraceUntil)
	r.missing, r.missingLoaded = record.Missing, true
	if stored := outagesOf(record.Outages); stored.newest() > t.outages.newest() {
		t.outages = stored
	}
	t.define(r, record.Rule)
	return nil
}

// restoreEntry restores an entry, or deletes its record if the rule r is nil.
func (t *Tracker) restoreEntry(key string, r *Rule, name string) error {
	if r == nil {
		t.records[key] = nil
		return nil
	}
	var record entryRecord
	if err := decode(key, t.loaded[key], &record); err != nil {
		return err
	}
	e := newEntry(r, name)
	e.restore(&record)
	r.active += countIf(e.active)
	t.index(e)
	return nil
}

// restoreSender restores a sender, or deletes its record if no table needs the record.
func (t *Tracker) restoreSender(key string, table *Senders, name string, now windows.Tick) error {
	if table == nil || !table.stored() {
		t.records[key] = nil
		return nil
	}
	var bound windows.Tick
	if err := decode(key, t.loaded[key], &bound); err != nil {
		return err
	}
	t.putSender(table, sender{key: strings.Clone(name), from: min(bound, now), bound: bound})
	return nil
}
