package reread

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

const maxNamed = 1000

// stale covers the messages whose stored readings differ from those that their type gives now.
type stale struct {
	Arrived history.Period `json:"arrived"`
	Devices []string       `json:"devices"`          // sorted; if there are maxNamed, any device may be affected
	Any     bool           `json:"any,omitempty"`    // any device may be affected, however few are named
	Unsure  bool           `json:"unsure,omitempty"` // the survey has ended before it found such a message

	// Fields has the members whose values differ, in order. Measured has the arrival and the old and new times of
	// measurement. Both are zero if that is not known of every message.
	Fields   []string       `json:"fields,omitempty"`
	Measured history.Period `json:"measured,omitzero"`
}

func (s *stale) add(p windows.Span, devices ...string) {
	if p.IsEmpty() {
		return
	}
	s.Arrived.Extend(p)
	for _, id := range devices {
		if i, known := slices.BinarySearch(s.Devices, id); !known && len(s.Devices) < maxNamed {
			s.Devices = slices.Insert(s.Devices, i, id)
		}
	}
}

func (s *stale) merge(other stale) {
	if !other.Arrived.Span().IsEmpty() {
		s.Unsure = other.Unsure && (s.Unsure || s.Arrived.IsZero())
		s.Any = s.Any || other.Any
		s.addDetails(other.Fields, other.Measured.Span())
		s.add(other.Arrived.Span(), other.Devices...)
	}
}

// addDetails adds to Fields and Measured. It must precede the add for the same messages.
func (s *stale) addDetails(fields []string, measured windows.Span) {
	knewAll := s.Fields != nil || s.Arrived.IsZero()
	s.Fields = slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Fields, fields))))
	s.Measured.Extend(measured)

	if !knewAll || fields == nil || len(s.Fields) > maxFields {
		s.Fields, s.Measured = nil, history.Period{}
	}
}

// remove takes out some devices, which are sorted, if a period has all the messages.
func (s *stale) remove(p windows.Span, devices []string) {
	if !s.isOfAny() && p.Covers(s.Arrived.Span()) {
		s.Devices = slices.DeleteFunc(s.Devices, func(id string) bool { return has(devices, id) })
	}
	if len(s.Devices) == 0 && !s.Any {
		*s = stale{}
	}
}

func (s *stale) isOfAny() bool { return s.Any || len(s.Devices) == maxNamed }

func (s *stale) mayHave(id string) bool { return s.isOfAny() || has(s.Devices, id) }

func has(sorted []string, id string) bool {
	_, ok := slices.BinarySearch(sorted, id)
	return ok
}

// note adds the row that a reader has just judged, if the row is stale. A reading also differs if a twin has
// changed or the driver reads the clock. Such a row counts only if it is suspected, or if no type has read it.
func (s *stale) note(r *reader, row *history.Row, outcome string, suspected bool) {
	suspected = suspected || len(row.Readings) == 0
	mayDiffer := replaces(outcome) || outcome == KeptFailed || (outcome == KeptTwin && suspected)
	if !mayDiffer {
		return
	}
	stored, fresh := valuesOf(r.stored(row)), valuesOf(r.readings)
	if !suspected {
		r.dropClockValues(row, stored, fresh)
	}
	if !reflect.DeepEqual(stored, fresh) {
		reread := *row
		reread.Readings = r.readings
		s.addDetails(differingFields(stored, fresh), timesOf(row).Join(timesOf(&reread)))
		s.add(windows.WholeMillisecond(row.Time), r.from.ref.Device)
	}
}

// differingFields names the members in which the readings of a message differ. Another number of readings counts as
// another time, which concerns every query.
func differingFields(stored, fresh []map[string]any) (names []string) {
	if len(stored) != len(fresh) {
		return []string{timeField}
	}

	for i := range stored {
		for _, name := range slices.Concat(slices.Collect(maps.Keys(stored[i])), slices.Collect(maps.Keys(fresh[i]))) {
			_, isStored := stored[i][name]
			_, isFresh := fresh[i][name]
			if isStored != isFresh || !reflect.DeepEqual(stored[i][name], fresh[i][name]) {
				names = append(names, name)
			}
		}
	}
	return names
}

// dropClockValues deletes the members that change with a row's arrival time. The driver first ran with the node's
// time, which is a little off the log's timestamp, so those members cannot be reproduced.
func (r *reader) dropClockValues(row *history.Row, stored, fresh []map[string]any) {
	const shift = 5003 // milliseconds; not whole seconds, so that the fraction changes too
	for _, arrival := range []int64{row.Time - shift, row.Time + shift} {
		readings, _, _ := r.readAt(nil, row, arrival)
		shifted := valuesOf(readings)
		for i := range min(len(stored), len(fresh), len(shifted)) {
			for name, value := range fresh[i] {
				if !reflect.DeepEqual(value, shifted[i][name]) {
					delete(stored[i], name)
					delete(fresh[i], name)
				}
			}
		}
	}
}

// valuesOf decodes readings, so that the order of members and the spelling of numbers make no difference.
func valuesOf(all device.Readings) (list []map[string]any) {
	for r := range all.All() {
		values := map[string]any{}
		if r.Time != 0 {
			values[timeField] = time.UnixMilli(r.Time).UTC()
		}
		if json.Unmarshal(r.JSON, &values) == nil {
			list = append(list, values)
		}
	}
	return list
}

// Stale returns a warning if a type has stale messages. It names no device and no time, so any user may see it.
func (s *Service) Stale(name string) []string {
	found := s.records.Get()[name].Stale
	if found.Arrived.IsZero() {
		return nil
	}
	were := "were"
	if found.Unsure {
		were = "may have been"
	}
	return []string{fmt.Sprintf("older readings %s read in another way than the type %s reads messages now, so a field can have two meanings; run '%s'", were, name, shellword.Gemello("type", "reread").Operands(name))}
}

// Warnings implements [pastsql.Types].
func (s *Service) Warnings(f history.Filter, snapshot *history.Snapshot) (all []warning.Coded) {
	records := s.records.Get()
	for _, name := range slices.Sorted(maps.Keys(records)) {
		r := records[name]
		var texts []string
		if r.Stale.affects(f, snapshot, false) && s.Catalog.Current().Named(name) != nil {
			texts = s.Stale(name)
		}
		if r.Orphans.affects(f, snapshot, false) && s.Catalog.Current().Named(name) != nil {
			texts = append(texts, fmt.Sprintf("the range may have readings of deleted devices from before a change of the type %s, "+
				"which name no type; '%s' has the command that rereads them", name, shellword.Gemello("type", "show").Operands(name)))
		}
		if r.Forgotten.affects(f, snapshot, true) {
			texts = append(texts, fmt.Sprintf("messages that are only in the log may have their readings from before a reread of the type %s, which has had too many rereads or devices; "+
				"turn the history on, and run '%s'", name, shellword.Gemello("type", "reread").Operands(name)))
		}
		for _, text := range texts {
			all = append(all, warning.Coded{Code: "readOtherwise", Message: text})
		}
	}
	return all
}

// affects reports whether a query may read some of the messages.
func (s *stale) affects(f history.Filter, snapshot *history.Snapshot, onlyLog bool) bool {
	if s.Arrived.IsZero() || (f.Keys != nil && !slices.ContainsFunc(f.Keys, s.mayHave)) {
		return false
	}
	return slices.ContainsFunc(snapshot.Parts, func(p history.Part) bool {
		info := p.Info()
		return (info.InLog || !onlyLog) && info.Arrived().Common(f.Arrived()).Overlaps(s.Arrived.Span())
	})
}
