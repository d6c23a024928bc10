package datadir

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestLooseSecretsAreToldOf(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("files have no modes here")
	}
	dir := t.TempDir()
	file := func(name string, mode os.FileMode) string {
		p := filepath.Join(dir, name)
		if err := os.WriteFile(p, []byte("secret"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(p, mode); err != nil { // the umask has no say
			t.Fatal(err)
		}
		return p
	}
	linked := filepath.Join(dir, "linked")
	if err := os.Symlink(file("open", 0o644), linked); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		name string
		want string // part of the warning, empty: none
	}{
		{file("private", 0o600), ""},
		{file("grouped", 0o640), ""},
		{file("read", 0o604), "0604"},
		{file("written", 0o620), "0620"},
		{linked, "0644"},
		{filepath.Join(dir, "missing"), ""},
		{"", ""},
	} {
		var out bytes.Buffer
		WarnLooseFiles(slog.New(slog.NewTextHandler(&out, nil)), []string{tc.name})
		if got := out.String(); (tc.want == "") != (got == "") || !strings.Contains(got, tc.want) {
			t.Errorf("%s: %q", tc.name, got)
		}
	}
	strangers := file("strangers", 0o600)
	if os.Geteuid() == 0 { // what belongs to root is safe from users
		if err := os.Chown(strangers, 12345, -1); err != nil {
			t.Fatal(err)
		}
	}
	st, err := os.Stat(strangers)
	if err != nil {
		t.Fatal(err)
	}
	if owner, ok := ownerOf(st); ok && owner != 0 && !strings.Contains(loose(st, owner+1), "chown") {
		t.Error("a file of another user is taken without a word")
	}
}
