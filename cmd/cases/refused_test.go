package cases

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const timedCase = "query: SELECT 10 / CAST(v AS bigint) AS v INTO o FROM s TIMESTAMP BY t\nexpect: out.jsonl\n"

func TestUnreadableInputNeverPassesAndUpdatesNothing(t *testing.T) {
	const good = `{"t":"2024-03-04T10:00:00Z","v":5}`
	for _, c := range []struct{ file, text, want string }{
		{"in.jsonl", good + "\n{broken\n", "in.jsonl: line 2: invalid JSON"},
		{"in.jsonl", good + "\n\n5\n", "in.jsonl: line 3: malformed"},
		{"in.json", "[\n" + good + ",\n" + good + "\n", "in.json: line 3: invalid JSON"},
		{"in.txt", "hello\n", "in.txt: line 1: invalid JSON"},
		{"in.txt", "t;v\n1;2;3\n", "in.txt: line 2: the row has 3 values"},
		{"in.csv", "t,v\n2024-03-04T10:00:00Z,5\n\n04.03.2024 10:00:01,5\n", "in.csv: line 4: ts_invalid"},
		{"in.csv", "time,v\n2024-03-04T10:00:00Z,5\n", "in.csv: line 2: ts_invalid: t: the value of TIMESTAMP BY is NULL or missing"},
		{"", "|\n  " + good + "\n  {broken\n", "case.yaml: line 5: invalid JSON"},
		{"", "\n  - " + good + "\n  - {t: yesterday, v: 5}\n", "case.yaml: line 5: ts_invalid"},
	} {
		files := map[string]string{"case.yaml": timedCase + "inputs: " + c.text, "out.jsonl": `{"v":2}`}
		if c.file != "" {
			files["case.yaml"], files[c.file] = timedCase+"inputs: "+c.file, c.text
		}
		dir := put(t, files)
		for _, opt := range []Options{{}, {Update: true}} {
			if got := runFile(t, filepath.Join(dir, "case.yaml"), opt)[0]; !strings.HasPrefix(got, "cannot run") || !strings.Contains(got, c.want) {
				t.Errorf("%q with %+v: %s\nwant %s", c.text, opt, got, c.want)
			}
		}
		if b, err := os.ReadFile(filepath.Join(dir, "out.jsonl")); err != nil || string(b) != `{"v":2}` {
			t.Errorf("%q: the expected rows became %q, %v", c.text, b, err)
		}
	}
}

func TestRefusedRecordsAreCounted(t *testing.T) {
	const good, failing, broken = `{"t":"2024-03-04T10:00:00Z","v":5}` + "\n", `{"t":"2024-03-04T10:00:00Z","v":"x"}` + "\n", "{broken\n"
	for _, c := range []struct {
		key, input string
		opt        Options
		want       string
	}{
		{"", good + failing + `{"v":1}`, Options{}, "passed with 2 records rejected"},
		{"", good + good + failing, Options{Update: true}, "out.jsonl\npassed with 1 record rejected"},
		{"", failing, Options{Update: true}, "cannot run"},
		{"", "", Options{Update: true}, "passed with no records in "},
		{"", broken + good, Options{AllowRefused: true}, "passed with 1 record rejected"},
		{"refused: 2\n", broken + good + failing, Options{}, ""},
		{"refused: 0\n", good + failing, Options{}, "1 record rejected, expected 0"},
		{"refused: 1\n", broken + broken, Options{Update: true}, "1 row missing"},
	} {
		dir := put(t, map[string]string{"case.yaml": timedCase + c.key + "inputs: in.jsonl", "in.jsonl": c.input, "out.jsonl": `{"v":2}`})
		if got := runFile(t, filepath.Join(dir, "case.yaml"), c.opt)[0]; !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s%q with %+v: %s\nwant %s", c.key, c.input, c.opt, got, c.want)
		}
	}
}

func TestRowsInACaseAreNotMisread(t *testing.T) {
	const query = "query: SELECT * FROM s\n"
	dir := put(t, map[string]string{"case.yaml": query + `inputs: [{a: 010, b: 089, c: 0, d: 0.5}]` + "\n" + `expect: [{a: "010", b: "089", c: 0, d: 0.5}]`})
	if got := runFile(t, filepath.Join(dir, "case.yaml"), Options{})[0]; got != "" {
		t.Error(got)
	}
	for inputs, want := range map[string]string{
		"[{a:1}]":                  `:2: "a:1" is a name without a value`,
		"[&r {a: 1}, {<<: *r}]":    ":2: << is not supported",
		"{s: {format: csv}}":       ":2: inputs: set either file or rows",
		"{s: {file: a, rows: []}}": ":2: inputs: set either file or rows",
	} {
		if _, err := parseYAML("case.yaml", []byte(query+"inputs: "+inputs), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", inputs, err, want)
		}
	}
}

func TestATestConfigIsReadAsAzureReadsIt(t *testing.T) {
	const inputs = `"Inputs": [{"InputAlias": "s", "Format": "Csv", "FilePath": "in.csv"}]`
	files := map[string]string{"q.asaql": "SELECT id INTO o FROM s", "in.csv": "id\n1\n", "out.json": `[{"id": "1"},]`, "testConfig.json": `{
		// A comment and last commas.
		"Script": "q.asaql", "TestCases": [
			{` + inputs + `, "ExpectedOutputs": [{"OutputAlias": "o", "FilePath": "out.json",},]},
			{` + inputs + `, "ExpectedOutputs": []},
			{` + inputs + `, "ExpectedOutput": []},
			{"Inputs": [{"InputAlias": "s", "File": "in.csv"}], "ExpectedOutputs": []},
		]}`}
	got := runFile(t, filepath.Join(put(t, files), "testConfig.json"), Options{})
	if len(got) != 4 || got[0] != "" || !strings.HasPrefix(got[1], "ran, but has no expected output to compare") || !strings.Contains(got[2], "case has no expected output") || !strings.Contains(got[3], "no FilePath") {
		t.Errorf("%q", got)
	}
	files["testConfig.json"] = "{\n\"Script\": \"q.asaql\"\n\"TestCases\": []}"
	if _, err := Load(filepath.Join(put(t, files), "testConfig.json")); err == nil || !strings.Contains(err.Error(), "testConfig.json: line 3, column 1") {
		t.Errorf("a missing comma: %v", err)
	}
}

func TestAllRejectedEventsOfOneRecordAreCounted(t *testing.T) {
	dir := put(t, map[string]string{
		"case.yaml": "query: SELECT CAST(v AS bigint) AS v INTO a FROM s SELECT CAST(v AS float) AS v INTO b FROM s\ninputs: in.jsonl\nexpect: {a: [{v: 1}, {v: 1}]}\nrefused: 45\n",
		"in.jsonl":  `{"v":1}` + "\n[" + strings.Repeat(`{"v":"x"},`, 30) + strings.Repeat("7,", 15) + `{"v":1}]`,
	})
	if got := runFile(t, filepath.Join(dir, "case.yaml"), Options{})[0]; got != "" {
		t.Error(got)
	}
}
