package driver_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/driver/script"
	"github.com/gemello/gemello/features/devicetypes/typefile"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

var now = time.Date(2026, 10, 25, 12, 0, 0, 0, time.UTC)

func compile(t testing.TB, text string) *driver.Type {
	t.Helper()
	compiled, err := typefile.Parse("t.yaml", []byte("devices: tags.a = 1\n"+text), typefile.Options{Load: func(*sql.UserFunction) error { return nil }})
	if err != nil {
		t.Fatal(err)
	}
	return compiled
}

// try describes a result as: driver, then each reading with its time unless that is the arrival, then each problem.
func try(t *testing.T, r *driver.Reader, s driver.Sample, functions sql.Functions) string {
	t.Helper()
	result, err := r.Try(&s, now, functions)
	if err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprint(result.Driver)
	for _, reading := range result.Readings {
		if text += " " + string(reading.Values); !reading.Time.Equal(now) {
			text += "@" + reading.Time.Format("01-02T15:04:05.999")
		}
	}
	for _, p := range result.Problems {
		text += fmt.Sprintf(" %s:%s*%d", p.Kind, p.Field, p.Count)
	}
	return text
}

func TestValuesGetTheTypeOfTheirField(t *testing.T) {
	const point = `{"type":"Point","coordinates":[9.19,45.0]}`
	for field, values := range map[string]map[string]string{
		"{type: number, min: -40, max: 80}": {
			`21`: `21.0`, `21.5`: `21.5`, `" 21.5 "`: `21.5`, `"-4e1"`: `-40.0`, `80`: `80.0`, `null`: ``, `80.01`: `outOfRange`, `-41`: `outOfRange`, `-40.0`: `-40.0`, `-40.5`: `outOfRange`, `1.5e2`: `outOfRange`,
			`"-0.25"`: `-0.25`, `"07.5"`: `7.5`, `"80.5"`: `outOfRange`, `"1.2.3"`: `wrongType`, `"1-2.0"`: `wrongType`, `"-"`: `wrongType`,
			`"unavailable"`: `wrongType`, `""`: `wrongType`, `"NaN"`: `wrongType`, `true`: `wrongType`, `[1]`: `wrongType`,
		},
		"integer": {`7`: `7`, `7.0`: `7`, `"7"`: `7`, `9007199254740993`: `9007199254740993`, `7.5`: `wrongType`, `2.9999999999999996`: `3`, `1e30`: `wrongType`},
		"boolean": {`true`: `true`, `1`: `true`, `0`: `false`, `"ON"`: `true`, `"Off"`: `false`, `"TRUE"`: `true`, `"0"`: `false`, `2`: `wrongType`, `"open"`: `wrongType`},
		"text":    {`"a\"b"`: `"a\"b"`, `1.10`: `"1.10"`, `false`: `"false"`, `{}`: `wrongType`},
		"point": {
			point: point, `{"lat":45,"Lng":"9.19"}`: point, `"45, 9.19"`: point,
			`[45,9.19]`: `wrongType`, `"45,5"`: `wrongType`, `{"lat":45}`: `wrongType`, `{"lat":91,"lon":0}`: `outOfRange`,
		},
	} {
		r := driver.NewReader(compile(t, "fields: {v: "+field+"}"))
		for value, result := range values {
			want := `1 {"v":` + result + `}`
			if result == "" {
				want = "1 {}"
			} else if result == "wrongType" || result == "outOfRange" {
				want = "1 {} " + result + ":v*1"
			}
			if got := try(t, r, driver.Sample{Body: `{"v":` + value + `}`}, nil); got != want {
				t.Errorf("%s of %s: got %s, want %s", field, value, got, want)
			}
		}
	}
}

