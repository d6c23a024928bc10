package sparkplug

import (
	"encoding/base64"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/gemello/gemello/sql/jsontext"
)

// writer converts the values of one payload to JSON.
type writer struct {
	reader
	out   []byte
	limit int    // of len(out)
	birth *Birth // may be nil
}

func (w *writer) text(s string) { w.out = append(w.out, s...) }

// separate begins the next element of an array or member of an object. It reports false after an error.
// Every loop calls it, so the JSON never exceeds the limit by more than one value.
func (w *writer) separate() bool {
	if len(w.out) > w.limit && w.err == nil {
		w.err = ErrTooLarge
	}
	if last := w.out[len(w.out)-1]; last != '[' && last != '{' {
		w.text(",")
	}
	return w.err == nil
}

// member is separate for a member with this name.
func (w *writer) member(name []byte) bool {
	ok := w.separate()
	w.out = append(jsontext.AppendString(w.out, name), ':')
	return ok
}

// value writes a value. The field that was sent decides how, and the data type only refines that, so a
// value without a type is still readable. place is that of the value's metric in the birth.
func (w *writer) value(t dataType, v value, place int32, depth int) {
	switch v.kind {
	case noValue:
		w.text("null")
	case intValue:
		w.out = appendInteger(w.out, t, v.bits, 4)
	case longValue:
		w.out = appendInteger(w.out, t, v.bits, 8)
	case floatValue:
		w.out = appendFloat(w.out, v.bits, 4)
	case doubleValue:
		w.out = appendFloat(w.out, v.bits, 8)
	case booleanValue:
		w.out = strconv.AppendBool(w.out, v.bits != 0)
	case stringValue:
		w.out = jsontext.AppendString(w.out, v.bytes)
	case bytesValue:
		if t.isArray() {
			w.array(t, v.bytes)
		} else {
			w.out = append(base64.StdEncoding.AppendEncode(append(w.out, '"'), v.bytes), '"')
		}
	case dataSetValue:
		w.dataSet(v.bytes)
	case templateValue:
		w.template(v.bytes, place, depth+1)
	case propertySetValue:
		w.propertySet(v.bytes, depth+1)
	case propertySetListValue:
		w.text("[")
		for f := range w.fields(schema{"a list of property sets", "b"}, v.bytes) {
			w.separate()
			w.propertySet(f.bytes, depth+1)
		}
		w.text("]")
	}
}

// template writes the metrics of a template as an object.
func (w *writer) template(b []byte, parent int32, depth int) {
	if !w.within(depth) {
		return
	}
	w.text("{")
	for m := range w.metrics(templateSchema(), b) {
		place := w.birth.complete(&m, parent)
		w.member(m.label())
		w.value(m.dataType, m.value, place, depth)
	}
	w.text("}")
}

// aboutTemplate writes the member that has the other fields of a template.
func (w *writer) aboutTemplate(b []byte) {
	var version, reference value
	var definition bool
	w.text(`,"template":{"parameters":{`)
	for f := range w.fields(templateSchema(), b) {
		switch f.number {
		case 1:
			version = value{kind: stringValue, bytes: f.bytes}
		case 3:
			w.parameter(f.bytes)
		case 4:
			reference = value{kind: stringValue, bytes: f.bytes}
		case 5:
			definition = f.bits != 0
		}
	}
	w.text(`},"templateRef":`)
	w.value(typeString, reference, nowhere, 0)
	w.text(`,"version":`)
	w.value(typeString, version, nowhere, 0)
	w.text(`,"isDefinition":` + strconv.FormatBool(definition) + "}")
}

func (w *writer) parameter(b []byte) {
	var name []byte
	var t dataType
	var v value
	for f := range w.fields(schema{"a parameter of a template", "bvvvfdvb"}, b) {
		switch f.number {
		case 1:
			name = f.bytes
		case 2:
			t = dataTypeOf(f.bits)
		default:
			v = valueOf(f, 3)
		}
	}
	w.member(name)
	w.value(t, v, nowhere, 0)
}

