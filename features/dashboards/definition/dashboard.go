package definition

import (
	"fmt"
	"slices"
	"strings"
)

// The limits of a dashboard.
const (
	MaxBytes     = 64 << 10 // of its JSON
	MaxPanels    = 24
	MaxVariables = 8
	MaxChoices   = 1000 // of one variable
	MaxValue     = 256  // bytes of a variable's value

	maxName        = 64
	maxTitle       = 200
	maxDescription = 2000
	maxThresholds  = 8
	maxBuilder     = 4 << 10
	maxWidth       = 12
	maxHeight      = 4
	maxDecimals    = 10
)

const defaultRange = "1h"

// The values of Panel.By.
const byArrival, byMeasured = "arrival", "measured"

// Dashboard is a page of panels with one time range.
type Dashboard struct {
	Name        string   `json:"name" yaml:"name"`
	Title       string   `json:"title" yaml:"title"`
	Description string   `json:"description,omitempty" yaml:"description"`
	Audience    Audience `json:"audience,omitempty" yaml:"audience" limit:"nonempty"`
	// TimeZone is the zone of the dashboard's days, weeks and months. Without it, queries use UTC.
	TimeZone string `json:"timeZone,omitempty" yaml:"timeZone"`
	// Range is how far the panels look back, unless the viewer chooses another range.
	Range     string     `json:"range" yaml:"range"`
	Variables []Variable `json:"variables" yaml:"variables"`
	Panels    []Panel    `json:"panels" yaml:"panels"`
}

// Variable is a value that the viewer chooses, and that queries use as @name. Its choices come from at
// most one of Values and Query. A value is a string, a float64 or a bool.
type Variable struct {
	Name  string `json:"name" yaml:"name"`
	Label string `json:"label,omitempty" yaml:"label"`
	// Default is nil for All, or for the first choice if the variable is required.
	Default any `json:"default,omitempty" yaml:"default"`
	// Required removes the choice All.
	Required bool  `json:"required,omitempty" yaml:"required"`
	Values   []any `json:"values,omitempty" yaml:"values"`
	Query    `yaml:",inline"`
}

// Panel is one chart, number, table, map, control or list of alarms.
type Panel struct {
	ID          string `json:"id,omitempty" yaml:"id"`
	Title       string `json:"title,omitempty" yaml:"title"`
	Description string `json:"description,omitempty" yaml:"description"`
	Kind        Kind   `json:"kind" yaml:"kind"`
	Width       int    `json:"width,omitempty" yaml:"width"`
	Height      int    `json:"height,omitempty" yaml:"height"`

	// Range, if it is set, makes the SQL query read only the end of the dashboard's range.
	Range string `json:"range,omitempty" yaml:"range"`
	// By says which time the SQL query goes by: "measured" or "arrival". By default, the rows of windows go by
	// their window's time, and other records by their arrival.
	By    string `json:"by,omitempty" yaml:"by"`
	Query `yaml:",inline"`
	// Compare, if it is set, runs the SQL query for an earlier range too.
	Compare Comparison `json:"compare,omitempty" yaml:"compare"`

	Unit       string      `json:"unit,omitempty" yaml:"unit"`
	Decimals   *int        `json:"decimals,omitempty" yaml:"decimals"`
	Min        *float64    `json:"min,omitempty" yaml:"min"`
	Max        *float64    `json:"max,omitempty" yaml:"max"`
	Thresholds []Threshold `json:"thresholds,omitempty" yaml:"thresholds"`
	SecondAxis *Axis       `json:"secondAxis,omitempty" yaml:"secondAxis"`

	// The following fields filter a list of alarms. Device may be @name, and is also the device of a control.
	Rule     string `json:"rule,omitempty" yaml:"rule"`
	Severity string `json:"severity,omitempty" yaml:"severity"`
	Device   string `json:"device,omitempty" yaml:"device"`

	Action `yaml:",inline"`

	// Picture names the background of a map. Bounds are its edges in degrees: south, west, north and east.
	Picture string    `json:"picture,omitempty" yaml:"picture"`
	Bounds  []float64 `json:"bounds,omitempty" yaml:"bounds"`

	// Builder has the choices from which the console has written the query. The hub only stores them.
	Builder map[string]any `json:"builder,omitempty" yaml:"builder"`
}

