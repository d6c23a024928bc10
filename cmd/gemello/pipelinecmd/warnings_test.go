package pipelinecmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestApplyAndTryWarnAboutUnknownFieldsAndUnusedTimePolicies(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "device", "create", "d1")
	stderrOf := func(args ...string) string {
		code, _, stderr := n.Run(t, "", append([]string{"pipeline"}, args...)...)
		if code != cli.ExitDone {
			t.Fatalf("%v: code %d, %s", args, code, stderr)
		}
		return stderr
	}
	const query = "SELECT deviceId, AVG(humidty) AS h INTO o FROM devices GROUP BY deviceId, TumblingWindow(second, 5)"
	if got := stderrOf("apply", "p", "--query", query); strings.Contains(got, "warning") {
		t.Errorf("without records: %s", got)
	}

	n.Request(t, []string{"--device", "d1"}, "POST", "/devices/d1/messages/events", `{"humidity":40}`)
	const unknown = "warning: line 1, column 22: the only recent record of devices has no field humidty, so its value is NULL; did you mean humidity?"
	const unused = "warning: line 1, column 48: the settings late and on_late have no effect"
	for _, args := range [][]string{{"apply", "p"}, {"apply", "p", "--json"}, {"try"}, {"try", "--json"}} {
		hubtest.Eventually(t, "the warnings of "+strings.Join(args, " "), func() bool { // a slow log gives none
			got := stderrOf(append(args, "--query", query, "--late", "1m", "--on_late", "drop")...)
			return strings.Count(got, unknown) == 1 && strings.Count(got, unused) == 1
		})
	}
	if got := n.Must(t, "pipeline", "explain", "p"); strings.Count(got, "late and on_late have no effect") != 1 {
		t.Errorf("explain: %s", got)
	}
	if got := stderrOf("apply", "p", "--query", "SELECT humidity INTO o FROM devices TIMESTAMP BY EventEnqueuedUtcTime", "--late", "1m"); strings.Contains(got, "warning") {
		t.Errorf("a correct query: %s", got)
	}
}

func TestDeletingAPipelineNamesTheAlarmRulesBehindIt(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "pipeline", "apply", "p", "--query", "SELECT deviceId, t INTO means FROM devices")
	n.Must(t, "alarm", "apply", "warm", "--topic", "means", "--when", "t > 8")
	n.Must(t, "alarm", "apply", "direct", "--when", "t > 8")
	const want = "warning: the alarm rule warm reads the topic means, which the pipeline p no longer provides\n"
	if code, out, stderr := n.Run(t, "", "pipeline", "delete", "p"); code != cli.ExitDone || out != "deleted p\n" || stderr != want {
		t.Errorf("%d, %s%s", code, out, stderr)
	}
}

func TestPipelineTryTakesTheYAMLOfApply(t *testing.T) {
	t.Parallel()
	n, file := cmdtest.StartNode(t, t.TempDir()), filepath.Join(t.TempDir(), "p.yaml")
	n.Must(t, "device", "create", "d1")
	n.Request(t, []string{"--device", "d1"}, "POST", "/devices/d1/messages/events", `{"t":4}`)
	const one = "- {name: a, query: SELECT t INTO a FROM devices}\n"
	for text, want := range map[string]string{one: `{"t":4}`, one + "- {name: b, query: SELECT t INTO b FROM devices}": "has 2 pipelines"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, out, stderr := n.Run(t, "", "pipeline", "try", "-f", file); !strings.Contains(out+stderr, want) {
			t.Errorf("got %s%s, want %s", out, stderr, want)
		}
	}
}
