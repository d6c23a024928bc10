package datadir

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/gemello/gemello/hub/config/configtest"
)

// liveDir is a data directory that this process holds, with a run.json.
func liveDir(t *testing.T, at string, change func(*RunInfo)) *Dir {
	t.Helper()
	d, err := Open(at)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	if _, err := d.AdminToken(); err != nil {
		t.Fatal(err)
	}
	r := &RunInfo{PID: 1, Admin: "http://127.0.0.1:1", TokenFile: d.Join(TokenFile), CA: d.Join(PkiDir, "ca.pem")}
	if err := d.WriteRunInfo(r); err != nil {
		t.Fatal(err)
	}
	if change != nil {
		change(r)
		b, err := json.Marshal(r)
		if err == nil {
			err = os.WriteFile(d.Join(RunFile), b, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return d
}

func TestACopiedRunFileLeadsNowhere(t *testing.T) {
	for name, change := range map[string]func(*RunInfo){
		"":                     nil,
		"without a directory":  func(r *RunInfo) { r.Directory = "" }, // as of a1f756f
		"and its path is gone": func(r *RunInfo) { r.TokenFile = "/nonexistent/" + TokenFile },
	} {
		t.Run(name, func(t *testing.T) {
			live := liveDir(t, filepath.Join(t.TempDir(), "live"), change)
			if _, err := ReadRunInfo(live.Path); err != nil {
				t.Errorf("the original: %v", err)
			}
			dir := filepath.Join(t.TempDir(), "copy")
			if err := os.CopyFS(dir, os.DirFS(live.Path)); err != nil {
				t.Fatal(err)
			}
			_, err := ReadRunInfo(dir)
			configtest.WantUsage(t, err, dir, "was copied from", "--data", "gemello serve", "--admin")
		})
	}
}

func TestARunFileLeadsToItsNodeFromAllPlaces(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("directories in use can't be moved")
	}
	for name, change := range map[string]func(*RunInfo){
		"":                    nil,
		"without a directory": func(r *RunInfo) { r.Directory = "" },
		"numbered otherwise":  func(r *RunInfo) { r.Directory = "1:1" }, // as through some mounts
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			live := liveDir(t, filepath.Join(root, "live"), change)
			link, moved := filepath.Join(root, "link"), filepath.Join(root, "moved")
			if err := os.Symlink(live.Path, link); err != nil {
				t.Fatal(err)
			}
			if _, err := ReadRunInfo(link); err != nil {
				t.Errorf("by a link: %v", err)
			}
			if err := os.Rename(live.Path, moved); err != nil {
				t.Fatal(err)
			}
			r, err := ReadRunInfo(moved)
			if err != nil {
				t.Fatal(err)
			}
			if r.TokenFile != filepath.Join(moved, TokenFile) || r.CA != filepath.Join(moved, PkiDir, "ca.pem") {
				t.Errorf("after a move the token is looked for at %s, the CA at %s", r.TokenFile, r.CA)
			}
		})
	}
}
