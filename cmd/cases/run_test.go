package cases

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// runFile runs the cases of a file and returns what is printed of each.
func runFile(t *testing.T, file string, opt Options) []string {
	t.Helper()
	list, err := Load(file)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, c := range list {
		var b strings.Builder
		if err := c.Run(opt).Print(&b); err != nil {
			t.Fatal(err)
		}
		all = append(all, b.String())
	}
	return all
}

// The tables of the semantics, and queries as people have them.
func TestTheTablesHold(t *testing.T) {
	files, err := Find("testdata")
	if err != nil || len(files) < 9 {
		t.Fatalf("%v, %v", files, err)
	}
	for _, file := range files {
		for _, text := range runFile(t, file, Options{}) {
			if text != "" && !strings.HasPrefix(text, "passed with") {
				t.Error(text)
			}
		}
	}
}

// put writes files into a new directory.
func put(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		name = filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

const (
	alarms = "SELECT deviceId, COUNT(*) AS n, System.Timestamp() AS ends\nINTO alarms FROM telemetry TIMESTAMP BY t\nGROUP BY deviceId, TumblingWindow(second, 10)"
	least  = "query: alarms.asaql\ninputs: {telemetry: in.jsonl}\nexpect: {alarms: out.jsonl}\n"
	events = `{"deviceId":"d1","t":"2000-01-01T00:00:01Z"}
{"deviceId":"d1","t":"2000-01-01T00:00:02Z"}
{"deviceId":"d2","t":"2000-01-01T00:00:03Z"}
{"deviceId":"d3"}
`
)

func TestADifferenceSaysWhatAndWhy(t *testing.T) {
	dir := put(t, map[string]string{"case.yaml": least, "alarms.asaql": alarms, "in.jsonl": events,
		"out.jsonl": `{"deviceId":"d1","n":3,"ends":"2000-01-01T00:00:10Z"}` + "\n" + `{"deviceId":"d2","n":1,"ends":"2000-01-01T00:00:10Z"}`})
	got := runFile(t, filepath.Join(dir, "case.yaml"), Options{})[0]
	for _, want := range []string{
		"differs: " + filepath.Join(dir, "case.yaml"), "alarms: 1 row missing (-), 1 row unexpected (+)",
		`- {"deviceId":"d1","n":3,`, `+ {"deviceId":"d1","n":2,`, "n is 2, expected 3", `why: the window of the group "d1"`, "record 1, 2 of telemetry",
		"record 4 of telemetry: ts_invalid",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s\nlacks %s", got, want)
		}
	}
}

