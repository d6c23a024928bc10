package migration

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// changeZonesOfTypes notes that the stored readings of a device type need a reread, if one of its drivers has turned
// local times into instants by other rules. docs/internals/formats/device-types.md has both settings.
func (h *Hub) changeZonesOfTypes(version string) change {
	now := windows.TickOf(h.Now())

	return func(values map[string][]byte) (entries []settings.Entry, _ error) {
		for _, key := range slices.Sorted(maps.Keys(values)) {
			name, isType := strings.CutPrefix(key, settings.DeviceType)
			if !isType {
				continue
			}
			since := firstChangeOfDrivers(values[key], version)
			if since > now {
				continue
			}

			e, err := withStaleReadings(name, values[settings.TypeReread+name], windows.Between(since, now))
			if err != nil {
				return nil, err
			}
			entries = append(entries, e)
			h.Logger.Warn("the stored readings of a device type need a reread, because the rules of its time zone have changed", "type", name, "since", since)
		}
		return entries, nil
	}
}

// firstChangeOfDrivers returns the first time at which the zone of a stored type's driver had other rules, or Never.
func firstChangeOfDrivers(stored []byte, version string) windows.Tick {
	var t struct {
		Drivers []struct {
			Zone string `json:"zone"`
		} `json:"drivers"`
	}
	_ = json.Unmarshal(stored, &t) // the node reports a damaged type

	first := windows.Never
	for _, d := range t.Drivers {
		first = min(first, firstChangeOf(d.Zone, version))
	}
	return first
}

// firstChangeOf returns the first time at which an earlier version had other rules for a zone, or Never. The name may be any text.
func firstChangeOf(name, version string) windows.Tick {
	if zone, isZone := timezone.Find(name); isZone {
		if _, since, changed := changeOf(zone, version); changed {
			return since
		}
	}
	return windows.Never
}

// withStaleReadings returns the record of a type's rereads, in which the messages of all devices that have arrived during
// a span may be stale. The stored record may be nil.
func withStaleReadings(name string, stored []byte, arrived windows.Span) (settings.Entry, error) {
	var known struct {
		Stale struct {
			Arrived struct {
				From int64 `json:"from"`
			} `json:"arrived"`
		} `json:"stale"`
	}
	record := map[string]any{"version": 1}
	members := map[string]json.RawMessage{}
	_, _ = json.Unmarshal(stored, &known), json.Unmarshal(stored, &members) // a missing record has no members
	for member, value := range members {
		record[member] = value
	}

	from := arrived.First().Millis()
	if earlier := known.Stale.Arrived.From; earlier > 0 {
		from = min(from, earlier)
	}
	record["stale"] = map[string]any{
		"arrived": map[string]int64{"from": from, "to": arrived.Last().Millis() + 1},
		"devices": []string{}, "any": true, "unsure": true,
	}

	value, err := json.Marshal(record)
	return settings.Entry{Key: settings.TypeReread + name, Value: value}, err
}