// maxColumns limits the columns of a data set and the keys of a property set.
const maxColumns = 4096

// names returns the values of a repeated string.
func (r *reader) names(s schema, message []byte, number protowire.Number) (names [][]byte) {
	for f := range r.fields(s, message) {
		if f.number != number {
			continue
		}
		if names = append(names, f.bytes); len(names) > maxColumns {
			r.fail("%s has more than %d names", s.name, maxColumns)
		}
	}
	return names
}

// dataSet writes an array that has an object for each row.
func (w *writer) dataSet(b []byte) {
	s := schema{"a data set", "vbrb"}
	columns := w.names(s, b, 2)
	types := make([]dataType, 0, len(columns))
	for f := range w.fields(s, b) {
		if f.number == 3 && !f.packed && len(types) < len(columns) {
			types = append(types, dataTypeOf(f.bits))
		}
		for rest := f.bytes; f.packed && len(types) < len(columns); {
			number, n := protowire.ConsumeVarint(rest)
			if n < 0 {
				break
			}
			types, rest = append(types, dataTypeOf(number)), rest[n:]
		}
	}
	w.text("[")
	for f := range w.fields(s, b) {
		if f.number == 4 && w.separate() {
			w.row(f.bytes, columns, types[:len(columns)]) // a missing type is unknown
		}
	}
	w.text("]")
}

func (w *writer) row(b []byte, columns [][]byte, types []dataType) {
	w.text("{")
	i := 0
	for element := range w.fields(schema{"a row of a data set", "b"}, b) {
		if i == len(columns) {
			w.fail("a row of a data set has more than its %d columns", len(columns))
			return
		}
		var v value
		for f := range w.fields(schema{"a value of a data set", "vvfdvb"}, element.bytes) {
			v = valueOf(f, 1)
		}
		w.member(columns[i])
		w.value(types[i], v, nowhere, 0)
		i++
	}
	w.text("}")
}

// propertySet writes an object.
func (w *writer) propertySet(b []byte, depth int) {
	if !w.within(depth) {
		return
	}
	s := schema{"a property set", "bb"}
	keys := w.names(s, b, 1)
	w.text("{")
	for f := range w.fields(s, b) {
		if f.number != 2 {
			continue
		}
		if len(keys) == 0 {
			w.fail("a property set has more values than keys")
			return
		}
		w.member(keys[0])
		w.property(f.bytes, depth)
		keys = keys[1:]
	}
	w.text("}")
}

func (w *writer) property(b []byte, depth int) {
	var t dataType
	var v value
	var null bool
	for f := range w.fields(schema{"a property", "vvvvfdvbbb"}, b) {
		switch f.number {
		case 1:
			t = dataTypeOf(f.bits)
		case 2:
			null = f.bits != 0
		case 9:
			v = value{kind: propertySetValue, bytes: f.bytes}
		case 10:
			v = value{kind: propertySetListValue, bytes: f.bytes}
		default:
			v = valueOf(f, 3)
		}
	}
	if null {
		v = value{}
	}
	w.value(t, v, nowhere, depth)
}

// metadata writes an object with the fields that are set.
func (w *writer) metadata(b []byte) {
	names := [...]string{"isMultiPart", "contentType", "size", "seq", "fileName", "fileType", "md5", "description"}
	s := schema{"the metadata of a metric", "vbvvbbbb"}
	w.text("{")
	for f := range w.fields(s, b) {
		v := value{stringValue, f.bits, f.bytes}
		if f.number == 1 {
			v.kind = booleanValue
		} else if s.wire[f.number-1] == 'v' {
			v.kind = longValue
		}
		w.member([]byte(names[f.number-1]))
		w.value(typeUnknown, v, nowhere, 0)
	}
	w.text("}")
}
