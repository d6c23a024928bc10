package recordfile

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestReferenceFilesAreReadAsTheyAreSaved(t *testing.T) {
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	if _, err := w.Write([]byte("id,max\na,1.5\n")); err != nil {
		t.Fatal(err)
	}
	w.Close()
	for _, c := range [][2]string{
		{"r.csv", "id,max\na,1.5"},
		{"r.csv", "\ufeffid;max\r\na;1,5\r\n\r\n"},
		{"r.txt", "id\tmax\na\t1.5"},
		{"r.csv.gz", zipped.String()},
		{"r.json", "[\n  {\"id\": \"a\",\n \"max\": 1.5}, // the first\n]"},
		{"", `{"id":"a","max":1.5}`},
	} {
		if got, err := Reference(strings.NewReader(c[1]), Options{Name: c[0]}); err != nil || got.Rows != "{\"id\":\"a\",\"max\":1.5}\n" {
			t.Errorf("%q: %q, %v", c[1], got.Rows, err)
		}
	}
	for name, text := range map[string]string{"r.csv": "id,max\n", "r.json": "[]"} {
		if got, err := Reference(strings.NewReader(text), Options{Name: name}); err != nil || got.Rows != "" {
			t.Errorf("%q: %q, %v", text, got.Rows, err)
		}
	}
}

func TestBrokenReferenceFilesAreRefusedWithTheirLine(t *testing.T) {
	wide := strings.Repeat("n", 100_000)
	for _, c := range [][3]string{
		{"r.csv", " \n", "the file is empty"},
		{"r.csv", "id,max\na,1\nb", "line 3: the row has 1 value"},
		{"r.csv", "id,site\na,x\nb,M\xfcnchen", "line 3"},
		{"r.xlsx", "PK\x03\x04…", "the file is a workbook"},
		{"r.json", "[\n{\"id\":1},\n7]", "line 3: the row 7 is not a JSON object"},
		{"r.json", "[\n{\"id\":1},\n{\"id\":", "line 3: invalid JSON"},
		{"r.json", "{}\n{\"a\":\"" + strings.Repeat("x", pipeline.MaxReferenceRow) + "\"}", "line 2: the row is larger than"},
		{"r.json", `{"a":` + strings.Repeat("[", 64) + strings.Repeat("]", 64) + "}", "line 1: the row is nested"},
		{"r.csv", wide + "\n" + strings.Repeat("1\n", 10_000), "line 337: the reference data exceeds the limit of 32 MiB"},
	} {
		if _, err := Reference(strings.NewReader(c[1]), Options{Name: c[0]}); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%.40q: %v, want %s", c[1], err, c[2])
		}
	}
}

func TestAColumnOfReferenceDataHasOneType(t *testing.T) {
	for _, c := range []struct {
		cells      string // the column's name and its cells
		declared   pipeline.ColumnType
		want, note string
	}{
		{`id|4711|fan-2`, "", `"4711" "fan-2"`, ""},
		{`id|4711|"fan-2"`, "", `"4711" "fan-2"`, ""},
		{`id|4711|"007"`, "", `"4711" "007"`, "line 3"},
		{`id|4711|boiler`, "", `"4711" "boiler"`, "line 3"},
		{`id|4711|12e3|4e12`, "", `"4711" "12e3" "4e12"`, `line 3: "12e3" in the column "id" looks like an ID`},
		{`most|4711|1e6`, "", `4711 1e6`, `line 3: "1e6" in the column "most" may be an ID`},
		{`most|0.5|12e3`, "", `0.5 12e3`, ""},
		{`most|4711|12e3`, pipeline.NumberColumn, `4711 12e3`, ""},
		{`rate|.097|.1|.10`, "", `0.097 0.1 0.10`, ""},
		{`rate|1|-.5`, "", `1 -0.5`, ""},
		{`suffix|.7z|.`, "", `".7z" "."`, ""},
		{`most|80|about 90`, "", `"80" "about 90"`, "line 3"},
		{`id|"1"|"2"`, "", `"1" "2"`, ""},
		{`v|1.1|1.10|2.0`, "", `"1.1" "1.10" "2.0"`, "line 3"},
		{`firmware|1.9|1.10`, "", `"1.9" "1.10"`, ""},
		{`firmware|1.05|1.10`, "", `"1.05" "1.10"`, ""},
		{`firmware|1.5|2.0`, "", `"1.5" "2.0"`, ""},
		{`v|1.05|1.1|1.10`, "", `"1.05" "1.1" "1.10"`, "line 4"},
		{`release_pressure|1.05|1.10|2.0`, "", `1.05 1.10 2.0`, ""},
		{`price|1.10|2.25|3`, "", `1.10 2.25 3`, ""},
		{`price|1.5|2.50`, "", `1.5 2.50`, ""},
		{`most|950|"72,5"|"80"|"1,450"|N/A`, "", `950 72.5 80 1.450 null`, ""},
		{`most|9.5|"1,450"|"1,234,567"|"1,234.5"`, "", `9.5 1450 1234567 1234.5`, ""},
		{`most|950|"1,450"`, "", `950 1450`, `line 3: "1,450" in the column "most" may have a thousands separator`},
		{`most|950|-|80 °C`, "", `950 "-" "80 °C"`, "line 3"},
		{`most|"72,5"|"80,5"`, "", `"72,5" "80,5"`, "line 2"},
		{`most|"72,5"|007|000`, pipeline.NumberColumn, `72.5 7 0`, ""},
		{`id|1|2.50|`, pipeline.TextColumn, `"1" "2.50" null`, ""},
		{`most|1|high`, pipeline.NumberColumn, ``, `line 3: the column "most" is declared as number`},
	} {
		name, _, _ := strings.Cut(c.cells, "|")
		o := Options{Name: "r.csv"}
		if c.declared != "" {
			o.Types = pipeline.ColumnTypes{name: c.declared}
		}
		r, err := Reference(strings.NewReader("k,"+strings.ReplaceAll(c.cells, "|", "\nx,")), o)
		got := strings.TrimSpace(strings.NewReplacer(`{"k":"x","`+name+`":`, "", "}\n", " ").Replace(string(r.Rows)))
		note := strings.Join(r.Warnings, "\n")
		if err != nil {
			note = err.Error()
		}
		if got != c.want || !strings.HasPrefix(note, c.note) || c.note == "" && note != "" {
			t.Errorf("%s: got %s with %q, want %s with %q", c.cells, got, note, c.want, c.note)
		}
	}
}

