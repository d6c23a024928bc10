package catalog

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/dashboards/definition"
)

// A dashboard has the lowest version that can express it. An earlier release refuses a later version, where it
// would otherwise ignore what it does not know, and show a wrong panel without a warning.
const plainVersion, measuredVersion, siteVersion, audienceVersion, dialectVersion, yearVersion = 1, 2, 3, 4, 5, 6

// NeedsUpgrade reports whether a dashboard has settings that the previous release cannot read.
func NeedsUpgrade(d *definition.Dashboard) bool {
	return d.Audience != nil || d.TimeZone != "" || d.Range == definition.LastMonth || d.UsesPostgres()
}

// UsesYears reports whether a dashboard has a comparison, or a year as its range. Both need a later release than what
// [NeedsUpgrade] looks for.
func UsesYears(d *definition.Dashboard) bool {
	compares := slices.ContainsFunc(d.Panels, func(p definition.Panel) bool { return p.Compare != "" })
	return compares || d.Range == definition.ThisYear || d.Range == definition.LastYear
}

func needsSiteVersion(p definition.Panel) bool {
	first := []definition.Kind{definition.TimeSeries, definition.Bar, definition.Number, definition.Table, definition.Alarms}
	return !slices.Contains(first, p.Kind) || p.SecondAxis != nil || p.Kind == definition.Alarms && p.Devices != ""
}

func versionOf(d *definition.Dashboard) int {
	if UsesYears(d) {
		return yearVersion
	}
	if d.UsesPostgres() {
		return dialectVersion
	}
	if NeedsUpgrade(d) {
		return audienceVersion
	}
	if d.Range == definition.Today || d.Range == definition.ThisMonth || slices.ContainsFunc(d.Panels, needsSiteVersion) {
		return siteVersion
	}
	if slices.ContainsFunc(d.Panels, func(p definition.Panel) bool { return p.Measured() }) {
		return measuredVersion
	}
	return plainVersion
}

// Stored is a dashboard as the settings have it.
type Stored struct {
	Version int `json:"version"`
	// ETag is random, so that it tells a viewer nothing about the panels that are hidden.
	ETag    string    `json:"etag"`
	Updated time.Time `json:"updated"`
	definition.Dashboard
}

// Entry is a decoded setting. It must not be changed.
type Entry struct {
	Stored
	// Err says why the setting cannot be decoded. The entry then has only a name and a title.
	Err error
	// Plan compiles the queries in its first call.
	Plan func() definition.Plan

	value []byte
}

func decode(name string, value []byte) *Entry {
	e := &Entry{value: value}
	if err := json.Unmarshal(value, &e.Stored); err != nil || e.Version < plainVersion || e.Version > yearVersion {
		e.Stored = Stored{Dashboard: definition.Dashboard{Name: name, Title: name}}
		e.Err = fmt.Errorf("%w: this version of gemello cannot read the dashboard %s; upgrade the node, or delete the dashboard", rest.ErrConflict, name)
	}
	e.Plan = sync.OnceValue(e.Dashboard.Plan)
	return e
}
