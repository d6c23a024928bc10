package logserver

import (
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestNodesSignInWithTheSharedSecret(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "log")
	file := filepath.Join(dir, "node.secret")
	var logged lockedText
	s := startOwnerless(t, Options{Dir: dir, ShareSecret: true, Logger: slog.New(slog.NewTextHandler(&logged, nil))})

	stored, err := os.ReadFile(file)
	if !regexp.MustCompile(`^[A-Z2-7]{26}\n$`).Match(stored) {
		t.Fatalf("the file has %q, %v", stored, err)
	}
	if info, err := os.Stat(file); err != nil || (runtime.GOOS != "windows" && info.Mode().Perm() != 0o600) {
		t.Errorf("the file is %v, %v", info, err)
	}
	secret := strings.TrimSpace(string(stored))
	asNode := kgo.SASL(as256("gemello-node", secret))

	if err := client(t, s, kgo.RequestRetries(0)).Ping(bounded(t)); err == nil {
		t.Error("a client without the secret is admitted")
	}
	if text := logged.String(); !strings.Contains(text, "--log.sasl.user gemello-node --log.sasl.password_file") || strings.Contains(text, secret) {
		t.Errorf("the warning is %s", text)
	}
	expect(t, "a node creates a topic", createAs(t, client(t, s, asNode), "hub.settings"), nil)

	for name, c := range map[string]struct {
		options Options
		admits  bool
	}{
		"a restarted log":         {options: Options{Dir: dir, ShareSecret: true}, admits: true},
		"a log with a users file": {options: Options{Dir: dir, ShareSecret: true, Users: []User{{"ana", "first"}}}},
		"a node's own log":        {options: Options{Dir: dir}},
	} {
		err := client(t, startOwnerless(t, c.options), asNode, kgo.RequestRetries(0)).Ping(bounded(t))
		if (err == nil) != c.admits {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAnEmptySecretIsRefused(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, secretFile), []byte("\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	_, err := Start(bounded(t), Options{Dir: dir, ShareSecret: true})
	if err == nil || !strings.Contains(err.Error(), "node.secret is empty; delete the file") {
		t.Errorf("got %v", err)
	}
}
