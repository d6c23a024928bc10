//go:build race && unix

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// The race detector watches the commands and nodes that run inside the test process. Child
// processes run an ordinary build instead. The tests kill most of them, so their reports would
// be lost, and a cluster of instrumented nodes is too slow on two cores to hold its partitions.

// childBinaryEnv names the ordinary build.
const childBinaryEnv = "CHILD_BINARY_OF_TESTS"

// becomeChildBinary replaces this process with the ordinary build, keeping its process id.
func becomeChildBinary() {
	if binary := os.Getenv(childBinaryEnv); binary != "" {
		panic(syscall.Exec(binary, os.Args, os.Environ()))
	}
}

// runWithChildBinary makes the ordinary build, then runs the tests.
func runWithChildBinary(m *testing.M) int {
	dir, err := os.MkdirTemp("", "gemello-child-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	binary := filepath.Join(dir, "gemello")
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-ldflags", "-s -w", "-tags", "invariants", "-o", binary, ".")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "build the binary for child processes: %v\n%s", err, out)
		return 1
	}
	if err := os.Setenv(childBinaryEnv, binary); err != nil {
		panic(err)
	}
	return m.Run()
}
