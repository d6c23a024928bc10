package pipelinecmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

func TestRenamingAnActorWarnsOfWaitingRows(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartAlarmNode(t, t.TempDir())
	code := configtest.File(t, "a.js", "function onMessage(self, row) {}")
	apply := func(actor string, flags ...string) string {
		query := "SELECT * INTO o FROM actor." + actor + "(devices TIMESTAMP BY time PARTITION BY deviceId)"
		_, stdout, stderr := n.Run(t, "", append([]string{"pipeline", "apply", "p", "--functions", actor + "=" + code, "--query", query}, flags...)...)
		return stdout + stderr
	}
	apply("a")
	if said := apply("b"); !strings.Contains(said, "drops the rows that are waiting") {
		t.Errorf("the refusal is: %s", said)
	}
	if said := apply("b", "--restart"); !strings.Contains(said, "rows that were waiting") {
		t.Errorf("the restart printed: %s", said)
	}
}
