package tracker

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/coverage"
	"github.com/gemello/gemello/windows"
)

const (
	// TooOld is [alarm.TooOld] in ticks.
	TooOld = windows.Tick(alarm.TooOld/time.Second) * windows.Second
	// keepSilentKey is how long a silent key that is no device counts as lost, before it is forgotten.
	keepSilentKey = 7 * windows.Day
)

// coverageTable has the coverage of the rules that share a topic and a key.
type coverageTable struct {
	coverage.Table
	rules   []*Rule // by column
	devices bool    // the keys are the hub's devices
}

// covering is the place of a rule in a coverageTable.
type covering struct {
	table  *coverageTable // nil if the rule has no coverage
	column int
	// meaning has the options that decide which values are usable. Other edits keep the cells.
	meaning    [2]string
	occasional bool // see [coverage.Cell]
}

// Cover says which rules of a topic read messages, and for each of those whether it is occasional, as
// [coverage.Cell] defines that. Cover must be called after each change of those rules.
func (t *Tracker) Cover(topic string, occasional map[*Rule]bool) {
	s, tables, from := t.source(topic), map[string]*coverageTable{}, map[*coverageTable][]int{}
	for _, r := range t.sorted {
		if r.Topic != topic {
			continue
		}
		old, key := r.covering, r.KeyExpression()
		r.covering = covering{}
		if _, covered := occasional[r]; !covered {
			continue
		}
		if tables[key] == nil {
			tables[key] = cmp.Or(s.coverage[key], &coverageTable{devices: r.WatchesDevices()})
			tables[key].rules = nil
		}
		table := tables[key]
		r.covering = covering{table, len(table.rules), [2]string{r.When, r.Remember}, occasional[r]}
		if old.table != table || old.meaning != r.covering.meaning {
			old.column = -1
		}
		table.rules, from[table] = append(table.rules, r), append(from[table], old.column)
	}
	s.coverage = tables
	for table, columns := range from { // the order does not matter
		table.Arrange(columns, t.coverageShare(table))
		for i, r := range table.rules {
			if r.missingLoaded {
				table.restore(i, r.missing)
			}
			r.missingLoaded = false
		}
	}
}

func (table *coverageTable) restore(column int, missing []alarm.LostDevice) {
	for _, d := range missing {
		if row, cells := table.Ensure(d.Key); row != nil {
			row.Heard = max(row.Heard, windows.TickOf(d.Since))
			cells[column].Restore(windows.TickOf(d.Since))
		}
	}
}

// KeepMissing stores the lost devices of a rule whose messages lack a field. The latest values cannot tell the
// next tracker whether such a field was lost, or is only sent when it changes.
func (t *Tracker) KeepMissing(r *Rule, c *alarm.Coverage) {
	missing := slices.DeleteFunc(slices.Clone(c.LostDevices), func(d alarm.LostDevice) bool { return d.Reason != alarm.LossMissing })
	if !r.noData && !slices.EqualFunc(missing, r.missing, func(a, b alarm.LostDevice) bool { return a.Key == b.Key }) {
		r.missing = missing
		t.saveRule(r)
	}
}

// coverageShare returns the memory for a table. It is not taken from that for alarms, so that counting never
// keeps an alarm from being raised. The devices get a quarter as much, and so do all other tables together.
func (t *Tracker) coverageShare(table *coverageTable) int64 {
	share, others := cmp.Or(t.o.MaxBytes, math.MaxInt64)/4, int64(0)
	for _, s := range t.sources {
		for _, other := range s.coverage {
			others += int64(countIf(!other.devices))
		}
	}
	if table.devices {
		return share
	}
	return share / others
}

// Column returns the index of the rule's cell in the results of [Tracker.Cells].
func (r *Rule) Column() int { return r.covering.column }

// Cells notes that a key has sent a message, and returns the key's cells for all rules with the same key as r,
// which must be covered. measured is the time of the message's values. The result is nil if the key is not
// counted, and is valid until the next key.
func (t *Tracker) Cells(r *Rule, key string, arrival, measured windows.Tick) []coverage.Cell {
	if r.perDevice && t.deleted.ignores(key, arrival) {
		return nil
	}
	row, cells := r.covering.table.Ensure(key)
	if row != nil {
		row.Heard = max(row.Heard, min(measured, arrival))
	}
	return cells
}

// coverDevice adds a device to the coverage of the rules that select it, and resets its other cells.
func (t *Tracker) coverDevice(id string) {
	table := t.deviceCoverage()
	if table == nil {
		return
	}
	if !slices.ContainsFunc(table.rules, func(r *Rule) bool { return t.selects(r, id) }) {
		table.Remove(id)
		return
	}
	_, cells := table.Ensure(id)
	for i := range cells {
		if !t.selects(table.rules[i], id) {
			cells[i] = coverage.Cell{}
		}
	}
}

