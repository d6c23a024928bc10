package stagetest

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// ReadStore returns the store in a file that has a key and a value on each line, both in hexadecimal.
func ReadStore(t testing.TB, path string) *Store {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	s := &Store{Entries: map[string][]byte{}}
	for line := range strings.Lines(string(text)) {
		var key, value []byte
		if _, err := fmt.Sscanf(line, "%x %x", &key, &value); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		s.Entries[string(key)] = value
	}
	return s
}
