package storage

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
)

func TestCheckFileFindsOneWrongBit(t *testing.T) {
	l := open(t, newClock().onDisk(t.TempDir()))
	defer l.Close()
	mustCreate(t, l, "a", 1)

	// The first half ends up in a table and a file of values, and the second in the write-ahead log.
	for i := range 80 {
		must(t, appendOne(l, at("a", 0), data{values: []string{fmt.Sprint(i, strings.Repeat("x", 4000))}}, "").Err)
		if i == 40 {
			must(t, l.engine.view(func(db *pebble.DB) error { return db.Flush() }))
		}
	}
	dir, _, err := l.Checkpoint()
	must(t, err)

	for _, kind := range []string{"*.sst", "*.blob", "*.log"} {
		names, _ := filepath.Glob(filepath.Join(dir, contentsDir, kind))
		if len(names) == 0 {
			t.Fatalf("the checkpoint has no %s", kind)
		}
		name := filepath.ToSlash(names[len(names)-1])
		content, err := os.ReadFile(name)
		must(t, err)

		check := func(content []byte) error { return CheckFile(name, bytes.NewReader(content), int64(len(content))) }
		if err := check(content); err != nil {
			t.Errorf("the intact %s: %v", kind, err)
		}
		if err := check(content[:len(content)-100]); (err == nil) != (kind == "*.log") {
			t.Errorf("%s without its end: %v", kind, err)
		}

		for _, at := range []int{10, len(content) / 3, len(content) / 2} {
			content[at] ^= 1
			if check(content) == nil {
				t.Errorf("%s passes with a wrong bit at %d of %d", kind, at, len(content))
			}
			content[at] ^= 1
		}
	}
}
