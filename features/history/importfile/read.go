package importfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/windows/timezone"
)

// The values of [Options.Dates] and [Options.Decimal].
const (
	DayFirst, MonthFirst = "day-first", "month-first"
	Point, Comma         = "point", "comma"
)

// Options say what a file does not say itself. The zero value is usable. Errors name each option by its
// flag.
type Options struct {
	// Device is the device of all readings.
	Device string
	// DeviceColumn and TimeColumn are found by their usual names if they are empty. TimeColumn can also be
	// "DATE,CLOCK" for two columns, or "DATE," for dates without a time of day.
	DeviceColumn, TimeColumn string
	// Zone is the zone of the times that have no offset.
	Zone *timezone.Zone
	// Dates is the order of the day and the month.
	Dates string
	// Decimal is the decimal separator of numbers such as 1,234 in a CSV file.
	Decimal string
	// Raw says that a driver will read the rows, so they are messages and not finished readings.
	Raw bool
}

// Check returns an error if an option has an invalid value. It also sets the zone, unless that name is empty.
func (o *Options) Check(zone string) error {
	if zone != "" {
		found, ok := timezone.Find(zone)
		if !ok {
			return fmt.Errorf("--zone %.60q is not a time zone; use a name such as UTC or Europe/Rome", zone)
		}
		o.Zone = &found
	}

	switch {
	case o.Dates != "" && o.Dates != DayFirst && o.Dates != MonthFirst:
		return fmt.Errorf("invalid value %.60q for --dates; use %s or %s", o.Dates, DayFirst, MonthFirst)
	case o.Decimal != "" && o.Decimal != Point && o.Decimal != Comma:
		return fmt.Errorf("invalid value %.60q for --decimal; use %s or %s", o.Decimal, Point, Comma)
	case o.Device != "":
		return device.ValidID(o.Device)
	}
	return nil
}

// Reading is one row of a file.
type Reading struct {
	Device, Module string
	Time           int64 // in Unix milliseconds
	// Fields are the members of the body, unless Raw is set.
	Fields []Field
	// Context has the columns of the time and the device, which a driver may read too. It needs [Options.Raw].
	Context []Field
	// Raw is the JSON of an exported body that is not an object. If Encoding is set, it is a string.
	Raw        json.RawMessage
	Encoding   string
	Properties map[string]string
	// Decoded says that no driver may read the body, in spite of [Options.Raw].
	Decoded bool
	// Place names the row, such as "line 7".
	Place string
}

// Field is a value of a reading.
type Field struct {
	Name string
	JSON json.RawMessage
	// Cell is the text of a CSV cell, which a number can have lost, as in 1,10.
	Cell string
}

// record is a row as its format has it. A member has either a cell or JSON.
type record struct {
	place   string
	members []Field
}

// table is a file in one of the formats.
type table struct {
	// columns are the names of a header, or nil if each record has its own.
	columns []string
	// each visits the records, and may be called again. The members are valid during the visit.
	each func(visit func(*record) error) error
	// decimal is what a number such as 1.234 means without further evidence, or empty.
	decimal string
	notes   []string
}

// Read calls visit with each reading of a file, whose format it tells from the content. It returns
// notes about what the user may not expect. After an error, the caller must discard the readings.
func Read(data []byte, o Options, visit func(*Reading) error) (notes []string, err error) {
	t, err := open(data, &o)
	if err != nil {
		return nil, err
	}
	return t.read(o, visit)
}

// read implements [Read] for an open file.
func (t *table) read(o Options, visit func(*Reading) error) (notes []string, err error) {
	c := converter{o: &o, commas: t.decimal == Point, times: newTimes(&o), halves: newHalves(), numbers: newNumbers(cmp.Or(o.Decimal, t.decimal), o.Decimal != "")}
	inPlace := func(do func(*record) error) func(*record) error {
		return func(r *record) error {
			if err := do(r); err != nil {
				return fmt.Errorf("%s: %w", r.place, err)
			}
			return nil
		}
	}
	if t.columns != nil {
		if c.layout, err = findLayout(t.columns, &o); err != nil {
			return nil, err
		}
	}
	if err := t.each(inPlace(c.survey)); err != nil {
		return nil, err
	}

	pair, err := c.halves.pair()
	if err != nil {
		return nil, err
	}
	if pair != "" && pair != o.TimeColumn { // the survey has taken one half of the time for a field
		o.TimeColumn = pair
		return t.read(o, visit)
	}

	count := 0
	err = t.each(inPlace(func(r *record) error {
		return c.convert(r, func(reading *Reading) error { count++; return visit(reading) })
	}))
	if err == nil && count == 0 {
		err = errors.New("the file has no readings")
	}
	if c.empty > 0 {
		t.notes = append(t.notes, fmt.Sprintf("rows that have a time but no values are left out (%d in all)", c.empty))
	}
	if o.Raw { // the driver reports the values that it cannot use
		return t.notes, err
	}
	return append(t.notes, c.numbers.notes()...), err
}

func open(data []byte, o *Options) (*table, error) {
	switch {
	case bytes.HasPrefix(data, []byte("PAR1")):
		return openParquet(data)
	case bytes.HasPrefix(data, []byte("PK\x03\x04")), bytes.HasPrefix(data, []byte("\xd0\xcf\x11\xe0")):
		return nil, errors.New("the file is a workbook or a ZIP archive; save the sheet as CSV in UTF-8, or unpack the archive")
	case bytes.HasPrefix(data, []byte("\x1f\x8b")):
		return nil, errors.New("the file is compressed; unpack it with gunzip")
	}
	text, err := textfile.Decode(data, nil)
	if err != nil {
		return nil, err
	}
	switch start := bytes.TrimSpace(text); {
	case len(start) == 0:
		return nil, errors.New("the file is empty")
	case start[0] == '{':
		return openLines(text), nil
	case start[0] == '[' && json.Valid(start):
		return nil, errors.New("the file is a JSON array, but must have one JSON object per line; convert it with: jq -c '.[]' FILE")
	}
	return openCSV(string(text), o)
}
