package encode_test

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/gemello/gemello/sinks/encode"
	"github.com/gemello/gemello/sinks/encode/encodetest"
	"github.com/gemello/gemello/sinks/rows"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func split(record string) []rows.Member {
	row, _ := new(encode.Splitter).Split([]byte(record), rows.Sender{})
	return row
}

func newSurvey(t testing.TB, format encode.Format, declared string) *encode.Survey {
	columns, err := rows.ParseColumns(declared)
	must(t, err)
	return encode.NewSurvey(format, columns)
}

// file returns the records as a file.
func file(t testing.TB, format encode.Format, declared string, records ...string) []byte {
	t.Helper()
	survey := newSurvey(t, format, declared)
	for _, r := range records {
		survey.Add(split(r))
	}
	var out bytes.Buffer
	encoder := format.NewEncoder(&out, survey.Columns())
	for _, r := range records {
		must(t, encoder.Write(split(r)))
	}
	must(t, encoder.Close())
	return out.Bytes()
}

func table(t testing.TB, declared string, records ...string) encodetest.Table {
	t.Helper()
	got, err := encodetest.ReadParquet(file(t, encode.Parquet, declared, records...))
	must(t, err)
	return got
}

func TestParquetKeepsEveryValueWithItsType(t *testing.T) {
	const bigint = "INT(64,true)"
	for _, c := range []struct{ name, declared, records, columns, rows string }{
		{"declared columns come first", "z:bigint,at:timestamptz", `{"v":20,"ok":true,"at":"2030-01-02T03:04:05.678+01:00","z":3,"s":"é\n","r":{"a":[1]}}`,
			"z:" + bigint + " at:" + encodetest.TimestampType + " v:DOUBLE ok:BOOLEAN s:STRING r:JSON",
			`[{"at":"2030-01-02T02:04:05.678Z","ok":true,"r":{"a":[1]},"s":"é\n","v":20,"z":3}]`},
		{"late and missing members", "", `{"a":null} {"b":""} {"a":1.5}`, "a:DOUBLE b:STRING", `[{},{"b":""},{"a":1.5}]`},
		{"mixed types", "", `{"v":1} {"v":"1"} {"v":[1]}`, "v:JSON", `[{"v":1},{"v":"1"},{"v":[1]}]`},
		{"fraction in a bigint", "n:bigint", `{"n":1} {"n":1.5}`, "n:DOUBLE", `[{"n":1},{"n":1.5}]`},
		{"number in a text", "s:text", `{"s":1}`, "s:DOUBLE", `[{"s":1}]`},
		{"text in a time", "at:timestamptz", `{"at":"2030-01-02T03:04:05Z"} {"at":"soon"}`, "at:STRING", `[{"at":"2030-01-02T03:04:05Z"},{"at":"soon"}]`},
		{"large IDs", "", `{"id":1} {"id":9007199254740993}`, "id:" + bigint, `[{"id":1},{"id":9007199254740993}]`},
		{"large ID and fraction", "", `{"id":0.5} {"id":9007199254740993}`, "id:JSON", `[{"id":0.5},{"id":9007199254740993}]`},
		{"beyond a double", "", `{"v":1e999}`, "v:JSON", `[{"v":1e999}]`},
		{"declared in another case", "N:bigint", `{"n":1} {"n":2,"N":3}`, "n:" + bigint + " _other:JSON", `[{"n":1},{"_other":{"N":3},"n":2}]`},
		{"names that differ in case", "", `{"Temp":1} {"temp":2} {"temp":"x","Temp":3}`, "Temp:DOUBLE _other:JSON", `[{"Temp":1},{"Temp":2},{"Temp":3,"_other":{"temp":"x"}}]`},
		{"both cases in the first row", "", `{"t":1,"T":"x"}`, "t:DOUBLE _other:JSON", `[{"_other":{"T":"x"},"t":1}]`},
		{"text in a declared number", "v:double", `{"v":"unavailable"} {"v":1}`, "v:DOUBLE _other:JSON", `[{"_other":{"v":"unavailable"}},{"v":1}]`},
		{"unusable names", "", `{"":1,"_other":2,"a\u0000":3,"a.b":4}`, "a.b:DOUBLE _other:JSON", `[{"_other":{"":1,"_other":2,"a\u0000":3},"a.b":4}]`},
		{"no object", "", "[1] \xff", "body:STRING bodyBase64:STRING", `[{"body":"[1]"},{"bodyBase64":"/w=="}]`},
		{"half of a character", "", `{"r":["\ud800","\ud83d\ude00\ude00","\\ud800","\ud800\u0041"]}`, "r:JSON", `[{"r":["\ufffd","\ud83d\ude00\ufffd","\\ud800","\ufffd\u0041"]}]`},
		{"only nulls", "", `{"v":null,"n":1} {"v":null}`, "v:STRING n:DOUBLE", `[{"n":1},{}]`},
		{"no members", "", `{} {}`, "_other:JSON", `[{},{}]`},
		{"no rows", "n:bigint", ``, "n:" + bigint, `null`},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := table(t, c.declared, strings.Fields(c.records)...)
			text, err := json.Marshal(got.Rows)
			must(t, err)
			if columns := strings.Join(got.Columns, " "); columns != c.columns || string(text) != c.rows {
				t.Errorf("got  %s %s\nwant %s %s", columns, text, c.columns, c.rows)
			}
		})
	}
}