// Measured reports whether the panel goes by the time of measurement.
func (p *Panel) Measured() bool { return p.By == byMeasured }

// Arrival reports whether the panel asks for the arrival time, even for the rows of windows.
func (p *Panel) Arrival() bool { return p.By == byArrival }

// Axis is the axis on the right of a chart, for the values of one column.
type Axis struct {
	Column string   `json:"column" yaml:"column"`
	Unit   string   `json:"unit,omitempty" yaml:"unit"`
	Min    *float64 `json:"min,omitempty" yaml:"min"`
	Max    *float64 `json:"max,omitempty" yaml:"max"`
}

// Action is what a control does. The hub only stores it: the browser sends the request, so that the rights and
// the audit trail are those of the person who clicks.
type Action struct {
	// Field is a writable field of the device's type, and Method is a direct method. One of them is set.
	Field  string `json:"field,omitempty" yaml:"field"`
	Method string `json:"method,omitempty" yaml:"method"`
	// Value is the payload of the method, or the only value that a button gives the field.
	Value   any  `json:"value,omitempty" yaml:"value"`
	Confirm bool `json:"confirm,omitempty" yaml:"confirm"`
}

// Threshold gives a color to the values from Value up.
type Threshold struct {
	Value float64 `json:"value" yaml:"value"`
	Color string  `json:"color" yaml:"color"`
	Label string  `json:"label,omitempty" yaml:"label"`
}

// Variable returns the variable with a name, or nil.
func (d *Dashboard) Variable(name string) *Variable {
	if i := slices.IndexFunc(d.Variables, func(v Variable) bool { return v.Name == name }); i >= 0 {
		return &d.Variables[i]
	}
	return nil
}

// queries returns the queries of the variables and the panels.
func (d *Dashboard) queries() (all []*Query) {
	for i := range d.Variables {
		all = append(all, &d.Variables[i].Query)
	}
	for i := range d.Panels {
		all = append(all, &d.Panels[i].Query)
	}
	return all
}

// Brief returns a copy of a normalized dashboard without the values that Normalize would fill in.
func (d *Dashboard) Brief() Dashboard {
	brief := *d
	brief.Panels = slices.Clone(d.Panels)
	for i := range brief.Panels {
		p := &brief.Panels[i]
		if p.ID == p.defaultID() {
			p.ID = ""
		}
		width, height := p.Kind.defaultSize()
		if p.Width == width {
			p.Width = 0
		}
		if p.Height == height {
			p.Height = 0
		}
	}
	return brief
}

// Bare is like Brief, and also leaves out the default title and range, and the numbered IDs of panels.
func (d *Dashboard) Bare() Dashboard {
	bare, taken := d.Brief(), map[string]bool{}
	if d.Title == d.Name {
		bare.Title = ""
	}
	if d.Range == defaultRange {
		bare.Range = ""
	}
	for i := range d.Panels {
		if d.Panels[i].ID == d.Panels[i].freeID(taken) {
			bare.Panels[i].ID = ""
		}
		taken[d.Panels[i].ID] = true
	}
	return bare
}

// freeID returns the default ID, with a number if that ID is taken.
func (p *Panel) freeID(taken map[string]bool) string {
	id := p.defaultID()
	for n := 2; taken[id]; n++ {
		id = fmt.Sprintf("%s-%d", p.defaultID(), n)
	}
	return id
}

// defaultID returns the words of the title joined by hyphens, or the kind if there are none.
func (p *Panel) defaultID() string {
	words := strings.FieldsFunc(strings.ToLower(p.Title), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	if id := strings.Join(words, "-"); id != "" {
		return id[:min(len(id), maxName-len("-24"))] // leaves room for a number that makes it unique
	}
	return string(p.Kind)
}
