package typefile

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

const thermostat = `name: thermostat
devices: "tags.model = 'th-200'"
fields:
  temperature: {type: number, unit: °C, label: Room temperature, min: -40, max: 80}
  "on": boolean
  "null": text
  target: {type: number, unit: "%", min: 0, write: desired.room.target}
drivers:
  - when: "$twin.properties.reported.firmware = '1.0'"
    format: csv
    header: false
    columns: [ts, tempF, relay]
    time: ts
    select: {temperature: "(tempF - 32) / 1.8", "on": relay}
  - {when: "1 = 0", format: bytes, decoder: codec.js}
  - format: json
`

var options = Options{
	Source: func(name string) (pipeline.Source, error) {
		if name != "codec.js" {
			return "", errors.New("no such file")
		}
		return "function decodeUplink(input) {\n\treturn {}; \n}", nil
	},
	Load: func(*sql.UserFunction) error { return nil },
}

func TestAFormattedTypeIsReadBackUnchanged(t *testing.T) {
	first, err := Parse("t.yaml", []byte("\ufeff"+strings.ReplaceAll(thermostat, "\n", "\r\n")), options)
	if err != nil {
		t.Fatal(err)
	}
	text, err := Format(first.Type)
	if err != nil {
		t.Fatal(err)
	}
	second, err := Parse("t.yaml", text, Options{Load: options.Load})
	if err != nil || !reflect.DeepEqual(first.Type, second.Type) || strings.Join(second.FieldNames(), " ") != "temperature on null target" {
		t.Errorf("%v after reading\n%s", err, text)
	}
}

func TestAMistakeIsNamedWithItsLine(t *testing.T) {
	for _, c := range [][3]string{
		{"devices:", "device:", "t.yaml:2: device: unknown key"},
		{"tags.model", "status", "t.yaml:2: devices: the condition cannot read status"},
		{`"tags.model = 'th-200'"`, "", "t.yaml:2: devices: a type needs a condition"},
		{"type: number, unit: °C", "type: float", `t.yaml:4: field "temperature": type: "float" is not a type`},
		{"max: 80", "max: -50", "min: -40 is greater than max"},
		{"max: 80", "max: .inf", "finite"},
		{"max: 80", "max: hot", "max: expected a number"},
		{`"null": text`, "DeviceID: text", "t.yaml:6: field \"DeviceID\": a field cannot have the name of a built-in column; choose another name, and select it as payload.[DeviceID]"},
		{`"null": text`, "$time: text", "built-in column"},
		{`"null": text`, "Temperature: text", "already has a field temperature"},
		{"desired.room.target", "target", "write desired.PROPERTY"},
		{"desired.room.target", "'topic.cmnd/{id}/x'", "only placeholder"},
		{"desired.room.target", `method.set, payload: '"{{value}}"'`, "outside quotes"},
		{"/ 1.8", "/", "t.yaml:14: driver 1: select: temperature: "},
		{"{temperature:", "{temperatur:", "did you mean"},
		{"time: ts", "time: ts\n    zone: Mars", "t.yaml:14: driver 1: zone: unknown time zone"},
		{"time: ts", "time: CAST(ts AS datetime)\n    zone: Europe/Rome", "AT TIME ZONE"},
		{"tempF, relay]", "~, relay]", "every column needs a name"},
		{"drivers:", "priority: 1.5\ndrivers:", "a whole number"},
		{`"%"`, "%", "begins with % or @ in quotes"},
		{"format: csv", "format: sparkplug", "needs earlier births"},
		{"format: csv", "format: json", "applies only to the format csv"},
		{"codec.js", "other.js", "t.yaml:15: driver 2: decoder: cannot read the file"},
		{`when: "1 = 0", `, "", "driver 3: the driver can never be used"},
	} {
		_, err := Parse("t.yaml", []byte(strings.Replace(thermostat, c[0], c[1], 1)), options)
		if !errors.Is(err, device.ErrArgument) || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s: got %v, want %s", c[1], err, c[2])
		}
	}
}

func TestCasesCompareTheReadingsThatTheyExpect(t *testing.T) {
	compiled, err := Parse("t.yaml", []byte(thermostat), options)
	if err != nil {
		t.Fatal(err)
	}
	cases, err := ParseCases("s.yaml", []byte(`
- twin: {properties: {reported: {firmware: "1.0"}}}
  body: 1767348000,68.9,1
  expect: {temperature: 20.5, "on": true, target: null, $time: 2026-01-02T11:00:00+01:00}
- {body: {temperature: 21}, expect: {temperature: 22}}
- {body: {temperature: 21}, expect: []}
`))
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"", "reading 1: temperature is 21, but the sample expects 22", "the number of readings is 1, but the sample expects 0"} {
		result, err := driver.NewReader(compiled).Try(&cases[i].Sample, time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC), nil)
		if got := strings.Join(cases[i].Differences(&result), "; "); err != nil || got != want {
			t.Errorf("%s: got %q and %v, want %q", cases[i].Place, got, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(thermostat))
	f.Fuzz(func(t *testing.T, text []byte) {
		_, _ = ParseCases("s.yaml", text) // it must not panic
		first, err := Parse("t.yaml", text, options)
		if err != nil {
			return
		}
		if _, err := Format(first.Type); err != nil {
			t.Error(err)
		}
	})
}

func TestCasesCompareWhatAWriteSends(t *testing.T) {
	t.Parallel()
	typ, err := Parse("t.yaml", []byte("{devices: '*', fields: {t: {type: number, write: desired.t}}, drivers: [{write: {t: t * 1.8 + 32}}]}"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	cases, err := ParseCases("c.yaml", []byte("[{set: {t: 21}, expect: {t: 69.8}}, {set: {t: 21}, expect: {t: 21}}, {set: {t: warm}}]"))
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"", "t is sent as 69.8, but the sample expects 21", `cannot set t to "warm": the value does not fit the field`} {
		if _, failures := cases[i].TryWrites(typ); strings.Join(failures, ";") != want {
			t.Errorf("case %d: got %q, want %q", i+1, failures, want)
		}
	}
	if _, err := ParseCases("c.yaml", []byte("[{set: {t: 21}, body: x}]")); err == nil {
		t.Error("a case has both a write and a message")
	}
}
