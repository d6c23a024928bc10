package conditions

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/alarms/coverage"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// This file starts rules from the hub's latest values: their last values, and their coverage.

// CannotStartFromLatest returns why the latest values cannot stand in for a rule's last values, or "".
func CannotStartFromLatest(r *alarm.Rule) string {
	switch {
	case !r.ReadsDevices():
		return "the rows of a topic have no latest values"
	case !r.PerDevice():
		return "the latest values belong to devices, and not to keys"
	case r.TimestampBy != "" && !strings.EqualFold(r.TimestampBy, syntax.MeasuredText):
		return "the latest values have no other event time than $time"
	}
	return ""
}

// AwaitsLatest reports whether a version of a rule has not had all latest values yet, and whether such a
// rule remembers fields.
func (e *Evaluator) AwaitsLatest() (awaits, remembers bool) {
	for _, r := range e.watching {
		awaits, remembers = awaits || r.awaitsLatest, remembers || (r.awaitsLatest && r.memory != nil)
	}
	return awaits, remembers
}

// Awaits reports whether a rule has not had all latest values yet.
func (e *Evaluator) Awaits(name string) bool {
	r := e.byName[name]
	return r != nil && r.awaitsLatest
}

// FinishLatest says that ApplyLatest has been called for every sender since the last Sync.
func (e *Evaluator) FinishLatest() {
	for _, r := range e.watching {
		r.awaitsLatest = false
	}
	e.corrected = 0
}

// ExpectCorrections makes the rules await the latest values again, because a reread has corrected them. Those
// then replace the last values from before a time.
func (e *Evaluator) ExpectCorrections(before windows.Tick) {
	for _, r := range e.watching {
		r.awaitsLatest = r.readsLatest
	}
	e.corrected = before
}

// ApplyLatest gives the latest values of a device or module to the rules that await them. It raises no alarm.
// All messages that arrived up to the horizon must have been applied. A value from between the horizon and now
// is left out, because its message is still to come.
func (e *Evaluator) ApplyLatest(row *latest.Row, s Sender, horizon, now windows.Tick) {
	if e.scanner == nil {
		return
	}
	e.record, e.sender, e.cause = &partition.Record{Arrival: horizon, Key: []byte(row.Ref.Device)}, s, tracker.Survey
	defer func() { e.record = nil }()
	e.describe(0)
	e.envelope.ModuleID = row.Ref.Module
	known := latestFields{row.Values, row.Values.Fields()}
	if e.scanner.Read(latest.NewestJSON(known.fields), &e.envelope) != nil {
		return
	}
	e.turn++
	e.latestTurn = e.turn
	corrected := e.corrected
	if row.Ref.Module != "" { // the device's own values may be newer
		corrected = 0
	}
	for _, m := range e.memories {
		if slices.ContainsFunc(m.rules, e.startsFromLatest) && CannotStartFromLatest(&m.rules[0].tracked.Rule) == "" {
			e.seed(m, known, corrected, horizon, now)
		}
	}
	var cells []coverage.Cell
	heard := min(known.time(nil), now)
	for _, r := range e.watching {
		if !r.covered || !e.startsFromLatest(r) {
			continue
		}
		if cells == nil {
			if cells = e.tracker.Cells(r.tracked, row.Ref.Device, heard, heard); cells == nil {
				return
			}
		}
		verdict, since := e.verdictOnLatest(r, known)
		if corrected != 0 && verdict != coverage.Lacking {
			cells[r.column].Reopen()
		}
		cells[r.column].Recall(verdict, since, heard, r.occasional)
	}
	if row.Disabled && row.Ref.Module == "" {
		e.tracker.ExcludeDisabled(row.Ref.Device)
	}
}

func (e *Evaluator) startsFromLatest(r *rule) bool { return r.awaitsLatest && e.concerns(r) }