func TestSurveyReportsAChangeOfType(t *testing.T) {
	s := newSurvey(t, encode.Parquet, "n:bigint")
	for _, c := range []struct {
		record string
		same   bool
	}{
		{`{"n":1,"v":null}`, true}, {`{"v":20,"r":{}}`, true}, {`{"v":20.5,"new":"x"}`, true}, {`{"n":2.0,"v":null}`, true},
		{`{"n":1.5}`, false}, {`{"rejected":1,"v":"20"}`, false}, {`{"r":1}`, false}, {`{"r":[],"v":3}`, true},
	} {
		if got := s.AddIfSameTypes(split(c.record)); got != c.same {
			t.Errorf("%s: same types %v", c.record, got)
		}
	}
	if got, want := fmt.Sprint(s.Columns()), "[{n bigint} {v double} {r jsonb} {new text}]"; got != want {
		t.Errorf("columns %s, want %s", got, want)
	}
}

func TestAColumnOfNullsKeepsItsEarlierType(t *testing.T) {
	var schema encode.Schema
	schema.Add([]rows.Column{{Name: "gone", Type: rows.Text}, {Name: "v", Type: rows.Double}})
	s := schema.NewSurvey(encode.Parquet, nil)
	s.Add(split(`{"v":null}`))
	if got := fmt.Sprint(s.Columns()); got != "[{v double}]" {
		t.Errorf("columns %s", got)
	}
}

func TestInventedNamesAreKeptWithoutColumns(t *testing.T) {
	members := make([]string, 10_000)
	for i := range members {
		members[i] = fmt.Sprintf(`"m%d":%d`, i, i)
	}
	records := []string{"{" + strings.Join(members, ",") + "}", `{"temperature":20}`}
	for _, m := range members[:1000] {
		records = append(records, `{"x`+m[1:]+"}")
	}
	got := table(t, "", records...)
	if len(got.Columns) != rows.MaxColumns+1 || got.Rows[1]["temperature"] != 20.0 {
		t.Fatalf("%d columns, and the second row is %v", len(got.Columns), got.Rows[1])
	}
	values := 0
	for _, row := range got.Rows {
		if other, ok := row[rows.OtherColumn].(json.RawMessage); ok {
			delete(row, rows.OtherColumn)
			must(t, json.Unmarshal(other, &row))
		}
		values += len(row)
	}
	if values != 11_001 {
		t.Errorf("the file has %d values", values)
	}
}

func TestParquetRowGroupsAreBounded(t *testing.T) {
	records := make([]string, 20)
	for i := range records {
		records[i] = fmt.Sprintf(`{"n":%d,"s":"%s"}`, i, strings.Repeat(string(rune('a'+i)), 1<<20))
	}
	got := table(t, "", records...)
	if got.RowGroups != 2 || len(got.Rows) != len(records) {
		t.Fatalf("%d rows in %d groups", len(got.Rows), got.RowGroups)
	}
	for i, row := range got.Rows {
		if row["n"] != float64(i) || row["s"] != strings.Repeat(string(rune('a'+i)), 1<<20) {
			t.Errorf("row %d is wrong", i)
		}
	}
}

