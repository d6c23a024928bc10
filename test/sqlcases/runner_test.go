package sqlcases

import (
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
)

func TestAMissingOrUntrueExceptionFailsTheCase(t *testing.T) {
	r := newRig(t)
	if err := r.setInput("devices", []string{`a 1 {"t":21}`}); err != nil {
		t.Fatal(err)
	}
	const plain, total, power = "SELECT t FROM devices", "SELECT COUNT(*) FROM devices", "SELECT 2 ^ 3 AS v FROM devices"
	for _, c := range []struct{ command, input, want string }{
		{"query", total, "write refused=pipeline"},
		{"query differs=pipeline", total, "write refused=pipeline"},
		{"query", power, `port gives [{"v":8}]`},
		{"query refused=port", power, "write differs=port"},
		{"select", "1\n2 ^ 3\n1", "2 ^ 3: port gives"},
		{"query refused=past", plain, "remove refused=past"},
		{"query refused=pipeline", plain, "remove refused=pipeline"},
		{"query differs=port", plain, "remove differs=port"},
		{"query refused=(past,pipeline,port)", "SELECT", "all paths"},
		{"query refused=stream", plain, "unknown path"},
		{"query skip=port", plain, "unknown argument"},
		{"run", plain, "unknown command"},
		{"input devices", `a {"t":21}`, "invalid record"},
	} {
		name, args, err := datadriven.ParseLine(c.command)
		if err == nil {
			_, err = r.command(&datadriven.TestData{Cmd: name, CmdArgs: args, Input: c.input})
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s, %s: got %v, want %q", c.command, c.input, err, c.want)
		}
	}
}

func TestAFaultOfAnyPathFailsTheCase(t *testing.T) {
	for name, plant := range map[string]func(*result){
		"a lost row":     func(r *result) { r.rows = r.rows[1:] },
		"a repeated row": func(r *result) { r.rows = append(r.rows, r.rows[0]) },
		"another value":  func(r *result) { r.rows[0] = `{"s":"A"}` },
		"another name":   func(r *result) { r.rows[0] = `{"z":"a"}` },
		"a lost warning": func(r *result) { r.warnings = nil },
		"an error":       func(r *result) { r.err = "failed" },
	} {
		for faulty := range 3 {
			var results []result
			for _, path := range []string{"past", "pipeline", "port"} {
				results = append(results, result{path: path, rows: []string{`{"s":"a"}`, `{"s":"b"}`}, warnings: []string{"careful"}})
			}
			if _, err := judge(results, nil); err != nil {
				t.Fatal(err)
			}
			plant(&results[faulty])
			if _, err := judge(results, nil); err == nil {
				t.Errorf("%s in %s is not noticed", name, results[faulty].path)
			}
		}
	}
}
