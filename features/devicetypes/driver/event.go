package driver

import (
	"bytes"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// found is the member of the current event that a source reads.
type found struct {
	json  []byte // nil if the event has no such member
	text  []byte // of a string: without quotes and escapes
	exact bool   // the name has the same case
}

// event appends the reading of one event. If whole is false, the reading has only the fields. After an
// error, dst is unchanged and no problem is noted.
func (r *Reader) event(dst device.Readings, c *compiled, s *sql.Scanner, text []byte, whole bool) (device.Readings, error) {
	clear(r.found)
	r.object = append(r.object[:0], '{')
	if r.shapeOf != c {
		r.shapeOf, r.shape = c, r.shape[:0]
	}
	place, others := 0, 0
	err := r.members.Read(text, func(name, json, text []byte) {
		m := r.memberAt(place, name)
		if place++; m != nil {
			for _, i := range m.sources { // as in SQL, the exact name wins, and otherwise the last member
				if exact := string(name) == c.sources[i].member; exact || !r.found[i].exact {
					r.found[i] = found{json, text, exact}
				}
			}
		}
		if whole && (m == nil || !m.hidden) {
			r.copyMember(name, json)
			others++
		}
	})
	if err == nil && s != nil {
		if c.readsTopic {
			text = r.withTopic(text)
		}
		err = s.Scan(text, &r.envelope)
	}
	if err != nil {
		return dst, err
	}
	members := len(r.object)
	r.unfit = append(r.unfit[:0], '[')
	for i := range r.t.Fields {
		f := &r.t.Fields[i]
		if json := r.found[i].asWritten(f); json != nil {
			r.object = append(append(append(r.object, r.t.keys[i]...), json...), ',')
		} else if !r.convertField(c, s, i, text) {
			r.unfit = append(append(r.unfit, bytes.TrimSuffix(r.t.keys[i], []byte(":"))...), ',')
		}
	}
	r.fields = r.object[members:]
	r.line.hasValues = len(r.fields) > 0
	r.line.time, r.line.badTime = r.time(c, s, r.line.hasValues && !r.line.isPresent)
	reading := device.Reading{Type: r.typeName, Time: r.line.time, JSON: append(bytes.TrimSuffix(r.object, []byte(",")), '}')}
	if len(r.unfit) > 1 {
		reading.Unfit = append(r.unfit[:len(r.unfit)-1], ']')
	}
	if r.line.hasValues {
		reading.FirstField = others + 1
	}
	return dst.AppendReading(reading), nil
}

// convertField adds the field with an index to the reading, unless the event lacks the field. It reports
// false if the field is unfit.
func (r *Reader) convertField(c *compiled, s *sql.Scanner, i int, event []byte) bool {
	v, failed := r.value(c, s, i, r.t.Fields[i].Name)
	from := &c.sources[i]
	switch {
	case !v.IsNull():
		return r.addField(i, v)
	case from.expression == 0:
		return r.found[i].json == nil
	}
	return !failed && !from.isUnfitNull(c.list[from.expression-1], s.Env(from.expression-1), event)
}

// seenMember is a member of an earlier event.
type seenMember struct {
	name   []byte
	member *member
}

// maxShape limits the members that a reader remembers.
const maxShape = 64

// memberAt returns what to do with the member at a place of the event, or nil. Devices send their members
// in a fixed order, so the member is usually the same as in the previous event.
func (r *Reader) memberAt(place int, name []byte) *member {
	if place < len(r.shape) && bytes.Equal(r.shape[place].name, name) {
		return r.shape[place].member
	}
	m := r.shapeOf.members[string(r.lower(name))]
	if place <= len(r.shape) && place < maxShape && len(name) <= definition.MaxText {
		r.shape = slices.Grow(r.shape[:place], 1)[:place+1] // the name's memory is used again
		r.shape[place] = seenMember{append(r.shape[place].name[:0], name...), m}
	}
	return m
}

// lower returns a name in lower case. The result is valid until the next call.
func (r *Reader) lower(name []byte) []byte {
	r.name = r.name[:0]
	for _, c := range name {
		if c >= 0x80 {
			return bytes.ToLower(name)
		} else if c-'A' < 26 {
			c += 'a' - 'A'
		}
		r.name = append(r.name, c)
	}
	return r.name
}

func (r *Reader) copyMember(name, json []byte) {
	r.object = append(jsontext.AppendString(r.object, name), ':')
	from := len(r.object)
	r.object = append(append(r.object, json...), ',')
	if json[0] != '{' && json[0] != '[' && json[0] != '"' {
		return
	}
	for rest := r.object[from:]; ; { // a reading is one line
		i := bytes.IndexByte(rest, '\n')
		if i < 0 {
			return
		}
		rest[i], rest = ' ', rest[i:]
	}
}

// value returns the value of a source, and whether its expression has failed. field names the source in a problem.
func (r *Reader) value(c *compiled, s *sql.Scanner, source int, field string) (_ windows.Value, failed bool) {
	n := c.sources[source].expression - 1
	if n < 0 {
		return r.found[source].value(), false
	}
	env := s.Env(n)
	env.Counts, env.Discarded = sql.Counts{}, false
	v := c.list[n].Value(env)
	switch {
	case len(env.Errors) > 0:
		r.note(Failed, field, env.Errors[0].Error)
		return windows.Value{}, true
	case v.IsNull() && env.Counts != sql.Counts{}:
		r.note(Failed, field, func() string { return "the expression divides by zero or overflows" })
		return v, true
	}
	return v, false
}

// asWritten returns the member's JSON if a field can take the member without a conversion, and otherwise nil.
func (f *found) asWritten(field *definition.Field) []byte {
	switch {
	case f.json == nil:
	case fitsAsWritten(field, f.json):
		return f.json
	case f.json[0] == '"' && isDecimal(f.text) && fitsAsWritten(field, f.text):
		return f.text
	}
	return nil
}

func (f *found) value() windows.Value {
	switch {
	case f.json == nil:
		return windows.Value{}
	case f.json[0] == '"':
		return windows.StringOf(partition.Text(f.text))
	}
	if n, ok := wholeNumber(f.json); ok {
		return windows.BigintOf(n)
	}
	v, _ := jsontext.Parse(f.json) // the member reader has checked the text
	return v
}

// addField reports whether the value fits the field.
func (r *Reader) addField(i int, v windows.Value) bool {
	f, before := &r.t.Fields[i], len(r.object)
	if written := r.found[i].json; f.Kind == definition.Text && written != nil && isNumber(&v) {
		v = windows.StringOf(partition.Text(written)) // the version 1.10 is not 1.1
	}
	object, problem := AppendValue(append(r.object, r.t.keys[i]...), f, v)
	if r.object = append(object, ','); problem != "" {
		r.object = r.object[:before]
		example := v // so that only a problem moves a value to the heap
		r.note(problem, f.Name, func() string { return jsonText(&example) })
	}
	return problem == ""
}