func TestFieldsStandBesideTheOtherMembersAndHideThoseOfTheirName(t *testing.T) {
	r := driver.NewReader(compile(t, "fields: {t: number, half: number, bits: integer}\ndrivers: [{select: {half: n / 2, bits: (n / 1) & 3}}]"))
	for body, want := range map[string]string{
		`{"T":1,"rssi":-70}`:              `1 {"rssi":-70,"t":1.0}`,
		`{"t":1,"T":2}`:                   `1 {"t":1.0}`,
		`{"n":7,"half":"old"}`:            `1 {"n":7,"half":3.5,"bits":3}`,
		`{"n":"7"}`:                       `1 {"n":"7","half":3.5,"bits":3}`,
		`{"n":"off","t":1}`:               `1 {"n":"off","t":1.0} failed:half*1 failed:bits*1`,
		"{\"gps\": {\n\"fix\": 1}}\x00":   `1 {"gps":{ "fix": 1}}`,
		`[{"t":1},3,{"t":"x"},{"t":"y"}]`: `1 {"t":1.0} {} {} unreadable:*1 wrongType:t*2`,
		`{"t":1`:                          `1 unreadable:*1`,
		``:                                `1 unreadable:*1`,
	} {
		if got := try(t, r, driver.Sample{Body: body}, nil); got != want {
			t.Errorf("%q: got %s, want %s", body, got, want)
		}
	}
}

func TestPlusAddsNumbersInStringsOnlyForANumericField(t *testing.T) {
	r := driver.NewReader(compile(t, "fields: {sum: number, joined: text}\ndrivers: [{select: {sum: a + b, joined: a + b}}]"))
	if got, want := try(t, r, driver.Sample{Body: `{"a":"1","b":"2"}`}, nil), `1 {"a":"1","b":"2","sum":3.0,"joined":"12"}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestTimes(t *testing.T) {
	r := driver.NewReader(compile(t, "fields: {v: number}\ndrivers: [{time: at, zone: Europe/Rome}]"))
	for at, want := range map[string]string{
		`"2026-10-24T10:00:00Z"`: "@10-24T10:00:00", `"2026-10-24T10:00:00.25+01:00"`: "@10-24T09:00:00.25", `"2026-10-24 10:00:00"`: "@10-24T08:00:00",
		`"2026-10-25T02:30:00"`: "@10-25T01:30:00", // the repeated hour
		`1792836000`:            "@10-24T10:00:00", `"1792836000.5"`: "@10-24T10:00:00.5", `1792836000123`: "@10-24T10:00:00.123",
		`"2026-10-25T12:05:00Z"`: "@10-25T12:05:00", `"2026-10-25T12:05:01Z"`: " badTime:$time*1",
		`"1999-12-31T23:59:59Z"`: " badTime:$time*1", `0`: " badTime:$time*1", `1e300`: " badTime:$time*1", `"noon"`: " badTime:$time*1", `null`: " badTime:$time*1",
	} {
		body := `{"at":` + at + `,"v":1.5}`
		if got := try(t, r, driver.Sample{Body: body}, nil); got != "1 "+body+want {
			t.Errorf("%s: got %s, want %s", at, got, want)
		}
	}
	if got := try(t, r, driver.Sample{Body: `{"status":"up"}`}, nil); got != `1 {"status":"up"}` {
		t.Errorf("without a field and a time: %s", got)
	}
	early := driver.Sample{Body: `{"at":"2026-10-25T02:30:00"}`, Arrival: time.Date(2026, 10, 25, 0, 30, 2, 0, time.UTC)}
	if got := try(t, r, early, nil); !strings.HasSuffix(got, "@10-25T00:30:00") {
		t.Errorf("in the first of the repeated hours: %s", got)
	}
	created := driver.Sample{Body: `{}`, Properties: map[string]string{"$.ctime": "2026-10-20T01:00:00Z"}}
	if got := try(t, driver.NewReader(compile(t, "fields: {v: number}")), created, nil); got != "1 {}@10-20T01:00:00" {
		t.Errorf("with a creation time: %s", got)
	}
}

const fleet = `
fields: {t: number, on: boolean}
drivers:
  - {when: "$twin.properties.reported.fw = '1.0'", format: csv, columns: [ts, f, relay], time: ts, select: {t: "(f - 32) / 1.8 + $twin.tags.offset", on: relay}}
  - {when: "GetMetadataPropertyValue(devices, '[User].[fPort]') = 2", format: bytes, decoder: "function decodeUplink(i) { return i.bytes[0] ? {data: {t: i.bytes[0] / 2}} : {} }"}
  - when: version = 2
`

func TestTheFirstDriverWhoseConditionHoldsReadsTheMessage(t *testing.T) {
	engine := script.NewEngine()
	defer engine.Close()
	r := driver.NewReader(compile(t, fleet))
	old, port := []byte(`{"tags":{"offset":1},"properties":{"reported":{"fw":"1.0"}}}`), map[string]string{"fPort": "2"}
	for want, s := range map[string]driver.Sample{
		`1 {"ts":1792836000,"f":68,"relay":1,"t":21.0,"on":true}@10-24T10:00:00 {"ts":1792836060,"f":32,"relay":"off","t":1.0,"on":false}@10-24T10:01:00`: {
			Twin: old, Properties: port, Body: "1792836000,68,1\n1792836060,32,off",
		},
		`2 {"t":21.5}`:                {Properties: port, Hex: "2b"},
		`2`:                           {Properties: port, Hex: "00"},
		`3 {"version":2,"t":20.0}`:    {Body: `{"version":2,"t":20}`},
		`3 {"version":2} {}`:          {Body: `[{"version":2},{}]`},
		`3 {"t":1.0}`:                 {Body: `{"t":1}`, Properties: map[string]string{"version": "2"}},
		`0 {"version":1} noDriver:*1`: {Body: `{"version":1}`, Properties: map[string]string{"version": "2"}},
		`0 {} noDriver:*1`:            {Body: `{}`, Twin: []byte(`{"properties":{"reported":{"fw":"1.00"}}}`)},
		// The unit of t is unknown, so it must not pass for the field.
		`0 {"version":3} noDriver:*1`: {Body: `{"version":3,"t":70}`},
		`0 noDriver:*1`:               {Body: "1792836000,68,1"},
	} {
		if got := try(t, r, s, engine); got != want {
			t.Errorf("%+v:\n got %s\nwant %s", s, got, want)
		}
	}
}

func TestReadingsThatDoNotFitLoseTheOtherMembersFirst(t *testing.T) {
	var body []byte
	for i := range 10_000 { // no two readings share a member
		body = fmt.Appendf(body, "%d,%[1]d\n", i+1)
	}

	long := strings.Repeat("n", 100)
	for field, want := range map[string]string{"v": `[0,{"v":1.0},[],1,"t"]` + "\n", long: `"the type t: the readings do not fit`} {
		r := driver.NewReader(compile(t, fmt.Sprintf("fields: {%s: number}\ndrivers: [{format: csv, columns: [%[1]s, other%s]}]", field, long)))
		readings, _, problems := r.Read(nil, &driver.Message{Body: body}, nil)
		if !strings.HasPrefix(string(readings), want) || len(problems) != 1 || problems[0].Kind != driver.TooLarge {
			t.Errorf("%.10s: %.80s, %v", field, readings, problems)
		}
	}
}

