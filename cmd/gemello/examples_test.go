package main

import (
	"path/filepath"
	"strings"
	"testing"
)

// These tests cover the examples that need only Go. make test-docs runs the others.

func TestExampleQueriesPassTheirTests(t *testing.T) {
	code, stdout, stderr := shell{}.run(t, "pipeline", "test", "../../examples/queries/tests")
	// Two of the cases send a late record on purpose.
	onlyLate := strings.Count(stderr, "\n") == 2 && strings.Count(stderr, "warning: 1 record arrived late") == 2
	if code != 0 || !strings.Contains(stdout, "3 of 3") || !onlyLate {
		t.Errorf("exit code %d\n%s%s", code, stdout, stderr)
	}
}

func TestExampleQueriesHaveNoWarnings(t *testing.T) {
	for _, name := range []string{"alarms.asaql", "counts.sql"} {
		code, stdout, stderr := shell{}.run(t, "pipeline", "check", filepath.Join("../../examples/queries", name))
		if code != 0 || strings.Contains(stdout+stderr, "warning") {
			t.Errorf("%s: exit code %d\n%s%s", name, code, stdout, stderr)
		}
	}
}

func TestExampleConfigurationLoads(t *testing.T) {
	code, stdout, stderr := shell{}.run(t, "serve", "--config", "../../examples/gemello.yaml", "--print-config")
	if code != 0 || stderr != "" {
		t.Fatalf("exit code %d\n%s", code, stderr)
	}
	for _, want := range []string{"retention: 30d", "topic:hot", "TIMESTAMP BY time"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("the effective configuration lacks %q:\n%s", want, stdout)
		}
	}
}
