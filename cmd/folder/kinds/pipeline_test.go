package kinds

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/pipelinefile"
	"github.com/gemello/gemello/windows"
)

func pipelineFolder(files map[string]string) *folder.Folder {
	tree := fstest.MapFS{}
	for name, text := range files {
		tree["pipelines/"+name] = &fstest.MapFile{Data: []byte(text)}
	}
	return folder.Load(folder.Options{FS: tree, Kinds: []folder.Kind{pipelineKind()}})
}

// reloaded exports a pipeline, and reads it again.
func reloaded(t *testing.T, d pipeline.Definition) pipeline.Definition {
	t.Helper()
	r := pipelinefile.Describe(d, func(r pipeline.Reference) string { return r.Rows.Digest() })
	files := map[string]string{"p.yaml": r.YAML}
	for _, f := range r.Files {
		files[f.Name] = f.Text
	}
	for _, one := range d.References.List() {
		files[one.File] = string(one.Rows)
	}
	delete(files, "")
	f := pipelineFolder(files)
	if len(f.Errors) > 0 {
		t.Fatalf("%s%v", r.YAML, f.Errors)
	}
	if again := f.Items[0]; again.YAML != r.YAML || !slices.Equal(again.Files, r.Files) {
		t.Errorf("%s%q became\n%s%q", r.YAML, r.Files, again.YAML, again.Files)
	}
	return *f.Items[0].Definition.(*pipeline.Definition)
}

func TestEachSettingOfAPipelineIsExported(t *testing.T) {
	tried := map[string]bool{"Name": true, "Messages": true, "Shuffle": true, "Actors": true} // no user sets the last three
	for _, d := range []pipeline.Definition{
		{Late: 15, OutOfOrder: windows.Minute, OnLate: "accept", OnOutOfOrder: "drop", OnEarly: "clamp", Grace: windows.Hour},
		{Key: "none", Arrival: "read", ShufflePartitions: 3, Inputs: `{"i":"007"}`, Outputs: `{"o":"true"}`, Registry: "https://r.invalid"},
		{Repair: windows.Day},
		{Format: pipeline.CSV, Delimiter: "\t", Header: "true", Columns: pipeline.ColumnsOf("a,b", "null")},
		{Format: pipeline.Protobuf, Proto: `syntax = "proto3"; message M { int32 t = 1; }`, Message: "M"},
		{Format: pipeline.Avro, Schema: `{"type":"record","name":"r","fields":[]}`},
		{Format: pipeline.Influx, Precision: "ms"},
		{Repair: windows.Day, SoFar: true},
		{Format: pipeline.Bytes, Decoder: "function decodeUplink() {}"},
		{Query: "SELECT * INTO o FROM actor.f(devices PARTITION BY deviceId)", Functions: `{"f":"function onMessage(self, row) {}"}`, StateTTL: windows.Day},
		{References: pipeline.ReferencesOf(
			pipeline.Reference{Name: "r", File: "p/r.jsonl", Loaded: true, Rows: `{"id":"007","v":1.0}` + "\n", Types: pipeline.ColumnTypes{"id": "text"}},
			pipeline.Reference{Name: "s", Topic: "s", Registry: "https://r.invalid"},
		)},
	} {
		d.Name, d.Early = "p", windows.Hour
		if d.Query == "" {
			d.Query = "SELECT COUNT(*) AS n INTO o FROM i TIMESTAMP BY t GROUP BY TumblingWindow(minute, 1)"
		}
		for field, value := range reflect.ValueOf(d).Fields() {
			tried[field.Name] = tried[field.Name] || !value.IsZero() || field.Tag.Get("json") == "-"
		}
		if got := reloaded(t, d); got.EnsureDefaults() != d.EnsureDefaults() {
			t.Errorf("got  %#v\nwant %#v", got, d)
		}
	}
	for name, ok := range tried {
		if !ok {
			t.Errorf("the setting %s is not tried", name)
		}
	}
}

func TestTheTextOfAPipelineHasOneExport(t *testing.T) {
	d := pipeline.Default()
	d.Name = "p"
	for _, d.Query = range []string{"\n\tSELECT a \r\r\nFROM i \r\n", "SELECT '\x00\u2028${A}' AS a FROM i", "SELECT 'é\ufffd' AS a\rFROM i"} {
		reloaded(t, d)
	}
	d.Query, d.ShufflePartitions = "SELECT a FROM i", pipeline.DefaultShufflePartitions
	if got := pipelinefile.Describe(d, nil).YAML; got != "name: p\nquery_file: p.sql\n" {
		t.Errorf("with defaults: %s", got)
	}
}

func TestMistakesInAPipelineHaveTheirFileAndLine(t *testing.T) {
	const query = "query: SELECT a FROM i\n"
	for text, want := range map[string]string{
		"query_file: p.sql":                  "p.sql:2: ",
		"query: |\n  SELECT a\n  FROM WHERE": "p.yaml:3: ",
		query + "lat: 1s":                    "p.yaml:2: unknown key",
		query + "on_late: x":                 "p.yaml:2: on_late",
		query + "sql_rules: 7":               `p.yaml:2: unknown key "sql_rules"`,
		query + "query_file: p.sql":          "p.yaml:2: the key",
		"query_file: ../../p.sql":            "p.yaml:1: query_file: ../../p.sql is outside",
		query + "functions: {f: /f.js}":      "p.yaml:2: functions.f: /f.js is outside",
		query + "decoder: ../../f.js":        "p.yaml:2: decoder: ../../f.js is outside",
		query + "references: {r: /r.csv}":    "/r.csv is outside",
	} {
		f := pipelineFolder(map[string]string{"p.yaml": text, "p.sql": "SELECT a\nFROM WHERE"})
		if got := fmt.Sprint(errors.Join(f.Errors...)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestWhatAPipelineReadsAndProvides(t *testing.T) {
	for text, want := range map[string]string{
		"query: SELECT a AS b INTO o FROM devices":                                         "devices. devices.a o. o.b",
		"query: SELECT * INTO o FROM i":                                                    "i. i.* o.* o.",
		"query: SELECT a INTO o FROM devices\nformat: csv":                                 "devices. o. o.a",
		"query: SELECT r.b INTO o FROM i JOIN r ON i.k = r.j\nreferences: {r: {topic: t}}": "i. i.k t. o. o.b",
	} {
		uses := pipelineFolder(map[string]string{"p.yaml": text}).Items[0].Uses()
		var got []string
		for _, l := range slices.Concat(uses.Reads, uses.Provides) {
			got = append(got, l.Name+"."+l.Field)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", text, got, want)
		}
	}
}
