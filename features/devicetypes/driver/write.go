package driver

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// Recipient is the device or module that gets a write.
type Recipient struct {
	device.Ref
	// Twin returns the values of the twin at some paths.
	Twin func(paths [][]string) []windows.Value
}

// Written is what a write sends for a value.
type Written struct {
	// Value is JSON. It takes the place of {{value}} in the field's payload.
	Value []byte
	// Warning is set if the driver converts the field in one direction only.
	Warning string
}

// writer is the part of a driver that converts values on their way to a device.
type writer struct {
	// when has the parts of the driver's condition that need no message. If needsMessage is set, they are
	// not the whole condition.
	when         []*sql.Expression
	needsMessage bool
	fields       map[string]fieldWriter // for each writable field that the driver does not leave out
}

type fieldWriter struct {
	expression *sql.Expression // nil: the value is sent as it is
	converts   bool            // the device's own values cannot be taken as values of the field
	warning    string
}

// addWriters compiles the write expressions of all drivers, and warns of conversions that lack their inverse.
func (t *Type) addWriters() error {
	for i, c := range t.drivers {
		w := writer{fields: map[string]fieldWriter{}}
		if c.When != "" {
			w.when, w.needsMessage = t.conditions.list[i].DeviceConditions(), t.conditions.list[i].ReadsMessage("")
		}
		for n := range t.Fields {
			f := &t.Fields[n]
			if f.Write == "" || (c.Write[f.Name] == "" && strings.EqualFold(c.Select[f.Name], "NULL")) {
				continue
			}
			x, err := t.compileWrite(i, f)
			if err != nil {
				return err
			}
			fw := fieldWriter{expression: x}
			read := c.sources[n].expression
			in, out := read > 0 && !c.list[read-1].IsCopy(), fw.changesValues(f)
			fw.converts = in || out
			if mistake := oneWay(f, x != nil, in, out && c.Decoder == ""); mistake != "" { // a decoder may convert too
				fw.warning = definition.Invalid(definition.InDriver(i), "%s", mistake).Error()
				t.Warnings = append(t.Warnings, fw.warning)
			}
			w.fields[f.Name] = fw
		}
		t.writers = append(t.writers, w)
	}
	t.warnOfRivals()
	for i := range t.Fields {
		if f := &t.Fields[i]; f.PayloadNamesDevice() {
			t.Warnings = append(t.Warnings, fmt.Sprintf("the payload of %s is sent with {{deviceId}} as it is, because only a topic has that placeholder; a driver's 'write' expression can read deviceId", f.Name))
		}
	}
	return nil
}

// compileWrite returns nil if the driver with an index has no write expression for a field.
func (t *Type) compileWrite(i int, f *definition.Field) (*sql.Expression, error) {
	text, path := t.drivers[i].Write[f.Name], definition.InDriver(i, "write", f.Name)
	if text == "" {
		return nil, nil
	}
	x, err := t.compile(text, sql.AsReading, path)
	if err != nil {
		return nil, err
	}
	if x.ReadsMessage(f.Name) {
		return nil, definition.Invalid(path, "a write has no message, so the expression can read only %s, deviceId and $twin; put a text in single quotes", f.Name)
	}
	t.addTwinPaths(&expressions{list: []*sql.Expression{x}}) // so that its tags are protected as well
	return x, nil
}

// changesValues reports whether what is written would be read back as another value, or not at all, unless
// the driver converts it again. A boolean that is written as ON or OFF needs no such conversion.
func (w fieldWriter) changesValues(f *definition.Field) bool {
	if w.expression == nil || w.expression.IsCopy() {
		return false
	}
	anybody := Recipient{Twin: func(paths [][]string) []windows.Value { return make([]windows.Value, len(paths)) }}
	return f.Kind != definition.Boolean || slices.ContainsFunc([]string{"true", "false"}, func(value string) bool {
		sent, _ := w.convert(f, []byte(value), anybody)
		back, _ := TypedValue(f, sent)
		return string(back) != value
	})
}

// oneWay describes the mistake if a driver converts a field only on its way in or only on its way out.
// hasWrite says that the driver has a write expression for the field.
func oneWay(f *definition.Field, hasWrite, in, out bool) string {
	switch way, _ := f.Target(""); {
	case in && !hasWrite:
		return fmt.Sprintf("%s is converted when it is read, but is written unconverted; add the inverse expression to the driver's 'write'", f.Name)
	case out && !in:
		return fmt.Sprintf("%s is converted when it is written, but is read unconverted; add the inverse expression to the driver's 'select'", f.Name)
	case !hasWrite && f.Kind == definition.Boolean && way == definition.Topic && !f.SendsJSON():
		return fmt.Sprintf(`%s is written as true or false; if the device expects other words, give the driver write: {%[1]s: "CASE WHEN %[1]s THEN 'ON' ELSE 'OFF' END"}, and otherwise write: {%[1]s: %[1]s}`, f.Name)
	}
	return ""
}

// warnOfRivals warns of fields whose conversion may depend on a message, which a write does not have.
func (t *Type) warnOfRivals() {
	for _, name := range t.FieldNames() {
		first := -1
		for i, w := range t.writers {
			_, has := w.fields[name]
			if has && first >= 0 && t.drivers[i].Write[name] != t.drivers[first].Write[name] {
				t.Warnings = append(t.Warnings, fmt.Sprintf("%s cannot be set on a device that fits both: %v", name, errRivals(first, i)))
				break
			}
			if has && first < 0 && w.needsMessage && len(w.when) == 0 {
				first = i
			}
		}
	}
}

