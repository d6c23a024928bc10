package dashfile

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/dashboards/definition"
)

const file = `name: plant
title: 'Plant: north'
range: 24h
variables:
  - name: floor
    default: 0
    required: true
    values: [0, 1.5, "2", "2026-01-02", true]
  - name: site
    sql: SELECT DISTINCT site FROM devices
panels:
  - title: Heat
    kind: timeseries
    width: 12
    sql: |
      SELECT System.Timestamp() AS time, AVG(t) AS t -- the mean
      FROM devices
      WHERE site = @site AND floor >= @floor
      GROUP BY TumblingWindow(second, @bucket)
    unit: °C
    decimals: 0
    thresholds:
      - {value: 30, color: red, label: hot}
    builder: {field: t, top: 3}
  - id: heat-2
    title: Heat
    kind: table
    devices: |
      SELECT deviceId FROM devices
  - kind: alarms
    device: '@site'
`

func TestAFileIsWrittenAsItWasRead(t *testing.T) {
	for _, text := range []string{file, "\ufeff" + strings.ReplaceAll(file, "\n", "\r\n"), "---\n" + strings.Replace(file, `"2026-01-02"`, "2026-01-02", 1) + "---\n"} {
		d, err := Parse("f.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := Format(d); err != nil || string(got) != file {
			t.Errorf("the file has become (%v):\n%s", err, got)
		}
	}
}

func TestTheExampleIsValid(t *testing.T) {
	if _, err := Read("../../../examples/dashboards/climate.yaml"); err != nil {
		t.Error(err)
	}
	if _, err := Read("missing.yaml"); err == nil || !strings.Contains(err.Error(), "missing.yaml") {
		t.Error(err)
	}
}

func TestErrorsNameTheLineAndThePanel(t *testing.T) {
	for _, c := range [][3]string{
		{"value: 30", "value: null", `f.yaml:23: panel "Heat": thresholds: a threshold needs a value`},
		{"value: 30, ", "", `f.yaml:23: panel "Heat": thresholds: a threshold needs a value`},
		{"unit: °C", "unit: %", `f.yaml:20: found character that cannot start any token; put a value`},
		{"site = @site", "site = '@site'", `f.yaml:15: panel "Heat": sql: '@site' is a text and not the variable; write @site`},
		{"site = @site", "site = '$site'", `f.yaml:15: panel "Heat": sql: '$site' is a text and not the variable; write @site`},
		{"range: 24h", "range:\u00a024h", "line 3 contains a non-breaking space"},
		{"range: 24h", "\u00a0range: 24h", "f.yaml:3: the line contains a non-breaking space"},
		{"range: 24h", "rang: 24h", `f.yaml:3: unknown key "rang"; did you mean range?`},
		{"range: 24h", "range: soon", `f.yaml:3: range: "soon" is not a range`},
		{"name: plant", "name: a b", `f.yaml:1: name: "a b" cannot be the name`},
		{"width: 12", "widht: 12", `f.yaml:14: panel "Heat": unknown key "widht"; did you mean width?`},
		{"width: 12", "width: wide", `f.yaml:14: panel "Heat": width: expected a whole number`},
		{"width: 12", "width: 13", `f.yaml:14: panel "Heat": width: use 1 to 12 columns`},
		{"width: 12", "width: 1\n    width: 2", `f.yaml:15: mapping key "width" already defined`},
		{"color: red", "colour: red", `f.yaml:23: panel "Heat": thresholds: unknown key "colour"`},
		{"color: red", "color: pink", `f.yaml:23: panel "Heat": thresholds: "pink" is not a color`},
		{"decimals: 0", "min: .nan", `f.yaml:21: panel "Heat": min: use a finite number`},
		{"      FROM devices\n", "      FROM devices WHERE\n", `f.yaml:18: panel "Heat": sql: line 3, column 1`},
		{"= @site", "= @sites", `f.yaml:18: panel "Heat": sql: line 3, column 14: the dashboard has no variable @sites; did you mean @site?`},
		{"= @site", "> @site", `f.yaml:18: panel "Heat": sql: line 3, column 14: @site can be All`},
		{"System.Timestamp() AS time, ", "", `f.yaml:15: panel "Heat": sql: a time series needs a column with a time`},
		{"deviceId FROM devices", "deviceId FROM devices WHERE @site < 1", `f.yaml:29: panel "Heat": devices: query: line 1, column 36: @site can be All`},
		{"deviceId FROM devices", "deviceId FROM devices WHERE a = @bucket", "cannot use @bucket"},
		{"kind: table", "kind: timeseries", `f.yaml:28: panel "Heat": devices: a device query has no past`},
		{"kind: table", "kind: pie", `f.yaml:27: panel "Heat": kind: "pie" is not a kind of panel`},
		{"kind: table", "kind: table\n    sql: x", "there is also sql"},
		{"kind: table", "kind: table\n    range: 5m", "only a panel with sql can have a range"},
		{"kind: alarms", "kind: bar", `f.yaml:30: panel 3: the panel has no query`},
		{"kind: alarms", "id: heat-2\n    kind: alarms", `f.yaml:30: panel "heat-2": id: another panel has the ID`},
		{"device: '@site'", "device: '@nobody'", `f.yaml:31: panel 3: device: the dashboard has no variable @nobody`},
		{"device: '@site'", "severity: bad", `f.yaml:31: panel 3: severity: "bad" is not a severity`},
		{"default: 0", "default: 7", `f.yaml:6: variable "floor": default: 7 is not one of the values`},
		{"default: 0", "default: [1]", `f.yaml:6: variable "floor": default: a value must be`},
		{"name: site", "name: floor", `f.yaml:9: variable "floor": name: another variable`},
		{"name: site", "name: bucket", "@bucket is built in"},
		{"site FROM devices", "site FROM devices WHERE a = @floor", `f.yaml:10: variable "site": sql: line 1, column 45: the query of a variable cannot use variables`},
		{"panels:\n", "panels:\n" + strings.Repeat("  - kind: alarms\n", 22), "has 25 panels"},
		{"AS t -- the mean", "AS t -- " + strings.Repeat("x", definition.MaxBytes), "larger than 64 KiB"},
		{"range: 24h", "---\nrange: 24h", "f.yaml:3: a second document begins"},
		{"range: 24h", "range: [", "f.yaml:"},
		{file, "", "f.yaml: the file is empty"},
		{file, "- a", "f.yaml:1: expected keys with values"},
	} {
		if _, err := Parse("f.yaml", []byte(strings.Replace(file, c[0], c[1], 1))); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%.40q: got %v\nwant %s", c[1], err, c[2])
		}
	}
}