func TestASeparatorThatOnlyAnotherColumnExplainsGetsAWarning(t *testing.T) {
	r, err := Reference(strings.NewReader("rpm,heat\n950,80\n\"1,450\",\"72,5\""), Options{Name: "r.csv"})
	if err != nil || len(r.Warnings) != 1 || !strings.HasPrefix(r.Warnings[0], `line 3: "1,450"`) || !strings.Contains(r.Warnings[0], "is read as 1.450") {
		t.Errorf("got the warnings %q, %v", r.Warnings, err)
	}
}

func TestDeclaredTypesApplyToJSON(t *testing.T) {
	var list pipeline.References
	err := json.Unmarshal([]byte(`{"r": {"types": {"FW": "text", "max": "float"}, "rows": [{"fw": 1.10, "x": {"fw": 1}, "Max": "7"}]}}`), &list)
	if err != nil || list.List()[0].Rows != `{"fw":"1.10","x":{"fw":1},"Max":7}`+"\n" {
		t.Fatal(list, err)
	}
	if stored, err := json.Marshal(list.Declared()); err != nil || string(stored) != `{"r":{"types":{"fw":"text","max":"number"}}}` {
		t.Errorf("stored as %s, %v", stored, err)
	}
	if _, err := Reference(strings.NewReader(`{"fw":1}`), Options{Types: list.List()[0].Types}); err == nil || !strings.Contains(err.Error(), `"max", but the data has no such column`) {
		t.Error(err)
	}
}

// Whatever is accepted must survive the way to a node, and load there.
func FuzzReferenceFile(f *testing.F) {
	for _, text := range []string{"a,b\n1,x", "sep=;\na;b\n1,5;\"x\"\"\"", "[{\"a\":[1,{\"b\":\"\\u00e9<\"}]},]", "{\"a\":1e999}\n{}", "\xff\xfea\x00,\x00b\x00"} {
		f.Add([]byte(text), true)
		f.Add([]byte(text), false)
	}
	f.Fuzz(func(t *testing.T, data []byte, csv bool) {
		name := "r.json"
		if csv {
			name = "r.csv"
		}
		options := Options{Name: name}
		if len(data)%2 == 0 {
			options.Types = pipeline.ColumnTypes{"a": pipeline.NumberColumn, "b": pipeline.TextColumn}
		}
		read, err := Reference(bytes.NewReader(data), options)
		rows := read.Rows
		if err != nil {
			return
		}
		text, err := json.Marshal(pipeline.ReferencesOf(pipeline.Reference{Name: "r", Loaded: true, Rows: rows}))
		var back pipeline.References
		if err != nil || json.Unmarshal(text, &back) != nil || back.List()[0].Rows.Len() != rows.Len() {
			t.Fatalf("%q gives %q, which is sent as %s: %v", data, rows, text, err)
		}
		if table, err := sql.NewTable(string(rows)); err != nil || table.Len() != rows.Len() {
			t.Fatalf("%q gives %q, which does not load: %v", data, rows, err)
		}
	})
}