func TestUpdateWritesWhatDiffersAlone(t *testing.T) {
	dir := put(t, map[string]string{"case.yaml": least, "alarms.asaql": alarms, "in.jsonl": events})
	file, out := filepath.Join(dir, "case.yaml"), filepath.Join(dir, "out.jsonl")
	if got := runFile(t, file, Options{})[0]; !strings.Contains(got, "cannot run") || !strings.Contains(got, "out.jsonl: no such file or directory; run the test with --update") {
		t.Errorf("without a file: %s", got)
	}
	if got := runFile(t, file, Options{Update: true})[0]; !strings.HasPrefix(got, "written: "+out+"\npassed with 1 record rejected") {
		t.Errorf("update: %s", got)
	}
	want := `{"deviceId":"d1","n":2,"ends":"2000-01-01T00:00:10.0000000Z"}` + "\n" + `{"deviceId":"d2","n":1,"ends":"2000-01-01T00:00:10.0000000Z"}` + "\n"
	if b, err := os.ReadFile(out); err != nil || string(b) != want {
		t.Errorf("%s, %v", b, err)
	}
	// Equal rows in another spelling stay as they are written.
	mine := "[ " + strings.ReplaceAll(strings.TrimSpace(strings.ReplaceAll(want, ".0000000", "")), "\n", ",\n  ") + " ]"
	if err := os.WriteFile(out, []byte(mine), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := runFile(t, file, Options{Update: true})[0]; strings.Contains(got, "written") {
		t.Errorf("nothing to update: %s", got)
	}
	// An array stays one.
	if err := os.WriteFile(out, []byte("[{}]"), 0o600); err != nil {
		t.Fatal(err)
	}
	runFile(t, file, Options{Update: true})
	if b, err := os.ReadFile(out); err != nil || string(b) != "[\n"+strings.Replace(want, "\n", ",\n", 1)+"]\n" {
		t.Errorf("%s, %v", b, err)
	}
}

func TestWhatCanNotRunSaysWhy(t *testing.T) {
	for text, want := range map[string]string{
		"query: alarms.asaql\ninputs: {telemetry: in.jsonl}":                         "has no expected output",
		"query: alarms.asaql\ninputs: {telemetry: in.jsonl}\nexpect: {}":             "has no expected output",
		"query: alarms.asaql\ninputs: {telemetry: in.jsonl}\nexpect: {alarm: []}":    "no output alarm; did you mean alarms?",
		"query: alarms.asaql\ninputs: {telemetri: in.jsonl}\nexpect: {alarms: []}":   "does not read telemetri; did you mean telemetry?",
		"query: alarms.asaql\nexpect: {alarms: []}":                                  "reads 'telemetry'",
		"query: alarms.asaql\ninputs: {telemetry: none.jsonl}\nexpect: {alarms: []}": "none.jsonl",
		"query: bad.asaql\ninputs: {telemetry: in.jsonl}\nexpect: {alarms: []}":      "bad.asaql:2:",
		"query: SELECT FROM\ninputs: {telemetry: in.jsonl}\nexpect: {alarms: []}":    "query, line 1, column 8",
		"query: none.asaql\ninputs: {telemetry: in.jsonl}\nexpect: {alarms: []}":     "none.asaql",
		"inputs: {telemetry: in.jsonl}\nexpect: {alarms: []}":                        "no query",
		"query: SELECT * FROM devices\ninputs: [{v: 1}]\nexpect: []":                 "record 1: the record has no deviceId",
		"query: SELECT * FROM s\ninputs: [{v: 1}]\ndevice: d1\nexpect: []":           "no sender",
		"query: SELECT * FROM s\ninputs: [{v: 1}]\narrival_by: v\nexpect: []":        "arrival_by",
		"query: SELECT * FROM s\ninputs: [{v: 1}]\narrival_by: v +\nexpect: []":      "arrival_by",
		"query: SELECT * FROM s\ninputs: [{v: 1}]\non_late: maybe\nexpect: []":       "on_late",
		"query: SELECT * FROM s\ninputs: [{v: 1}]\npartitions: 5000\nexpect: []":     "partitions",
	} {
		dir := put(t, map[string]string{"case.yaml": text, "alarms.asaql": alarms, "in.jsonl": events, "bad.asaql": "SELECT a\nFROM s GROUP BY a"})
		if got := runFile(t, filepath.Join(dir, "case.yaml"), Options{})[0]; !strings.HasPrefix(got, "cannot run: ") || !strings.Contains(got, want) {
			t.Errorf("%s\ngives %s\nwant %s", text, got, want)
		}
	}
}

func TestDevicesSendTheirRecords(t *testing.T) {
	dir := put(t, map[string]string{"case.yaml": `
query: SELECT deviceId, IoTHub.ConnectionDeviceId AS sender, v INTO o FROM devices
cases:
  - inputs: [{deviceId: d1, v: 1}, {deviceId: 7, v: 2}]
    expect: [{deviceId: d1, sender: d1, v: 1}, {deviceId: "7", sender: "7", v: 2}]
  - inputs: {devices: {rows: [{deviceId: other, v: 1}], device: d1}}
    partitions: 4
    expect: [{deviceId: d1, sender: d1, v: 1}]
`})
	for _, text := range runFile(t, filepath.Join(dir, "case.yaml"), Options{}) {
		if text != "" {
			t.Error(text)
		}
	}
}
