package cases

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestCasesInheritWhatStandsAboveThem(t *testing.T) {
	list, err := parseYAML("dir/case.yaml", []byte(`
name: all
query: SELECT * INTO o FROM s
late: 1m
inputs: {s: a.jsonl}
ignore: [at]
arrival_by: enqueued
cases:
  - expect: {o: a.csv}
  - name: other
    late: 2m
    inputs: {s: {file: b.txt, format: CSV, delimiter: ";", arrival_by: x}}
    expect: {o: {rows: [{n: 0x10, t: 2000-01-01T00:00:00Z, big: 123456789012345678901, s: "1", z: null, b: yes}], ordered: true, ignore: n}}
---
query: SELECT 1 AS a INTO o FROM s
inputs: |
  {"a":1}
  {broken
expect: '{"a":1}'
`), nil)
	if err != nil || len(list) != 3 {
		t.Fatalf("%d cases, %v", len(list), err)
	}
	first, other, last := list[0], list[1], list[2]
	if first.Name != "all, case 1" || first.Definition.Late != windows.Minute || first.Inputs[0].File != "dir/a.jsonl" || first.Inputs[0].ArrivalBy != "enqueued" ||
		!slices.Equal(first.Expect[0].Ignore, []string{"at"}) || first.Expect[0].format() != CSV || first.Definition.OnLate != "adjust" {
		t.Errorf("the first is %+v", first)
	}
	in, out := other.Inputs[0], other.Expect[0]
	if other.Name != "all, other" || other.Definition.Late != 2*windows.Minute || in.Format != CSV || in.Delimiter != ';' || in.ArrivalBy != "x" {
		t.Errorf("the second is %+v", other)
	}
	if want := `{"n":16,"t":"2000-01-01T00:00:00Z","big":123456789012345678901,"s":"1","z":null,"b":"yes"}`; strings.TrimSpace(string(out.Text)) != want || !out.Ordered ||
		!slices.Equal(out.Ignore, []string{"n", "at"}) {
		t.Errorf("%+v expects %s, want %s", out, out.Text, want)
	}
	if last.Name != "" || last.Definition.Late != 5*windows.Second || string(last.Inputs[0].Text) != "{\"a\":1}\n{broken" || last.Inputs[0].Name != "" {
		t.Errorf("the last is %+v", last)
	}
}

func TestMistakesInACaseNameTheirLine(t *testing.T) {
	for text, want := range map[string]string{
		"":                                      "no test case",
		"a: [":                                  "invalid YAML",
		"- a":                                   "case.yaml:1: expected a mapping",
		"query: SELECT 1 FROM s\nexpects: x":    `case.yaml:2: unknown key "expects"; did you mean expect?`,
		"late: 5s\nlate: 6s":                    `case.yaml:2: the key "late" appears twice`,
		"late: soon":                            `case.yaml:1: late: invalid value "soon"; expected a duration`,
		"partitions: x":                         "partitions",
		"ordered: maybe":                        "true or false",
		"inputs:":                               "a file name or a list",
		"inputs: {s: {fil: x}}":                 "did you mean file?",
		"inputs: {s: {file: x, format: xml}}":   "json, csv, cbor or avro",
		"inputs: {s: {file: x, delimiter: ab}}": "one character",
		"expect: {o: {file: x, device: d}}":     `unknown key "device"`,
		"cases: []":                             "a list of test cases",
		"cases: [{cases: [{name: x}]}]":         "without another cases key",
		"inputs: &a [*a]":                       "too large or too deeply nested",
		"x: &a [1,1,1,1]":                       `unknown key "x"`,
		"inputs: [" + strings.Repeat("[", 100) + strings.Repeat("]", 100) + "]": "too large or too deeply nested",
	} {
		if _, err := parseYAML("case.yaml", []byte(text), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	// Each list repeats the one before ten times.
	bomb := "inputs: [&a0 [1]"
	for i := range 9 {
		bomb += fmt.Sprintf(", &a%d [%s*a%d]", i+1, strings.Repeat(fmt.Sprintf("*a%d, ", i), 9), i)
	}
	if _, err := parseYAML("case.yaml", []byte(bomb+"]"), nil); err == nil || !strings.Contains(err.Error(), "too large or too deeply nested") {
		t.Errorf("a text that repeats itself: %v", err)
	}
}

func FuzzCase(f *testing.F) {
	for _, text := range []string{
		least, "query: SELECT 1 FROM s\ninputs: [{a: 1}]\nexpect: {o: [{a: 1.0}]}", "cases: [{late: 5s}, {}]", "a: &a [*a]", "---\n---\n{}",
		`{"query":"SELECT a FROM s","inputs":"{}","expect":{"output":"{}"}}`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		list, err := parseYAML("case.yaml", text, nil)
		if err == nil && len(list) == 0 {
			t.Error("neither a case nor an error")
		}
		for _, c := range list {
			if c.File != "case.yaml" {
				t.Errorf("%+v is of no file", c)
			}
		}
	})
}
