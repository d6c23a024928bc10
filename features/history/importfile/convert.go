package importfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// converter turns records into readings.
type converter struct {
	o       *Options
	layout  *layout // nil if each record has its own
	times   *times
	halves  *halves
	numbers *numbers
	commas  bool // the file is CSV with commas, so a spreadsheet has not changed the numbers of an export

	// The layout of the last record, for a file without a header.
	lastColumns []string
	last        *layout

	replaced string // the device in the file that Options.Device replaces
	empty    int    // rows without values
}

func (c *converter) layoutOf(r *record) (_ *layout, err error) {
	if c.layout != nil {
		return c.layout, nil
	}
	if c.last == nil || !slices.EqualFunc(r.members, c.lastColumns, func(f Field, name string) bool { return f.Name == name }) {
		c.lastColumns = c.lastColumns[:0]
		for _, f := range r.members {
			c.lastColumns = append(c.lastColumns, f.Name)
		}
		c.last, err = findLayout(c.lastColumns, c.o)
	}
	return c.last, err
}

// member returns the zero value if the record lacks the member.
func (r *record) member(name string) Field {
	if i := slices.IndexFunc(r.members, func(f Field) bool { return f.Name == name }); i >= 0 && name != "" {
		return r.members[i]
	}
	return Field{}
}

// text returns a cell, the content of a JSON string, or other JSON. It is empty for null.
func (f Field) text() (text string) {
	if f.JSON == nil {
		return f.Cell
	}
	if json.Unmarshal(f.JSON, &text) != nil {
		return string(f.JSON)
	}
	return text
}

func (c *converter) timeOf(l *layout, r *record) (string, error) {
	text := strings.TrimSpace(cmp.Or(r.member(l.time).text(), r.member(l.fallback).text()))
	if text == "" {
		return "", fmt.Errorf("the column %.60q has no time", cmp.Or(l.fallback, l.time))
	}
	if l.clock == "" {
		return text, nil
	}
	clock := strings.TrimSpace(r.member(l.clock).text())
	if clock == "" {
		return "", fmt.Errorf("the column %.60q has no time", l.clock)
	}
	return c.halves.dateOf(text) + " " + clock, nil
}

// survey is the first pass.
func (c *converter) survey(r *record) error {
	l, err := c.layoutOf(r)
	if err != nil {
		return err
	}
	text, err := c.timeOf(l, r)
	if err != nil {
		return err
	}
	c.halves.survey(l, r, text, c.times)
	for _, f := range r.members {
		if f.JSON == nil && l.isField(f.Name) && !(l.exported && c.commas) {
			c.numbers.survey(f.Name, f.Cell, r.place)
		}
	}
	return c.times.survey(text, r.place)
}

// convert is the second pass. An exported message can have several readings.
func (c *converter) convert(r *record, visit func(*Reading) error) error {
	l, err := c.layoutOf(r)
	if err != nil {
		return err
	}
	reading := Reading{Place: r.place, Module: r.member(l.module).text()}
	if reading.Device, err = c.deviceOf(r, l); err != nil {
		return err
	}
	text, _ := c.timeOf(l, r) // the survey has returned the error
	if reading.Time, err = c.times.parse(text, reading.Device, l.utc); err != nil {
		return err
	}
	if l.envelope {
		return c.unwrap(r, &reading, visit)
	}
	if c.o.Raw && l.exported && r.member(exportTime).text() != "" {
		return errors.New("the exported table has readings, which a driver would convert a second time; leave out --raw, or export the messages as JSON lines")
	}
	for _, f := range r.members {
		if !l.isField(f.Name) {
			if c.o.Raw && !l.exported {
				reading.Context = append(reading.Context, l.forDriver(f, reading.Time))
			}
			continue
		}
		if f.JSON == nil {
			if f.JSON, err = c.cellValue(f, l.exported); err != nil {
				return err
			}
		}
		reading.Fields = append(reading.Fields, f)
	}
	if l.exported {
		restoreMessage(&reading)
	} else if len(reading.Fields) == 0 {
		c.empty++
		return nil
	}
	return visit(&reading)
}

// forDriver returns a column that is not a field, as JSON. A local time is replaced by the row's time,
// because a driver knows neither the file's zone nor its order of dates.
func (l *layout) forDriver(f Field, at int64) Field {
	text := f.text()
	_, iso := windows.ParseTime(text)
	switch isTime := f.Name == l.time; {
	case isTime && json.Valid([]byte(text)): // a Unix time
		f.JSON = json.RawMessage(text)
	case isTime && !(iso && windows.HasOffset(text)):
		f.JSON = fmt.Appendf(nil, "%q", time.UnixMilli(at).UTC().Format(time.RFC3339Nano))
	case f.JSON == nil:
		f.JSON = jsontext.AppendString(nil, []byte(text))
	}
	return f
}

