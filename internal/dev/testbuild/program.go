package testbuild

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// ProgramVariable is the environment variable with the absolute path of a gemello binary for [Program]. The
// suite sets it, so that all packages share one build.
const ProgramVariable = "PROGRAM_UNDER_TEST"

// Program returns the path of a gemello binary, which the test must not change.
func Program(t testing.TB) string {
	t.Helper()
	path, err := SharedProgram()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// SharedProgram is like [Program], for callers outside a test. Unless [ProgramVariable] is set, the first
// call builds bin/tests/gemello with the invariant checks on.
func SharedProgram() (string, error) {
	if path := os.Getenv(ProgramVariable); path != "" {
		return path, nil
	}
	return buildProgram()
}

var buildProgram = sync.OnceValues(func() (string, error) {
	goMod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("cannot find the module: %w", err)
	}
	path := filepath.Join(filepath.Dir(strings.TrimSpace(string(goMod))), "bin", "tests", "gemello")
	// The tests of another package may be running the file, so it is replaced in one step.
	temp := fmt.Sprintf("%s.%d", path, os.Getpid())
	if err := Gemello(context.Background(), temp, Invariants); err != nil {
		return "", err
	}
	return path, os.Rename(temp, path)
})
