//go:build race && unix

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/gemello/gemello/internal/testbuild"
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
	if err := testbuild.Gemello(context.Background(), binary, testbuild.Invariants); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	if err := os.Setenv(childBinaryEnv, binary); err != nil {
		panic(err)
	}
	return m.Run()
}