func (c *converter) deviceOf(r *record, l *layout) (string, error) {
	id := r.member(l.device).text()
	switch {
	case c.o.Device == "" && id == "":
		return "", fmt.Errorf("the column %.60q has no device", l.device)
	case c.o.Device == "":
		return id, nil
	case id != "" && c.replaced != "" && id != c.replaced:
		return "", fmt.Errorf("the column %.60q has several devices, such as %.60q and %.60q, which --device would mix; leave out --device", l.device, c.replaced, id)
	}
	c.replaced = cmp.Or(c.replaced, id)
	return c.o.Device, nil
}

// cellValue returns the JSON of a cell. Quotation marks do not make a cell text, because some programs
// quote every cell.
func (c *converter) cellValue(f Field, exported bool) (json.RawMessage, error) {
	cell := f.Cell
	switch plain := exported && c.commas; {
	case strings.EqualFold(cell, "true"), strings.EqualFold(cell, "false"):
		return json.RawMessage(strings.ToLower(cell)), nil
	case (cell[0] == '{' || cell[0] == '[' || plain && cell[0] != '"') && json.Valid([]byte(cell)):
		return json.RawMessage(cell), nil
	case exported && len(cell) > 1 && cell[0] == '\'' && strings.IndexByte("=+-@\t\r\n", cell[1]) >= 0:
		cell = cell[1:] // the export has kept a spreadsheet from running the text as a formula
	case !plain:
		if number, err := c.numbers.parse(f.Name, cell); number != "" || err != nil {
			return json.RawMessage(number), err
		}
	}
	return jsontext.AppendString(nil, []byte(cell)), nil
}

// restoreMessage undoes what an export does to give a message columns.
func restoreMessage(r *Reading) {
	all := r.Fields
	r.Fields = nil
	for _, f := range all {
		switch f.Name {
		case exportTopic:
			r.Properties = map[string]string{"topic": f.text()}
		case exportOther:
			if more, err := appendMembers(r.Fields, f.JSON); err == nil {
				r.Fields = more
				break
			}
			fallthrough
		default:
			r.Fields = append(r.Fields, f)
		}
	}
	if len(r.Fields) != 1 {
		return
	}
	switch f := r.Fields[0]; {
	case f.Name == exportBinary:
		r.Fields, r.Raw, r.Encoding = nil, jsontext.AppendString(nil, []byte(cmp.Or(f.Cell, f.text()))), "base64"
	case f.Name == exportText && f.JSON[0] != '{':
		r.Fields, r.Raw, r.Encoding = nil, jsontext.AppendString(nil, []byte(f.text())), "text"
	}
}

// unwrap visits the readings of a message whose body is one member of its record. If a driver has read the
// message, its readings take the place of the body, unless a driver will read the body again.
func (c *converter) unwrap(r *record, reading *Reading, visit func(*Reading) error) (err error) {
	if string(r.member("voided").JSON) == "true" {
		return nil
	}
	isCorrected := string(r.member("corrected").JSON) == "true" // a driver would bring the wrong values back

	if text := r.member("properties").text(); text != "" && json.Unmarshal([]byte(text), &reading.Properties) != nil {
		return errors.New("the properties are not a JSON object of strings")
	}
	var readings []struct {
		Time   time.Time
		Values json.RawMessage
	}
	if text := r.member("readings").text(); text != "" && json.Unmarshal([]byte(text), &readings) != nil {
		return errors.New("the readings are not in the form that gemello history prints; export the device with that command")
	}
	found := false
	for _, one := range readings {
		if one.Values == nil || (c.o.Raw && !isCorrected) {
			continue
		}
		typed := *reading
		typed.Decoded, typed.Context = c.o.Raw, nil
		if typed.Fields, err = appendMembers(nil, one.Values); err != nil {
			return fmt.Errorf("the values of a reading are not a JSON object: %w", err)
		}
		typed.Time, found = one.Time.UnixMilli(), true
		if err := visit(&typed); err != nil {
			return err
		}
	}
	if found {
		return nil
	}
	body := r.member("body")
	if reading.Encoding = r.member("encoding").text(); body.JSON == nil {
		body.JSON = jsontext.AppendString(nil, []byte(body.Cell))
	}
	// A table has the JSON of a body as text. A line of an export has a text only with its encoding.
	if text := body.text(); reading.Encoding == "" && body.JSON[0] == '"' && json.Valid([]byte(text)) && strings.ContainsAny(text[:1], "{[") {
		body.JSON = json.RawMessage(text)
	}
	if reading.Fields, err = appendMembers(nil, body.JSON); err != nil || reading.Encoding != "" {
		reading.Fields, reading.Raw = nil, body.JSON
	}
	return visit(reading)
}
