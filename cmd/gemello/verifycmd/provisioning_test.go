package verifycmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestVerifyProvisioningPassesACluster(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts three nodes and kills one")
	}
	t.Parallel()
	code, stdout, stderr := cmdtest.Shell{}.RunProcess(t, "verify", "--provisioning", "--devices", "60", "--rounds", "1", "--data", t.TempDir())
	if code != cli.ExitDone {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
	for _, want := range []string{"is killed while", "PASSED: 60 devices", "nodes: 3, kills: 1", "0 unassigned, 0 lost, 0 doubled, 0 wrong"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q in %s", want, stdout)
		}
	}
}

func TestVerifyProvisioningNamesWhatIsWrong(t *testing.T) {
	for args, want := range map[string]string{
		"--sinks":         "--sinks cannot be used with --provisioning",
		"--devices 0":     "cannot register 0 devices",
		"--devices 3":     "cannot run 5 rounds with 3 devices",
		"--nodes 10":      "use 1 to 9",
		"--protocol coap": "use mqtt, amqp or https",
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"verify", "--provisioning"}, strings.Fields(args)...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}
