//go:build unix

package datadir

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// The tests in test/deploy start a node on a volume that another user owns.
func TestGroupAccessFromARemountIsRevoked(t *testing.T) {
	dir := t.TempDir()
	modes := map[string]struct{ before, after fs.FileMode }{
		FormatFile:     {0o660, 0o600},
		HubKeyFile:     {0o660, 0o600},
		"pki/ca.key":   {0o660, 0o600},
		TokenFile:      {0o640, 0o640}, // Kubernetes does not set this mode, so the operator did
		".snapshot":    {0o660, 0o660},
		"log/anything": {0o660, 0o660}, // its directory protects it
	}
	for name, mode := range modes {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte("1\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		for path, mode := range map[string]fs.FileMode{path: mode.before, filepath.Dir(path): 0o770} {
			if err := os.Chmod(path, mode); err != nil {
				t.Fatal(err)
			}
		}
	}
	d, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	check := func(name string, want fs.FileMode) {
		st, err := os.Stat(d.Join(name))
		if err != nil {
			t.Fatal(err)
		}
		if got := st.Mode().Perm(); got != want {
			t.Errorf("%s has mode %04o, want %04o", name, got, want)
		}
	}
	for name, mode := range modes {
		check(name, mode.after)
	}
	check(PkiDir, 0o700)
	check("log", 0o700)
}

// rootsDirectory describes a directory that belongs to root.
type rootsDirectory struct {
	fs.FileInfo
	perm fs.FileMode
}

func (d rootsDirectory) Mode() fs.FileMode { return fs.ModeDir | d.perm }
func (rootsDirectory) IsDir() bool         { return true }
func (rootsDirectory) Sys() any            { return &syscall.Stat_t{} }

func TestAVolumeIsReportedOnlyIfEveryUserCanWriteToIt(t *testing.T) {
	const user = 65532
	if got := loose(rootsDirectory{perm: 0o775}, user); got != "" {
		t.Errorf("mode 0775: %s", got)
	}
	if got := loose(rootsDirectory{perm: 0o777}, user); !strings.Contains(got, "chmod o-w") {
		t.Errorf("mode 0777: %q", got)
	}
}
