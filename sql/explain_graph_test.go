package sql

import (
	"flag"
	"os"
	"strings"
	"testing"
)

var updateGraphs = flag.Bool("update-graphs", false, "rewrite testdata/graphs.txt")

// TestScriptsAreExplainedInTheirOwnWords reads scripts, each followed by its explanation, from one
// file, so that a reviewer sees what a user would.
func TestScriptsAreExplainedInTheirOwnWords(t *testing.T) {
	const file, between, before = "testdata/graphs.txt", "==== script\n", "---- explanation\n"
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, section := range strings.Split(string(text), between)[1:] {
		script, want, _ := strings.Cut(section, before)
		queries, err := Compile(script, Options{References: []string{"limits"}, Functions: map[string]string{"twice": "function main(x) { return 2 * x; }"}})
		if err != nil {
			t.Fatalf("%s: %v", script, err)
		}
		var got string
		for _, q := range queries {
			for line := range strings.Lines(q.Explain()) {
				if !strings.HasPrefix(line, "plan ") {
					got += line
				}
			}
			got += "\n"
		}
		got += Graph(queries).Draw() + "\n"
		if all.WriteString(between + script + before + got); got != want && !*updateGraphs {
			t.Errorf("%s is explained as\n%s\nwant\n%s", script, got, want)
		}
	}
	if *updateGraphs {
		if err := os.WriteFile(file, []byte(all.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
