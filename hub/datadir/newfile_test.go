package datadir

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gemello/gemello/hub/config/configtest"
)

// A process that is killed while it writes leaves a file of a hidden name.
func TestTheNextFileRemovesWhatAKilledOneLeft(t *testing.T) {
	dir := t.TempDir()
	name := filepath.Join(dir, "hub.backup")
	others := []string{".hub.backup-", ".hub.backup-12x", ".hub.backup2-12", "hub.backup-12"}
	for _, n := range append(others, ".hub.backup-1234567890") {
		if err := os.WriteFile(filepath.Join(dir, n), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	err := WriteNewFile("backup", name, func(w io.Writer) error {
		// Another that is being written at the same time stays.
		return WriteNewFile("backup", name, func(w io.Writer) error { _, err := io.WriteString(w, "inner"); return err })
	})
	configtest.WantUsage(t, err, "exists")
	b, err := os.ReadFile(name)
	if err != nil || string(b) != "inner" {
		t.Errorf("%q %v", b, err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, e := range entries {
		got = append(got, e.Name())
	}
	want := append(others, "hub.backup")
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("there are %q, want %q", got, want)
	}
}
