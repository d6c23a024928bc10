package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestImportsOfAProtoFileAreFoundAboveIt(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "mesh")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"event.proto": `import "mesh/unit.proto"; message Event { optional Unit unit = 1; }`,
		"unit.proto":  "message Unit {}",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	text, err := readSource(filepath.Join(dir, "event.proto"))
	if err != nil || !strings.HasSuffix(string(text), "mesh/unit.proto\nmessage Unit {}") {
		t.Errorf("got %q (%v), want the file and its import", text, err)
	}
}