// checkRoundTrip fails unless applying the export of a dashboard changes nothing.
func checkRoundTrip(t *testing.T, d *definition.Dashboard) {
	t.Helper()
	var fetched definition.Dashboard
	if err := json.Unmarshal(rest.Marshal(d), &fetched); err != nil {
		t.Fatal(err)
	}
	text, err := Format(&fetched)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := Parse("other.yaml", text); err != nil || !bytes.Equal(rest.Marshal(again), rest.Marshal(fetched)) {
		t.Errorf("%s\nhas become %s (%v) through\n%s", rest.Marshal(d), rest.Marshal(again), err, text)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(file)
	f.Add("title: t")
	f.Add("panels: [&p {kind: alarms}, *p, {<<: *p, title: null}]")
	f.Fuzz(func(t *testing.T, text string) {
		if d, err := Parse("f.yaml", []byte(text)); err == nil {
			checkRoundTrip(t, d)
		}
	})
}

// The console can save texts that nobody would write into a file.
func FuzzTextsSurviveAnExport(f *testing.F) {
	for _, text := range []string{"", "\x7f", " \t", "\n\n  ", "\n", "\t", "a: b # c", "x \r\n\ty  \n", "null", "1e3", "\u2028\u0085\x1b😀", "\ra", " a\nb", "2026-01-02", "<<"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, sql := range []string{text + "SELECT a FROM t", "SELECT a /*" + text + "*/\nFROM t"} {
			d := &definition.Dashboard{
				Name: "d", Title: text, Variables: []definition.Variable{{Name: "v", Default: text, Values: []any{text}}, {Name: "w", Default: text}},
				Panels: []definition.Panel{{Kind: definition.Table, Description: text, Query: definition.Query{SQL: sql}, Builder: map[string]any{"k": text}}},
			}
			if d.Normalize() == nil {
				checkRoundTrip(t, d)
			}
		}
	})
}

func TestACodeKeepsItsZeros(t *testing.T) {
	d, err := Parse("f.yaml", []byte("variables: [{name: line, values: [010, 09, 1.10]}]"))
	if err != nil {
		t.Fatal(err)
	}
	if got := d.Variables[0].Values; got[0] != "010" || got[1] != "09" || got[2] != "1.10" {
		t.Errorf("got %#v", got)
	}
}
