package recordfile

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows/pipeline"
	"github.com/gemello/gemello/windows/sql"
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
		if got, err := Reference(strings.NewReader(c[1]), Options{Name: c[0]}); err != nil || got != "{\"id\":\"a\",\"max\":1.5}\n" {
			t.Errorf("%q: %q, %v", c[1], got, err)
		}
	}
	for name, text := range map[string]string{"r.csv": "id,max\n", "r.json": "[]"} {
		if got, err := Reference(strings.NewReader(text), Options{Name: name}); err != nil || got != "" {
			t.Errorf("%q: %q, %v", text, got, err)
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
		rows, err := Reference(bytes.NewReader(data), Options{Name: name})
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