func TestRandomRowsSurviveParquet(t *testing.T) {
	values := []string{`null`, `1`, `-7`, `2.5`, `"a"`, `""`, `true`, `false`, `[1]`, `{"k":"v"}`}
	for seed := range uint64(10) {
		random := rand.New(rand.NewPCG(seed, 0))
		records := make([]string, 1+random.IntN(700))
		want := make([]map[string]json.RawMessage, len(records))
		for i := range records {
			want[i] = map[string]json.RawMessage{}
			var members []string
			for _, column := range random.Perm(len(values))[:random.IntN(len(values))] {
				value := values[max(column-random.IntN(2), 0)] // some columns get two types
				members = append(members, fmt.Sprintf(`"c%d":%s`, column, value))
				if value != "null" {
					want[i][fmt.Sprint("c", column)] = json.RawMessage(value)
				}
			}
			records[i] = "{" + strings.Join(members, ",") + "}"
		}
		gotText, _ := json.Marshal(table(t, "", records...).Rows)
		if wantText, _ := json.Marshal(want); !bytes.Equal(gotText, wantText) {
			t.Fatalf("seed %d:\ngot  %.300s\nwant %.300s", seed, gotText, wantText)
		}
	}
}

func TestCSVIsSafeInASpreadsheet(t *testing.T) {
	for value, want := range map[string]string{
		`"Zürich"`: `Zürich`, `-5`: `-5`, `"-5"`: `-5`, `"+1.5e-3"`: `+1.5e-3`, `true`: `true`, `null`: ``, `""`: `""`,
		`"\n=1"`: "\"'\n=1\"",
		`"=1+1"`: `"'=1+1"`, `"-1+1"`: `"'-1+1"`, `"+"`: `"'+"`, `"-Inf"`: `"'-Inf"`, `"-1e"`: `"'-1e"`, `"@A1"`: `"'@A1"`,
		`"\t=1"`: "\"'\t=1\"", `"\r=1"`: "\"'\r=1\"", `"a;=1"`: `"a;=1"`, `"a,\"b\"\n"`: "\"a,\"\"b\"\"\n\"", `{"a":1}`: `"{""a"":1}"`,
	} {
		got := string(file(t, encode.CSV, "", `{"=n":1,"v":`+value+`}`))
		if want = "\uFEFF\"'=n\",v\r\n1," + want + "\r\n"; got != want {
			t.Errorf("%s: got %q, want %q", value, got, want)
		}
	}
}

func TestJSONLinesHasOneLineForEachRow(t *testing.T) {
	got := string(file(t, encode.JSONL, "", "{\n \"a\": [1,\n2], \"b\": \"x\\ny\"}", `{}`, "text"))
	if want := `{"a":[1, 2],"b":"x\ny"}` + "\n{}\n" + `{"body":"text"}` + "\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzEveryRecordGivesReadableFiles(f *testing.F) {
	f.Add(`{"a":1,"a":"x"}`, `{"A":[1],"n":1.5}`)
	f.Add("{\"a\":{\"b\":\"\xff\"},\"\xff\":\"\xff\"}", `{"a":"\ud800","at":"2030-01-02"}`)
	f.Add("{\"a\":\"raw\nline\"}", `{"n":01,"b":{"x":1e}}`)
	f.Fuzz(func(t *testing.T, first, second string) {
		const declared = "n:bigint,at:timestamptz"
		got := table(t, declared, first, second)
		if text, err := json.Marshal(got.Rows); err != nil || len(got.Rows) != 2 || !utf8.Valid(text) {
			t.Errorf("Parquet: %v, %v", got.Rows, err)
		}
		text := file(t, encode.CSV, declared, first, second)
		if lines, err := csv.NewReader(bytes.NewReader(text[3:])).ReadAll(); err != nil || len(lines) != 3 || !utf8.Valid(text) {
			t.Errorf("CSV: %q, %v", text, err)
		}
		text = file(t, encode.JSONL, declared, first, second)
		if lines := bytes.Split(text, []byte("\n")); len(lines) != 3 || !json.Valid(lines[0]) || !json.Valid(lines[1]) || !utf8.Valid(text) {
			t.Errorf("JSON lines: %q", text)
		}
	})
}

func BenchmarkEncode(b *testing.B) {
	records := make([][]byte, 1000)
	for i := range records {
		records[i] = fmt.Appendf(nil, `{"deviceId":"device-%d","windowEnd":"2030-01-02T03:04:%02d.000Z","n":%d,"average":%v}`, i, i%60, i*7, float64(i)/7)
	}
	for _, format := range []encode.Format{encode.Parquet, encode.CSV, encode.JSONL} {
		b.Run(string(format), func(b *testing.B) {
			var splitter encode.Splitter
			survey := newSurvey(b, format, "deviceId:text,windowEnd:timestamptz,n:bigint,average:double")
			encoder := format.NewEncoder(io.Discard, survey.Columns())
			for i := 0; b.Loop(); i++ {
				row, _ := splitter.Split(records[i%len(records)], rows.Sender{})
				survey.Add(row)
				if err := encoder.Write(row); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
