package servecmd_test

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

func TestServeRefusesWhatItCannotUse(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	strange := t.TempDir()
	_ = os.WriteFile(filepath.Join(strange, "x"), nil, 0o600)
	bad := configtest.File(t, "cert", "x")
	mistyped := configtest.File(t, "c.yaml", "hub: a\nhubb: b\n")
	for _, tc := range []struct {
		name  string
		args  []string
		parts []string
	}{
		{"a mistyped setting", []string{"--config", mistyped}, []string{mistyped + ":2", `did you mean "hub"?`}},
		{"a directory of somebody else's", []string{"--data", strange}, []string{strange, "do not belong to gemello"}},
		{"a busy port", []string{"--data", filepath.Join(t.TempDir(), "d"), "--listeners.mqtts", taken.Addr().String()}, []string{"--listeners.mqtts", "in use"}},
		{"a file that is no certificate", []string{"--data", filepath.Join(t.TempDir(), "d"), "--tls.cert", bad, "--tls.key", bad}, []string{"tls", bad}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			args := append([]string{"serve", "--logging.level", "error", "--log.listen", "127.0.0.1:0", "--listeners.https=", "--listeners.admin", "127.0.0.1:0"}, tc.args...)
			code, stdout, stderr := cmdtest.Shell{}.Run(t, args...)
			cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, tc.parts...)
		})
	}
}

func TestPrintConfig(t *testing.T) {
	file := configtest.File(t, "c.yaml", `
hub: plant
log: {kafka: ['a:9092', 'b:9092'], sasl: {mechanism: SCRAM-SHA-512, user: "on"}, retention: 36h}
listeners: {https: "", mqtt: "127.0.0.1:1883"}
pipelines:
- name: temperature
  query: |
    SELECT deviceId, 'a: b' AS x
    INTO y FROM devices
`)
	env := map[string]string{"GEMELLO_LOG_SASL_PASSWORD": "hunter2", "GEMELLO_SECRETS_KEY": strings.Repeat("ab", 32)}
	code, stdout, stderr := cmdtest.Shell{Env: env}.Run(t, "serve", "--config", file, "--data", "/var/lib/gemello", "--print-config")
	if code != cli.ExitDone || stderr != "" {
		t.Fatalf("code %d, stderr %s", code, stderr)
	}
	for _, secret := range []string{"hunter2", "abab"} {
		if strings.Contains(stdout, secret) {
			t.Errorf("a secret is printed: %s", secret)
		}
	}
	golden := filepath.Join("testdata", "print-config.yaml")
	if *cmdtest.Update {
		if err := os.WriteFile(golden, []byte(stdout), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if stdout != string(want) {
		t.Errorf("printed\n%s\nwant (go test -run PrintConfig -update rewrites it)\n%s", stdout, want)
	}

	// What is printed is a file that means the same.
	again := configtest.File(t, "again.yaml", stdout)
	code, second, stderr := cmdtest.Shell{Env: env}.Run(t, "serve", "--config", again, "--print-config")
	if code != cli.ExitDone || second != stdout {
		t.Errorf("printed configuration does not load back: code %d %s\n%s", code, stderr, second)
	}
}
