package storage

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A log that is longer than what is written must be read to its last record after
// a kill, which is what a copy of its files shows.
func TestRecordsAreWrittenIntoALogOfFullLength(t *testing.T) {
	dir := t.TempDir()
	l := open(t, newClock().onDisk(dir))
	defer l.Close()
	mustCreate(t, l, "a", 1)
	walSize := func() int64 {
		t.Helper()
		logs, err := filepath.Glob(filepath.Join(dir, contentsDir, "*.log"))
		if err != nil || len(logs) == 0 {
			t.Fatal(logs, err)
		}
		info, err := os.Stat(logs[len(logs)-1])
		if err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	before := walSize()
	for _, v := range []string{"one", "two", "three"} {
		if r := appendOne(l, at("a", 0), data{values: []string{v}}, ""); r.Err != nil {
			t.Fatal(r)
		}
	}
	if after := walSize(); after != before || before < memTableBytes {
		t.Errorf("the log had %d bytes and has %d: syncs have to write its size", before, after)
	}

	killed := filepath.Join(t.TempDir(), "killed")
	if _, err := vfs.Clone(vfs.Default, vfs.Default, dir, killed); err != nil {
		t.Fatal(err)
	}
	again := open(t, newClock().onDisk(killed))
	defer again.Close()
	if got, _ := readAll(t, again, at("a", 0), 0, false); len(got) != 3 || got[2].value != "three" {
		t.Errorf("after a kill: %+v", got)
	}
}
