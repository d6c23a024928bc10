package pipelinecmd_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

func TestTopicsThatAPipelineCannotUseAreRefusedWithTheirPosition(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "pipeline", "list")
	for _, c := range []struct {
		command, query string
		flags          []string
		want           string
	}{
		{"apply", "SELECT n\nINTO [hot rooms] FROM devices", nil, `line 2, column 6: the output "hot rooms" is not a valid topic name: the name contains the character ' '`},
		{"apply", "SELECT n INTO [café] FROM devices", nil, `line 1, column 15: the output "café" is not a valid topic name: the name contains the character 'é'`},
		{"apply", "SELECT n INTO a FROM devices", []string{"--outputs", "a=x/y"}, `line 1, column 15: the output "a" is mapped to "x/y", which is not a valid topic name`},
		{"apply", "SELECT n FROM devices", []string{"--outputs", "output=.."}, `line 1, column 1: the output "output" is mapped to ".."`},
		{"apply", "WITH s AS (SELECT n FROM [iot in]) SELECT n INTO a FROM s", nil, `line 1, column 26: the input "iot in" is not a valid topic name`},
		{"apply", "SELECT n INTO a FROM (SELECT n FROM i) s", []string{"--inputs", "i=a b"}, `line 1, column 37: the input "i" is mapped to "a b"`},
		{"apply", "SELECT * INTO a FROM [gemello.settings]", nil, `line 1, column 22: the input "gemello.settings" holds internal state`},
		{"apply", "SELECT * INTO a FROM i", []string{"--inputs", "i=gemello.state"}, `is mapped to "gemello.state", which holds internal state`},
		{"apply", "SELECT * INTO a FROM [gemello.device-log]", nil, "expected FROM devices"},
		{"apply", "SELECT * INTO [gemello.events] FROM devices", nil, "line 1, column 15: the output \"gemello.events\" is not allowed, because only the hub writes"},
		{"try", "SELECT * INTO a FROM [gemello.checkpoints]", nil, `line 1, column 22: the input "gemello.checkpoints" holds internal state`},
		{"try", "SELECT * INTO a FROM [iot in]", nil, `line 1, column 22: the input "iot in" is not a valid topic name`},
	} {
		args := []string{"pipeline", c.command, "--query", c.query}
		if c.command == "apply" {
			args = append(args, "p")
		}
		if code, _, stderr := n.Run(t, "", append(args, c.flags...)...); code == cli.ExitDone || !strings.Contains(stderr, c.want) || !strings.Contains(stderr, "ArgumentInvalid") {
			t.Errorf("%s %s: code %d, %s", c.command, c.query, code, stderr)
		}
	}
	if list := n.Must(t, "pipeline", "list", "--json") + n.Must(t, "topic", "list", "--json"); strings.Contains(list, `"p"`) || strings.Contains(list, `"a"`) {
		t.Errorf("a refusal has changed something: %s", list)
	}

	const bare = "SELECT n INTO [hot rooms] FROM [iot in]"
	if code, stdout, stderr := (cmdtest.Shell{Stdin: bare}).Run(t, "pipeline", "check", "-"); code != cli.ExitDone {
		t.Errorf("check of a bare script: %s%s", stdout, stderr)
	}
	code, _, stderr := n.Run(t, "", "pipeline", "apply", "p", "--query", bare, "--inputs", "iot in=devices", "--outputs", "hot rooms=hot")
	if code != cli.ExitDone || !strings.Contains(stderr, "p: starts at the present") {
		t.Errorf("apply with bound names: code %d, %s", code, stderr)
	}
}

func TestAConfiguredOutputThatCannotBeATopicIsRefusedWithItsPosition(t *testing.T) {
	file := configtest.File(t, "gemello.yaml", "pipelines:\n  - name: p\n    query: SELECT n INTO [hot rooms] FROM devices\n")
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "serve", "--config", file, "--print-config")
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "gemello.yaml:3", "line 1, column 15", `"hot rooms" is not a valid topic name`)
}

func TestCheckApplyAndListShowWarnings(t *testing.T) {
	t.Parallel()
	const query = "WITH w AS (SELECT COUNT(*) AS n FROM devices WHERE REGEXMATCH(s, 'x') = 1 GROUP BY TumblingWindow(hour, 1)) SELECT SUM(n) AS n INTO o FROM w GROUP BY TumblingWindow(day, 1)"
	const warning = "REGEXMATCH(…) = 1 is true only"
	for _, args := range [][]string{{"pipeline", "check", "-"}, {"pipeline", "check", "-", "--json"}} {
		if code, stdout, _ := (cmdtest.Shell{Stdin: query}).Run(t, args...); code != cli.ExitDone || strings.Count(stdout, warning) != 1 {
			t.Errorf("%v: code %d, %s", args, code, stdout)
		}
	}
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "pipeline", "list")
	if code, _, stderr := n.Run(t, "", "pipeline", "apply", "p", "--query", query); code != cli.ExitDone || strings.Count(stderr, warning) != 1 {
		t.Errorf("apply: code %d, %s", code, stderr)
	}
	if list := n.Must(t, "pipeline", "show", "p"); !strings.Contains(list, warning) {
		t.Errorf("show: %s", list)
	}
	var list []pipelineapi.Pipeline
	if err := json.Unmarshal([]byte(n.Must(t, "pipeline", "list", "--json")), &list); err != nil || len(list) != 1 || len(list[0].Remarks) != 1 || !strings.Contains(list[0].Remarks[0], warning) {
		t.Errorf("list --json: %+v, %v", list, err)
	}
}
