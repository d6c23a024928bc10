package shred

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
)

// sampleOf returns a sample of n rows. In a body, each # stands for the row's number.
func sampleOf(n int, bodies ...string) *Sample {
	s := new(Sample)
	for i := range n {
		s.Add(&history.Row{Key: []byte("key"), Body: []byte(strings.ReplaceAll(bodies[i%len(bodies)], "#", fmt.Sprint(i)))})
	}
	return s
}

func describe(columns []history.Field) string {
	var list []string
	for _, c := range columns {
		list = append(list, fmt.Sprintf("%s:%v", strings.Join(c.Path, "/"), c.Type))
	}
	return strings.Join(list, " ")
}

func TestASampleDecidesTheColumns(t *testing.T) {
	declared := []history.Field{
		{Path: []string{"Count"}, Type: history.Integer}, {Path: []string{"serial"}, Type: history.Text},
		{Path: []string{"level"}, Type: history.Integer}, {Path: []string{"level"}, Type: history.Number},
	}
	rare := func(body string) []string { return append(slices.Repeat([]string{`{}`}, 149), body) }
	for _, c := range []struct {
		name, want string
		bodies     []string
	}{
		{"whole numbers may get fractions", "t:number", []string{`{"t":#}`}},
		{"unless they are too large", "ns:integer", []string{`{"ns":1767225600000000000}`}},
		{"the usual type wins", "on:boolean t:number", []string{`{"t":"unavailable","on":true}`, `{"t":1.5}`, `{"t":2}`}},
		{"a device type fixes the type", "count:integer level:number", []string{`{"count":1,"level":1}`}},
		{"names ignore case", "Temp:number", []string{`{"Temp":1}`, `{"TEMP":1}`}},
		{"objects are nested", "a/b/c/d:text", []string{`{"a":{"b":{"c":{"d":"x","e":{"f":1}}}},"list":[1],"none":null}`}},
		{"a name is a column or an object", "gps/lat:number", []string{`{"gps":{"lat":1}}`, `{"GPS":{"lat":1}}`, `{"gps":"no fix"}`}},
		{"a rare field has no column", "", rare(`{"error":1}`)},
		{"unless it is declared", "count:integer", rare(`{"count":1}`)},
		{"random names", "", []string{`{"name#":1}`}},
		{"unusable names", "", []string{`{"":1,"a\nb":1,"` + strings.Repeat("n", 65) + `":1}`}},
		{"IDs", "serial:text", []string{`{"id":"0f8fad5b-d9cb-469f-a165-70867728950e#","serial":"0f8fad5b-d9cb-469f-a165-70867728950e#"}`}},
		{"times", "at:text", []string{`{"at":"2026-01-01T00:00:00.123456#+01:00"}`}},
		{"no JSON", "", []string{"21.5", "\xff"}},
	} {
		if columns, _ := (Registry{}).Choose(sampleOf(300, c.bodies...), declared, Use{}); describe(columns) != c.want {
			t.Errorf("%s: the columns are %q, want %q", c.name, describe(columns), c.want)
		}
	}
}

func TestARareMemberOfResultsHasAColumn(t *testing.T) {
	sample := sampleOf(150, append(slices.Repeat([]string{`{"n":1,"v":null}`}, 149), `{"n":1,"v":2}`)...)
	sample.OfResults = true

	if columns, _ := (Registry{}).Choose(sample, nil, Use{}); describe(columns) != "n:number v:number" {
		t.Errorf("the columns are %q", describe(columns))
	}
}

func TestTheFirstResultsDoNotDecideAType(t *testing.T) {
	var r Registry
	for i, step := range []struct{ body, want string }{
		{`{"v":"unavailable"}`, "v:text"},
		{`{"v":#}`, "v:number"},
		{`{"v":"unavailable"}`, ""},
		{`{"v":9007199254740993}`, "v:integer"},
		{`{"v":#}`, "v:integer"},
	} {
		sample := sampleOf(24, step.body)
		sample.OfResults = true

		var columns []history.Field
		columns, r = r.Choose(sample, nil, Use{Number: int64(i)})
		if describe(columns) != step.want {
			t.Errorf("step %d has the columns %q, want %q", i, describe(columns), step.want)
		}
	}
	if r.Retyped() != 3 {
		t.Errorf("the files before the manifest %d are written again, want 3", r.Retyped())
	}
}

func TestANameKeepsItsTypeWhileAFileHasItsColumn(t *testing.T) {
	var r Registry
	step := func(use Use, want string, n int, bodies ...string) {
		t.Helper()
		var columns []history.Field
		if columns, r = r.Choose(sampleOf(n, bodies...), nil, use); describe(columns) != want {
			t.Fatalf("file %d has the columns %q, want %q", use.Number, describe(columns), want)
		}
	}
	step(Use{0, 1}, "Room/T:text", 1, `{"Room":{"T":"unavailable"}}`)
	step(Use{0, 2}, "Room/T:text Room/h:number", 3, `{"room":{"t":21,"h":40}}`)
	step(Use{0, 3}, "Room/h:number", 100, `{"room":{"t":21}}`) // h lingers, and t has another type now
	r = r.Since(2)
	step(Use{0, 4}, "Room/h:number", 100, `{"room":{"t":21}}`)
	r = r.Since(3)
	step(Use{0, 5}, "Room/h:number Room/t:number", 100, `{"room":{"t":21}}`)
	step(Use{linger.Milliseconds() + 1, 6}, "Room/t:number", 100, `{"room":{"t":21}}`)
	if all, left := r.Fields(), r.Since(6).Fields(); len(all) != 2 || len(left) != 1 {
		t.Errorf("the registry has %v, and without the old files %v", all, left)
	}
}

func TestThousandsOfNamesGetBoundedColumns(t *testing.T) {
	var r Registry
	for file := range 12 {
		bodies := []string{`{"temperature":1}`}
		for device := range 5 {
			var members []string
			for i := range 900 {
				members = append(members, fmt.Sprintf(`"f%d_%d_%d":1`, file, device, i))
			}
			bodies = append(bodies, "{"+strings.Join(members, ",")+"}", bodies[0])
		}
		if file == 11 {
			bodies = append(bodies, slices.Repeat([]string{`{"late":1}`}, 5)...)
		}
		var columns []history.Field
		columns, r = r.Choose(sampleOf(2*len(bodies), bodies...), nil, Use{})
		got := describe(columns)
		if len(columns) > MaxColumns || len(r) > MaxFields || !strings.Contains(got, "temperature") || file == 11 && !strings.Contains(got, "late") {
			t.Fatalf("file %d has %d of %d fields: %s", file, len(columns), len(r), got)
		}
	}
}
