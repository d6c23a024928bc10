package root_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/bench/devices"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

// These tests cover the examples that need only Go. make test-docs runs the others.

func TestExampleQueriesPassTheirTests(t *testing.T) {
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "pipeline", "test", "../../../examples/queries/tests")
	if code != 0 || !strings.Contains(stdout, "3 of 3") || stderr != "" {
		t.Errorf("exit code %d\n%s%s", code, stdout, stderr)
	}
}

func TestExampleActorsPassTheirTests(t *testing.T) {
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "pipeline", "test", "../../../examples/actors")
	if code != 0 || stdout != "4 of 4 passed\n" || stderr != "" {
		t.Errorf("exit code %d\n%s%s", code, stdout, stderr)
	}
	if text, err := os.ReadFile("../../../examples/actors/thermostat.js"); err != nil || string(text) != devices.ThermostatActor {
		t.Errorf("devices.ThermostatActor is not a copy of examples/actors/thermostat.js (%v)", err)
	}
}

func TestExampleQueriesHaveNoWarnings(t *testing.T) {
	for _, name := range []string{"alarms.asaql", "counts.sql"} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, "pipeline", "check", filepath.Join("../../../examples/queries", name))
		if code != 0 || strings.Contains(stdout+stderr, "warning") {
			t.Errorf("%s: exit code %d\n%s%s", name, code, stdout, stderr)
		}
	}
}

func TestExampleConfigurationLoads(t *testing.T) {
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "serve", "--config", "../../../examples/gemello.yaml", "--print-config")
	if code != 0 || stderr != "" {
		t.Fatalf("exit code %d\n%s", code, stderr)
	}
	for _, want := range []string{"retention: 30d", "topic:hot", "TIMESTAMP BY time"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("the effective configuration lacks %q:\n%s", want, stdout)
		}
	}
}

func TestTheDemoRunsTheExampleActor(t *testing.T) {
	if text, err := os.ReadFile("../../../examples/demo/pipelines/thermostat/thermostat.js"); err != nil || string(text) != devices.ThermostatActor {
		t.Errorf("the demo's actor is not a copy of examples/actors/thermostat.js (%v)", err)
	}
}
