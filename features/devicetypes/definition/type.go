package definition

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/pipeline"
)

// Type is a kind of device.
type Type struct {
	Name        string `json:"name" yaml:"name"`
	Description string `json:"description,omitempty" yaml:"description,omitempty"`
	// Devices is a device query condition.
	Devices string `json:"devices" yaml:"devices"`
	// Priority decides between types that select the same device. The highest priority wins.
	Priority int      `json:"priority,omitempty" yaml:"priority,omitempty"`
	Fields   []Field  `json:"fields" yaml:"fields"`
	Drivers  []Driver `json:"drivers,omitempty" yaml:"drivers,omitempty"`
}

// Kind is the data type of a field.
type Kind string

// The kinds of fields.
const (
	Number  Kind = "number" // always a float
	Integer Kind = "integer"
	Boolean Kind = "boolean"
	Text    Kind = "text"
	Point   Kind = "point" // a GeoJSON point
)

// Field is one value of a type's readings. In a YAML file, its name is its key.
type Field struct {
	Name  string `json:"name" yaml:"-"`
	Kind  Kind   `json:"type" yaml:"type"`
	Unit  string `json:"unit,omitempty" yaml:"unit,omitempty"`
	Label string `json:"label,omitempty" yaml:"label,omitempty"`
	// Min and Max are the limits of the sensor. A value beyond them is NULL.
	Min *float64 `json:"min,omitempty" yaml:"min,omitempty"`
	Max *float64 `json:"max,omitempty" yaml:"max,omitempty"`
	// StaleAfter is a duration, such as 15m. An older latest value is shown as stale.
	StaleAfter string `json:"staleAfter,omitempty" yaml:"stale_after,omitempty"`
	// Write says how the field is set: see [Field.Target].
	Write string `json:"write,omitempty" yaml:"write,omitempty"`
	// Payload is what a write sends, with {{value}} in place of the value. The default is the value alone.
	Payload string `json:"payload,omitempty" yaml:"payload,omitempty"`
}

// Driver reads one form of messages.
type Driver struct {
	// When is a SQL condition. A driver without one reads every message that reaches it.
	When string `json:"when,omitempty" yaml:"when,omitempty"`

	// The payload settings of a pipeline.
	Format    pipeline.Format `json:"format,omitempty" yaml:"format,omitempty"`
	Delimiter string          `json:"delimiter,omitempty" yaml:"delimiter,omitempty"`
	Header    *bool           `json:"header,omitempty" yaml:"header,omitempty"`
	Columns   []string        `json:"columns,omitempty" yaml:"columns,omitempty,flow"`
	Proto     pipeline.Source `json:"proto,omitempty" yaml:"proto,omitempty"`
	Message   string          `json:"message,omitempty" yaml:"message,omitempty"`
	Precision string          `json:"precision,omitempty" yaml:"precision,omitempty"`
	Decoder   pipeline.Source `json:"decoder,omitempty" yaml:"decoder,omitempty"`
	Schema    pipeline.Source `json:"schema,omitempty" yaml:"schema,omitempty"`

	Envelope Envelope `json:"envelope,omitempty" yaml:"envelope,omitempty"`
	// Each is the path of an array whose elements are the readings, with dots between the names.
	Each  string `json:"each,omitempty" yaml:"each,omitempty"`
	Pairs *Pairs `json:"pairs,omitempty" yaml:"pairs,omitempty,flow"`

	// Time is a SQL expression for the time of measurement, and Zone is the zone of a time without an offset.
	Time string `json:"time,omitempty" yaml:"time,omitempty"`
	Zone string `json:"zone,omitempty" yaml:"zone,omitempty"`
	// MaxAge is a duration, such as 7d. A time that lies further before the arrival is a bad time.
	MaxAge string `json:"maxAge,omitempty" yaml:"max_age,omitempty"`
	// Select has SQL expressions by the name of their field.
	Select map[string]string `json:"select,omitempty" yaml:"select,omitempty"`
	// Write has SQL expressions that convert the values of writable fields on their way to the device.
	Write map[string]string `json:"write,omitempty" yaml:"write,omitempty"`
}

// Payload returns the driver's payload settings.
func (d *Driver) Payload() pipeline.Payload {
	p := pipeline.Payload{
		Format: d.Format, Delimiter: d.Delimiter, Columns: pipeline.ColumnsOf(d.Columns...),
		Proto: d.Proto, Message: d.Message, Precision: d.Precision, Decoder: d.Decoder, Schema: d.Schema,
	}
	if d.Header != nil {
		if p.Header = "false"; *d.Header {
			p.Header = "true"
		}
	}
	return p
}

// Field returns the field with a name in any case, or nil.
func (t *Type) Field(name string) *Field {
	if i := slices.IndexFunc(t.Fields, func(f Field) bool { return strings.EqualFold(f.Name, name) }); i >= 0 {
		return &t.Fields[i]
	}
	return nil
}

// FieldNames returns the names of the fields in their order.
func (t *Type) FieldNames() (names []string) {
	for i := range t.Fields {
		names = append(names, t.Fields[i].Name)
	}
	return names
}
