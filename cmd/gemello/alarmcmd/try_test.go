package alarmcmd_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/alarms/tryout"
)

func TestAlarmTryChecksItsFlagsWithoutANode(t *testing.T) {
	for line, want := range map[string]string{
		"":                           "--when: the rule needs a condition",
		"r --when t>":                "--when: line 1, column 3",
		"--silent 1m --clear t":      "--clear",
		"--when t --from 1h --to 2h": "swap them",
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, strings.Fields("alarm try "+line)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}

func TestAlarmTry(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartAlarmNode(t, t.TempDir())
	stop := n.Simulate(t, "--devices", "3", "--rate", "30")
	cmdtest.Poll(t, "three alarms in the past", func() bool {
		var out tryout.Response
		if err := json.Unmarshal([]byte(n.Must(t, "alarm", "try", "--when", "temperature>-100", "--json")), &out); err != nil {
			t.Fatal(err)
		}
		return out.Active == 3 && len(out.Events) == 3
	})
	stop()
	n.Want("alarm list --json", `^$`)
	n.Want("alarm apply warm --when temperature>-100", `^created warm`)
	n.Want("alarm try warm --from 1h", `^TIME +KEY +STATE +VALUES\n(\S+ +\S+ +raised +\{"temperature":\S+\}\n){3}\n3 raised, 0 cleared, 3 still active \(\d+ records from `)
	n.Want("alarm try warm --for 1h", `^0 raised, 0 cleared`)
	n.Want("alarm try warm --devices tags.absent=1", `^0 raised, 0 cleared`)
	n.Want("alarm try --silent 1h", `^0 raised, 0 cleared`)
}