func FuzzReadingsAreValid(f *testing.F) {
	compiled := compile(f, "fields: {t: number, p: point, s: text}\ndrivers: [{when: v = 1, format: csv, time: ts}, {time: ts, select: {t: a / b}}]")
	f.Add([]byte("[{\"a\":1,\"b\":2,\"ts\":1792836000,\"p\":\"1,2\",\"s\":1.0},\n{\"x\":[\n]}]"))
	f.Fuzz(func(t *testing.T, body []byte) {
		m := &driver.Message{Body: body, Arrival: windows.TickOf(now)}
		readings, _, _ := driver.NewReader(compiled).Read(nil, m, nil)
		for r := range readings.All() {
			if _, ok := jsontext.Parse(append(r.JSON[:len(r.JSON):len(r.JSON)], r.Error...)); !ok || strings.Contains(string(r.Error), "stored reading") {
				t.Errorf("%q gives %q", body, readings)
			}
		}
	})
}

func BenchmarkFiveFields(b *testing.B) {
	r := driver.NewReader(compile(b, "fields: {temperature: number, humidity: number, rssi: integer, heating: boolean, mode: text}\ndrivers: [{time: ts}]"))
	m := &driver.Message{Arrival: windows.TickOf(now), Body: []byte(`{"ts":1792836000123,"temperature":21.5,"humidity":"48.25","rssi":-67,"heating":1,"mode":"xxxxxxxxxxxxxxxxxxxxx"}`)}
	var readings device.Readings
	for b.Loop() {
		readings, _, _ = r.Read(readings[:0], m, nil)
	}
}
