package topiccmd_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestTailPrintsOnlyTelemetryAndOnlyValues(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	n.Must(t, "route", "apply", "twins", "--source", "TwinChangeEvents", "--endpoint", "events")
	n.Must(t, "device", "create", "d1")
	for _, body := range []string{`{"t": 21}`, "warm\n\x1b[2J", "\xff\x00", `{"t":35}`} {
		// A device must not be able to hide from --telemetry by naming another source.
		n.Request(t, []string{"--device", "d1"}, "POST", "/devices/d1/messages/events", body, "iothub-app-iothub-message-source", "twinChangeEvents")
	}
	n.Must(t, "twin", "patch", "d1", "--tags", `{"newest":true}`)
	tail := func(args string) string {
		return n.Must(t, append([]string{"tail", "--follow=false"}, strings.Fields(args)...)...)
	}
	hubtest.Eventually(t, "the twin change event", func() bool { return strings.Contains(tail("--from start --values"), `"newest":true`) })
	all := `{"t":21}` + "\n" + `warm\n\x1b[2J` + "\n/wA=\n" + `{"t":35}` + "\n"
	for args, want := range map[string]string{
		"--from start --telemetry --values":                    all,
		"--from start --telemetry --values --limit 1":          `{"t":21}` + "\n",
		"--last 1 --telemetry --values":                        `{"t":35}` + "\n",
		"--from start --telemetry --values --where t>30":       `{"t":35}` + "\n",
		"--last 2 --telemetry --values --key d1 --json":        `"/wA="` + "\n" + `{"t":35}` + "\n",
		"gemello.device-log --from start --telemetry --values": all,
	} {
		if got := tail(args); got != want {
			t.Errorf("tail %s printed\n%swant\n%s", args, got, want)
		}
	}
	if got := tail("--from start --telemetry"); strings.Count(got, `{"topic":"gemello.events"`) != 4 {
		t.Errorf("without --values, want four whole records:\n%s", got)
	}
}