// seed remembers the latest values that are newer than the sender's last values, or that differ from a last
// value of the same time or from before the time corrected.
func (e *Evaluator) seed(m *memory, known latestFields, corrected, horizon, now windows.Tick) {
	key, seeded := e.envelope.DeviceID, false
	values, stored := m.table.Recall(key, horizon)
	m.load(values, stored)
	for _, f := range m.fields {
		at := known.time(f.path)
		if at > now { // the device's clock is ahead
			at = horizon
		}
		unfit := known.unfitSince(f.path) != 0
		f.fresh = f.value == nil || (f.at < at && at < horizon)
		if f.value != nil && (f.at == at || f.at < corrected) {
			f.fresh = f.fresh || !bytes.Equal(appendLast(nil, f.column), f.value)
			f.unfit, seeded = unfit, seeded || f.unfit != unfit
		}
		f.fresh = f.fresh && !f.column.IsNull() && at <= horizon && horizon-at <= m.table.Keep
		if f.fresh {
			f.at, f.unfit, seeded = at, unfit, true
		}
	}
	if seeded {
		e.store(m, key, max(stored, horizon))
	}
}

// verdictOnLatest returns what a message with all latest values would give a rule, and since when that is so.
func (e *Evaluator) verdictOnLatest(r *rule, known latestFields) (coverage.Verdict, windows.Tick) {
	var newest, measured windows.Tick
	for _, in := range r.inputs {
		if since := known.unfitSince(in.path); since != 0 {
			return coverage.Unfit, since
		}
		if in.required && in.column.IsNull() {
			return coverage.Lacking, 0
		}
		newest = max(newest, known.time(in.path))
		if in.measured {
			measured = max(measured, known.time(in.path))
		}
	}
	if newest == 0 {
		return coverage.Lacking, 0
	}
	env := r.when.env
	env.Reset(&e.envelope)
	env.Timestamp, r.problems.mismatch = newest, false
	switch value, decided := r.when.x.Truth(env); {
	case !value && (r.problems.mismatch || len(env.Errors) > 0):
		return coverage.Unfit, newest
	case decided:
		return coverage.Usable, cmp.Or(measured, newest)
	}
	return coverage.Lacking, 0
}

// latestFields are the latest values of one sender, whose names it compares as SQL does.
type latestFields struct {
	values latest.Values
	fields []latest.Field
}

// time returns the time of the newest value on or below a path, or 0.
func (l latestFields) time(path []string) (newest windows.Tick) {
	for i := range l.fields {
		f := &l.fields[i]
		if n := min(len(f.Names), len(path)); slices.EqualFunc(f.Names[:n], path[:n], syntax.EqualNames) {
			newest = max(newest, windows.TickOf(f.Time))
		}
	}
	return newest
}

// unfitSince returns since when the field to which a path belongs is unfit, or 0.
func (l latestFields) unfitSince(path []string) windows.Tick {
	if state, _ := l.values.State(path[:1], nil, time.Time{}); state.Quality == latest.Unfit {
		return windows.TickOf(state.UnfitSince)
	}
	for i := range l.fields {
		if f := &l.fields[i]; f.Value == "null" && slices.EqualFunc(f.Names, path, syntax.EqualNames) && windows.TickOf(f.Time) == l.time(path) {
			return windows.TickOf(f.Time)
		}
	}
	return 0
}

// Strangers returns the devices among some rows that have latest values, but have never sent an input of a rule.
func Strangers(rule alarm.Rule, rows []latest.Row) (ids []string) {
	c, err := Compile(rule)
	if err != nil || c.when == nil {
		return nil
	}
	inputs, sends := inputsOf(new(newCondition(c.when))), map[string]bool{}
	for i := range rows {
		known, id := latestFields{rows[i].Values, rows[i].Values.Fields()}, rows[i].Ref.Device
		if slices.ContainsFunc(inputs, func(in input) bool { return known.time(in.path)+known.unfitSince(in.path) != 0 }) {
			sends[id] = true
		} else if len(inputs) > 0 && len(known.fields) > 0 && !rows[i].Disabled {
			ids = append(ids, id)
		}
	}
	return slices.Compact(slices.DeleteFunc(ids, func(id string) bool { return sends[id] }))
}
