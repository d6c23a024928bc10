package alarmcmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestMistypedNamesInAlarmCommandsAreReported(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartAlarmNode(t, t.TempDir())
	n.Must(t, "device", "create", "boiler")
	for _, c := range [][2]string{
		{"apply early --topic sites --key site --when n>1 --dry-run", "sites does not exist yet"},
		{"apply early --topic sites --key site --when n>1", "sites does not exist yet"},
		{"apply hot --when t>$twin.tags.limt", "no device's twin has tags.limt (1 checked)"},
		{"apply quiet --silent 1h --devices tags.floor=3", "selects no device (1 checked)"},
		{"mute hot bioler --for 1h", `no active or recent alarm for "bioler"`},
	} {
		if code, _, stderr := n.Run(t, "", strings.Fields("alarm "+c[0])...); code != 0 || !strings.Contains(stderr, c[1]) {
			t.Errorf("%s: code %d, %s; want %s", c[0], code, stderr, c[1])
		}
	}
}
