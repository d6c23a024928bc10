package datacmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestTypeTestReadsTheDemosOldFirmwareAndFailsOnAProblem(t *testing.T) {
	for message, want := range map[string]struct {
		code   int
		output string
	}{
		`{"tempF":"70.7","time":1767348000}`:  {0, `2026-01-02T10:00:00.000Z  {"tempF":"70.7","time":1767348000,"temperature":21.5}`},
		`{"temperature":1,"time":1767348000}`: {0, "no message gives a value for humidity;"},
		`{"temperature":900}`:                 {1, "temperature: out of range: 900"},
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, "type", "test", "../../../examples/demo/types/thermostat.yaml", "--message", message)
		if code != want.code || !strings.Contains(stdout+stderr, want.output) {
			t.Errorf("%s: code %d, %s%s", message, code, stdout, stderr)
		}
	}
}
