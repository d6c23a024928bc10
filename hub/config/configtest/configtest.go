package configtest

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config"
)

// WantUsage fails unless an error is a mistake of a user, in one line with all parts.
func WantUsage(t *testing.T, err error, parts ...string) {
	t.Helper()
	var u *config.UsageError
	if !errors.As(err, &u) {
		t.Fatalf("error %v is no usage error", err)
	}
	if strings.Contains(err.Error(), "\n") {
		t.Errorf("error of several lines: %q", err)
	}
	for _, p := range parts {
		if !strings.Contains(err.Error(), p) {
			t.Errorf("error %q lacks %q", err, p)
		}
	}
}

// Node listens on free ports of one loopback address.
func Node(host string) *config.Config {
	c := config.Default()
	c.Hostnames = []string{host}
	c.Log.Listen = config.Addresses{net.JoinHostPort(host, "0")}
	c.Log.TrustUnknownOwners = true
	c.Listeners = config.ListenersConfig{MQTTS: ":0", Admin: net.JoinHostPort(host, "0")}
	return c
}

// File writes a file that a setting may name.
func File(t *testing.T, name, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}