func errRivals(a, b int) error {
	return fmt.Errorf("the drivers %d and %d write the field differently, and only a message decides between them; give both the same 'write', or tell them apart by $twin", a+1, b+1)
}

// writersFor returns the indexes of the drivers that have a field and may read the messages of a recipient.
func (t *Type) writersFor(f *definition.Field, to Recipient) (list []int) {
	for i, w := range t.writers {
		ruledOut := slices.ContainsFunc(w.when, func(x *sql.Expression) bool {
			holds, _ := x.Truth(to.scan(x, []byte("{}")))
			return !holds
		})
		if ruledOut {
			continue
		}
		if _, has := w.fields[f.Name]; has {
			list = append(list, i)
		}
		if !w.needsMessage {
			break
		}
	}
	return list
}

// Converts reports whether a recipient may have the values of a field in another unit or form than the type.
func (t *Type) Converts(f *definition.Field, to Recipient) bool {
	return slices.ContainsFunc(t.writersFor(f, to), func(i int) bool { return t.writers[i].fields[f.Name].converts })
}

// Write converts a value of a writable field, which is JSON, for a recipient. A write has no message by
// which to choose a driver, so all drivers that the recipient's twin leaves possible must give the same result.
func (t *Type) Write(f *definition.Field, value []byte, to Recipient) (Written, error) {
	possible := t.writersFor(f, to)
	if len(possible) == 0 && slices.ContainsFunc(t.Drivers, func(d definition.Driver) bool { return d.Write[f.Name] != "" }) {
		return Written{}, errors.New("no driver with this field fits the device, so the conversion is unknown; check the device's twin against the drivers' conditions")
	}
	out := Written{Value: value}
	for n, i := range possible {
		w := t.writers[i].fields[f.Name]
		converted, err := w.convert(f, value, to)
		if err != nil {
			return Written{}, fmt.Errorf("the 'write' expression of driver %d %w", i+1, err)
		}
		if n > 0 && !bytes.Equal(converted, out.Value) {
			return Written{}, errRivals(possible[0], i)
		}
		out.Value = converted
		if out.Warning == "" {
			out.Warning = w.warning
		}
	}
	return out, nil
}

func (w fieldWriter) convert(f *definition.Field, value []byte, to Recipient) ([]byte, error) {
	if w.expression == nil {
		return value, nil
	}
	event := slices.Concat(jsontext.AppendString([]byte("{"), []byte(f.Name)), []byte(":"), value, []byte("}"))
	env := to.scan(w.expression, event)
	v := w.expression.Value(env)
	switch {
	case len(env.Errors) > 0:
		return nil, fmt.Errorf("fails: %w", &env.Errors[0])
	case v.IsNull():
		return nil, errors.New("gives NULL")
	case v.Kind() == windows.Float && (math.IsNaN(v.Float()) || math.IsInf(v.Float(), 0)):
		return nil, errors.New("gives no finite number")
	case v.Kind() == windows.Float:
		v = windows.WholeAsBigint(windows.FloatOf(WithoutNoise(v.Float())))
	}
	return jsontext.AppendValue(nil, &v), nil
}

// WithoutNoise turns 69.80000000000001 into 69.8, but keeps a number that really has more than 12 digits.
func WithoutNoise(n float64) float64 {
	short, _ := strconv.ParseFloat(strconv.FormatFloat(n, 'g', 12, 64), 64)
	if n != math.Trunc(n) && math.Abs(short-n) <= 1e-12+1e-15*math.Abs(n) {
		return short
	}
	return n
}

// scan returns the environment in which an expression sees the recipient and a JSON object.
func (to Recipient) scan(x *sql.Expression, event []byte) *sql.Env {
	s := sql.NewScanner(x.Query)
	_ = s.Scan(event, &sql.Envelope{DeviceID: to.Device, ModuleID: to.Module, Twin: to.Twin(s.TwinPaths())}) // after an error, the member is NULL
	return s.Env(0)
}

// TypedValue converts what a user has entered to the JSON of a field's type. ok is false if it does not fit.
func TypedValue(f *definition.Field, text []byte) (value []byte, ok bool) {
	v, _ := jsontext.Parse(text)
	value, problem := AppendValue(nil, f, v)
	if f.Kind == definition.Number { // some firmware reads 21, but not 21.0
		value = bytes.TrimSuffix(value, []byte(".0"))
	}
	return value, problem == ""
}

// TryWrite converts a value of the field with a name for the device and the twin of a sample.
func (t *Type) TryWrite(s *Sample, name string, text []byte) ([]byte, error) {
	f := t.Field(name)
	if f == nil || f.Write == "" {
		return nil, errors.New("the type has no such writable field")
	}
	value, ok := TypedValue(f, text)
	if !ok {
		return nil, errors.New("the value does not fit the field")
	}
	twin, _ := jsontext.Parse(s.Twin)
	written, err := t.Write(f, value, Recipient{device.ParseRef(s.Device), func(paths [][]string) (values []windows.Value) {
		for _, path := range paths {
			values = append(values, memberAt(twin, path))
		}
		return values
	}})
	return written.Value, err
}
