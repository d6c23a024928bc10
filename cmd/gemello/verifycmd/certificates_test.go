package verifycmd_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestVerifyCertificates(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"--nodes 1", cli.ExitDone, "PASSED: 30 devices in 2 rounds"},
		// All devices enroll in the first round, which bans three of them. The other 27 renew in the second.
		{"--nodes 1 --break certificate-lockout", cli.ExitFailed, "(?s)is locked out: its new certificate does not work.* in 2 rounds .*: 27 locked out"},
		{"--nodes 1 --break certificate-accept", cli.ExitFailed, "accepted a connection"},
		{"--nodes 1 --break certificate-linger", cli.ExitFailed, "is still open"},
	} {
		t.Run(c.args, func(t *testing.T) {
			t.Parallel()
			args := append([]string{"verify", "--certificates", "--devices", "30", "--rounds", "2", "--data", t.TempDir()}, strings.Fields(c.args)...)
			code, stdout, stderr := cmdtest.Shell{}.RunProcess(t, args...)
			if code != c.code || !regexp.MustCompile(c.want).MatchString(stdout) {
				t.Errorf("exit code %d: %s%s", code, stdout, stderr)
			}
		})
	}
}

func TestVerifyCertificatesNamesWhatIsWrong(t *testing.T) {
	for args, want := range map[string]string{
		"--certificates --break ack": "certificate-lockout, certificate-accept",
		"--certificates --sinks":     "--sinks cannot be used with --certificates",
		"--certificates --rounds 1":  "use 2 to",
		"--certificates --devices 3": "use 24 to",
		"--certificates --nodes 0":   "use 1 to 9",
	} {
		code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"verify"}, strings.Fields(args)...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, want)
	}
}