// deviceCoverage returns the table whose keys are the hub's devices, or nil.
func (t *Tracker) deviceCoverage() *coverageTable {
	if s := t.sources[""]; s != nil {
		return s.coverage[alarm.DeviceKey]
	}
	return nil
}

// deviceRow returns the row of a device, or nil.
func (t *Tracker) deviceRow(id string) (row *coverage.Row) {
	if table := t.deviceCoverage(); table != nil {
		row, _ = table.Find(id)
	}
	return row
}

// ExcludeDisabled leaves a disabled device out of the coverage.
func (t *Tracker) ExcludeDisabled(id string) {
	if row := t.deviceRow(id); row != nil {
		row.Disabled = true
	}
}

// CoverageCells returns the number of cells that [Tracker.Coverage] looks at.
func (t *Tracker) CoverageCells() (n int) {
	for _, s := range t.sources {
		for _, table := range s.coverage {
			n += table.Cells()
		}
	}
	return n
}

// Coverage returns the coverage of the rules among the members, by the names of the rules.
func (t *Tracker) Coverage(m Members, now windows.Tick) map[string]*alarm.Coverage {
	all := map[string]*alarm.Coverage{}
	for _, s := range t.sources {
		for _, table := range s.coverage {
			if !table.devices {
				table.RemoveSilent(now - keepSilentKey)
			}
			if m == nil || table.devices {
				maps.Copy(all, t.count(table, m, now))
			}
		}
	}
	return all
}

// count is Coverage for one table.
func (t *Tracker) count(table *coverageTable, m Members, now windows.Tick) map[string]*alarm.Coverage {
	// A device that has never sent a rule's fields is probably of another kind, unless that is so for all devices.
	counts, strangers := make([]alarm.Coverage, len(table.rules)), make([]alarm.Coverage, len(table.rules))
	// The first start of the engine is an outage of unknown length, which must not excuse an old silence.
	excuses := slices.DeleteFunc(slices.Clone(t.outages), func(o windows.Span) bool { return o.After == windows.Unset })
	for row, cells := range table.All() {
		if row.Disabled || (m != nil && !m(row.Key, time.UnixMilli(math.MaxInt64))) {
			continue
		}
		silent := excuses.end(row.Heard+TooOld, TooOld) <= now
		for i, r := range table.rules {
			c, cell := &counts[i], &cells[i]
			if (table.devices && !t.selects(r, row.Key)) || (!table.devices && cell.Empty()) {
				continue
			}
			c.Devices++
			switch loss, since, certain := r.lossOf(row, cell, silent, now); {
			case loss == "":
				c.Usable += countIf(cell.Known())
			case certain:
				addLost(c, alarm.LostDevice{Key: row.Key, Since: since.Time(), Reason: loss})
			default:
				addLost(&strangers[i], alarm.LostDevice{Key: row.Key, Since: since.Time(), Reason: loss})
			}
		}
	}
	byName := map[string]*alarm.Coverage{}
	for i, r := range table.rules {
		c := &counts[i]
		if c.Usable+c.Lost == 0 && m == nil {
			c.Lost, c.LostDevices = strangers[i].Lost, strangers[i].LostDevices
		}
		c.LostDevices = append([]alarm.LostDevice{}, newestLost(c.LostDevices)...)
		c.Blind, c.Partial = c.Usable == 0 && c.Lost > 0, table.Partial
		byName[r.Name] = c
	}
	return byName
}

// lossOf returns why and since when a key gives the rule no usable values. The loss is empty if the key does.
// silent says that the key has sent nothing for TooOld, and certain that the key should have values.
func (r *Rule) lossOf(row *coverage.Row, cell *coverage.Cell, silent bool, now windows.Tick) (loss alarm.Loss, since windows.Tick, certain bool) {
	loss, since = cell.Loss()
	switch {
	case r.noData:
		last, lacks := r.lacksData(row.Key, now)
		switch {
		case loss == alarm.LossUnfit:
		case !lacks: // the rule's author has said how long a value may take
			loss = ""
		case row.Heard > now-r.silent:
			return alarm.LossMissing, last, true
		default:
			return alarm.LossSilent, cmp.Or(row.Heard, last), true
		}
	case loss == "" && silent && cell.Known() && !r.covering.occasional:
		loss, since = alarm.LossSilent, row.Heard
	}
	return loss, since, cell.Known()
}

func addLost(c *alarm.Coverage, d alarm.LostDevice) {
	c.Lost++
	c.LostDevices = append(c.LostDevices, d)
	if len(c.LostDevices) > 8*alarm.MaxLostDevices {
		c.LostDevices = newestLost(c.LostDevices)
	}
}

func newestLost(list []alarm.LostDevice) []alarm.LostDevice {
	slices.SortFunc(list, func(a, b alarm.LostDevice) int { return cmp.Or(b.Since.Compare(a.Since), cmp.Compare(a.Key, b.Key)) })
	return list[:min(len(list), alarm.MaxLostDevices)]
}
