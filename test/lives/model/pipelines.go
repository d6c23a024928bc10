package model

import (
	"time"
)

// The pipelines that an owner can create. Each writes the table with its own name.
const (
	Hourly = "hourly" // the energy of each device
	Daily  = "daily"  // the sums of the rows of Hourly
	Sites  = "sites"  // the energy of each site
	Used   = "used"   // the increase of each device's counter, without repeated messages
)

// The durations in the query of [Used].
const (
	Hold         = 36 * time.Hour
	RepeatWithin = 10 * time.Minute

	// Lookback is how long before a reading of a counter the readings can be that affect its step.
	Lookback = 3 * Hold
)

// Pipeline is the definition of a pipeline.
type Pipeline struct {
	Name   string
	Window time.Duration
	Field  string // that has the energy
	Factor int
	Repair time.Duration // zero: none

	Dated  bool   // Sites reads $tags instead of $twin
	Tariff Tariff // that Hourly joins; zero if it joins none
}

// Tariff has one price up to a time, and another price afterwards.
type Tariff struct {
	Change        time.Time
	Before, After int
}

// PriceAt returns the price at a time, or 1 without a tariff.
func (t Tariff) PriceAt(at time.Time) int {
	switch {
	case t == Tariff{}:
		return 1
	case at.After(t.Change):
		return t.After
	}
	return t.Before
}

// Writer returns the pipeline whose rows p reads, or empty text if p reads the devices.
func (p Pipeline) Writer() string {
	if p.Name == Daily {
		return Hourly
	}
	return ""
}

// ReadsField reports whether the query reads the field of the type.
func (p Pipeline) ReadsField() bool { return p.Name == Hourly || p.Name == Sites }

// Input returns the event times that can affect the rows of a window.
func (p Pipeline) Input(window Span) Span {
	if p.Name == Used {
		window.From = window.From.Add(-Lookback - RepeatWithin)
	}
	return window
}

// Table is a result topic.
type Table struct {
	Created time.Time
	Keeps   time.Duration
	Last    Pipeline  // the newest definition, also if the pipeline was deleted
	Deleted time.Time // when the pipeline was last deleted

	// HasHistory says that the topic's files may be the only copy of some rows. Rows are judged only for Keeps anyway.
	HasHistory bool
}

// keepsWithRepair is the retention of a topic that a pipeline with repair has created.
const keepsWithRepair = 400 * Day

// Apply creates or changes a pipeline.
func (h *Hub) Apply(p Pipeline, now time.Time) {
	table, hasTable := h.Tables[p.Name]
	_, exists := h.Pipelines[p.Name]

	switch {
	case !hasTable && p.Repair > 0:
		table = Table{Created: now, Keeps: keepsWithRepair, Last: p}
	case !hasTable:
		table = Table{Created: now, Keeps: h.Retention, Last: p}
	case !exists:
		h.add(Event{Kind: Recreated, At: now, Span: Span{To: now}, Table: p.Name, Gap: Span{table.Deleted, now}})
	}

	if table.Last != p {
		// Windows of different sizes overlap until an old and a new one have both ended.
		until := now
		if p.Window != table.Last.Window {
			until = now.Add(max(p.Window, table.Last.Window))
		}
		h.add(Event{Kind: Edited, At: now, Span: Span{To: until}, Table: p.Name, Before: table.Last})
	}

	table.Last = p
	h.Tables[p.Name] = table
	h.Pipelines[p.Name] = p
}

// Delete deletes a pipeline, and keeps its table.
func (h *Hub) Delete(name string, now time.Time) {
	table := h.Tables[name]
	table.Deleted = now
	h.Tables[name] = table
	delete(h.Pipelines, name)
}

// SetHistory gives a table a history, or takes it away.
func (h *Hub) SetHistory(name string, on bool) {
	table := h.Tables[name]
	table.HasHistory = on
	h.Tables[name] = table
}

// Repair notes that the owner has asked to repair the windows that begin in a range. With presentTwins,
// the present sites hold for the readings of that range from now on.
func (h *Hub) Repair(name string, windows Span, presentTwins bool, now time.Time) {
	h.add(Event{Kind: Repaired, At: now, Span: windows, Table: name, PresentTwins: presentTwins})
}

// Remedy notes that the owner has asked to repair the doubtful windows of a pipeline.
func (h *Hub) Remedy(name string, now time.Time) {
	h.add(Event{Kind: Remedied, At: now, Span: Span{To: now}, Table: name})
}

// Accept notes that the owner keeps some wrong or missing rows, of a pipeline and of its reader.
func (h *Hub) Accept(name string, kept map[string]map[Key][]Totals, now time.Time) {
	rows := map[string]map[Key]Totals{}
	for table := range kept {
		rows[table] = h.Rows(table)
	}

	// The query before an edit may still have to write its last window.
	const longestWindow = 3 * Day
	h.add(Event{Kind: Accepted, At: now, Span: Span{To: now.Add(longestWindow)}, Table: name, Rows: rows, Kept: kept})
}
