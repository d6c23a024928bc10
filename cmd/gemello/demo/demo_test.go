package demo_test

import (
	"context"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestADemoRefusesPublicAddresses(t *testing.T) {
	t.Parallel()
	for name, args := range map[string][]string{
		"hostnames":       {"--hostname", "hub.example.com"},
		"listeners.mqtts": {"--listeners.mqtts", "0.0.0.0:8883"},
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"serve", "--demo"}, args...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, name, "--demo")
	}
}

func TestADemoBeginsWithALink(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	out, complaints := &cmdtest.Screen{}, &cmdtest.Screen{}
	data := t.TempDir()
	done := make(chan int, 1)
	go func() {
		done <- cmdtest.Shell{}.Stream(ctx, out, complaints, "serve", "--demo", "--data", data, "--log.partitions", "2", "--log.listen", "127.0.0.1:0",
			"--listeners.mqtts", "127.0.0.1:0", "--listeners.https", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0")
	}()
	hubtest.Eventually(t, "a first line", func() bool { return out.Find(`^(.*)\n`) != "" })
	cmdtest.OpenLink(t, out.Find(`^(.*)\n`))
	if code, stdout, stderr := (cmdtest.Shell{}).Run(t, "diff", "../../../examples/demo", "--data", data); code != cli.ExitDone || stdout+stderr != "" {
		t.Errorf("the demo differs from its folder: exit code %d\n%s%s", code, stdout, stderr)
	}
	cancel()
	if code := <-done; code != cli.ExitDone {
		t.Errorf("exit code %d: %s", code, complaints.Find(`(?s)(.*)`))
	}
}
