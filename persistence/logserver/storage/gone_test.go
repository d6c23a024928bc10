package storage

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/persistence/disk"
)

func TestNothingIsAcknowledgedInADirectoryThatIsGone(t *testing.T) {
	for _, c := range []struct {
		name       string
		lose, back func(dir string) error
	}{
		{"deleted", os.RemoveAll, nil},
		{"emptied", func(dir string) error { return os.RemoveAll(filepath.Join(dir, contentsDir)) }, nil},
		{"moved away and back", func(dir string) error { return os.Rename(dir, dir+".away") }, func(dir string) error { return os.Rename(dir+".away", dir) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "log")
			l := open(t, newClock().onDisk(dir))
			defer l.Close()
			mustCreate(t, l, "a", 1)
			tp := at("a", 0)
			if r := appendOne(l, tp, data{values: []string{"before"}}, ""); r.Err != nil {
				t.Fatal(r)
			}
			if err := c.lose(dir); err != nil {
				t.Fatal(err)
			}
			for range 5 {
				if r := appendOne(l, tp, data{values: []string{"lost"}}, ""); !errors.Is(r.Err, disk.ErrGone) {
					t.Fatalf("append: %+v", r)
				}
			}
			if err := l.Trouble(); !errors.Is(err, disk.ErrGone) {
				t.Errorf("trouble: %v", err)
			}
			if _, err := os.Stat(filepath.Join(dir, contentsDir)); err == nil {
				t.Error("a log was made in its place")
			}
			if c.back == nil {
				return
			}
			if err := c.back(dir); err != nil {
				t.Fatal(err)
			}
			eventually(t, func() bool { return appendOne(l, tp, data{values: []string{"after"}}, "").Err == nil })
			got := values(t, l, tp)
			if got[0] != "before" || got[len(got)-1] != "after" {
				t.Errorf("%v", got)
			}
		})
	}
}
