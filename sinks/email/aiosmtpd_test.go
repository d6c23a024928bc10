package email

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/sinks/definition"
)

func TestAiosmtpdAcceptsAndUnderstandsTheMessages(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	python := os.Getenv("GEMELLO_PYTHON_SDK")
	if python == "" {
		t.Skip("needs aiosmtpd; run make test-go, or set GEMELLO_PYTHON_SDK to a Python that has the package aiosmtpd")
	}
	ca, issued := issue(t)
	certificate, key := filepath.Join(t.TempDir(), "server.pem"), filepath.Join(t.TempDir(), "server.key")
	must(t, os.WriteFile(certificate, issued.Chain, 0o600))
	must(t, os.WriteFile(key, issued.Key, 0o600))
	for _, c := range []struct{ mode, mechanism, scheme string }{
		{"starttls", "PLAIN", "smtp"}, {"starttls", "LOGIN", "smtp"}, {"implicit", "PLAIN", "smtps"}, {"plain", "none", "smtp"},
	} {
		t.Run(c.mode+" "+c.mechanism, func(t *testing.T) {
			server := exec.CommandContext(t.Context(), python, "-W", "ignore", "testdata/server.py", c.mode, c.mechanism, certificate, key)
			var log strings.Builder
			server.Stderr = &log
			stdout, err := server.StdoutPipe()
			must(t, err)
			must(t, server.Start())
			t.Cleanup(func() {
				if _ = server.Wait(); t.Failed() { // the end of the test has killed the server
					t.Log(log.String())
				}
			})
			output := json.NewDecoder(stdout)
			var port int
			must(t, output.Decode(&port))

			d := definition.Sink{SMTP: fmt.Sprintf("smtp://127.0.0.1:%d", port), Email: []string{"Büro <a@example.com>", "b@example.com"}}
			if c.mode != "plain" {
				d.SMTP, d.SMTPPassword = fmt.Sprintf("%s://hub@example.com@127.0.0.1:%d", c.scheme, port), "wrong password"
				wantError(t, newRig(t, d).Check(t.Context()), "--smtp-ca")
				d.SMTPCA = ca
				wantError(t, newRig(t, d).Check(t.Context()), "refused the user or the password: 535")
				d.SMTPPassword = password
			}
			r := newRig(t, d)
			must(t, r.Check(t.Context()))
			for _, key := range oddKeys {
				_, err := r.deliver(t, raised(key))
				must(t, err)
				var got struct {
					To, Headers   []string
					Subject, Body string
					Defects       int
				}
				must(t, output.Decode(&got))
				shown := printable.Text(key)
				if got.Subject != "[major] too-hot raised for "+shown || !strings.Contains(got.Body, shown) ||
					fmt.Sprint(got.To) != "[a@example.com b@example.com]" || slices.Contains(got.Headers, "Bcc") || got.Defects > 0 {
					t.Errorf("%q arrived as %+v", key, got)
				}
			}
		})
	}
}
