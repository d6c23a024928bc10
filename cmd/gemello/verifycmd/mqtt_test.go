package verifycmd_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestVerifyMQTT(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	// The fault mqtt-will is left out, because only a minute of waiting shows that a will is lost.
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"--rounds 2", cli.ExitDone, "PASSED: 2 rounds on 3 nodes"},
		{"--nodes 1 --break mqtt-ack", cli.ExitFailed, "did not get message"},
		{"--nodes 1 --break mqtt-session", cli.ExitFailed, "session of subscriber .* is gone"},
		{"--nodes 1 --break mqtt-retain", cli.ExitFailed, "but should retain message"},
	} {
		t.Run(c.args, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := cmdtest.Shell{}.RunProcess(t, append([]string{"verify", "--mqtt", "--data", t.TempDir()}, strings.Fields(c.args)...)...)
			if code != c.code || !regexp.MustCompile(c.want).MatchString(stdout) {
				t.Errorf("exit code %d: %s%s", code, stdout, stderr)
			}
		})
	}
}

func TestVerifyMQTTNamesWhatIsWrong(t *testing.T) {
	for args, want := range map[string]string{
		"--mqtt --break ack": "mqtt-ack, mqtt-session",
		"--mqtt --sinks":     "--sinks cannot be used with --mqtt",
		"--mqtt --rounds 0":  "at least 1",
		"--mqtt --nodes 0":   "use 1 to 9",
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"verify"}, strings.Fields(args)...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}
