package pipelines

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyIntactFilesAreUsedAndCached(t *testing.T) {
	served := "forged"
	c := &cache{dir: filepath.Join(t.TempDir(), "files"), fetch: func(context.Context, string) (io.ReadCloser, error) {
		if served == "" {
			return nil, errors.New("offline")
		}
		return io.NopCloser(strings.NewReader(served)), nil
	}}
	f := file{Name: "q.sql", SHA256: hashOf([]byte("SELECT 1"))}
	expect := func(step, want string) {
		t.Helper()
		content, err := c.read(t.Context(), f)
		if got := string(content); err != nil && !strings.Contains(err.Error(), want) || err == nil && got != want {
			t.Fatalf("%s: got %q, %v; want %s", step, got, err, want)
		}
	}
	prune := func() {
		t.Helper()
		if err := c.prune(); err != nil {
			t.Fatal(err)
		}
	}
	expect("wrong content", "does not have the SHA-256")
	served = "SELECT 1"
	expect("download", "SELECT 1")
	if err := os.WriteFile(filepath.Join(c.dir, f.SHA256), []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	expect("damaged copy", "SELECT 1")

	served = ""
	c.hold(holder{module: "m", good: true, hashes: []string{f.SHA256}})
	for i := range 300 {
		c.hold(holder{module: strings.Repeat("m", i+1), hashes: []string{aHash}})
	}
	prune()
	expect("offline, after failed deployments", "SELECT 1")
	c.release("m")
	prune()
	expect("after the module was removed", "offline")
}
