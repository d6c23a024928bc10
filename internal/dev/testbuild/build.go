package testbuild

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
)

const invariantsMode = "-ldflags=-s -w -X github.com/gemello/gemello/internal/invariants.mode="

// These build flags turn the invariant checks on and off.
const (
	Invariants   = invariantsMode + "on"
	NoInvariants = invariantsMode + "off"
)

// Gemello builds the gemello command into a file, with further flags for go build.
func Gemello(ctx context.Context, file string, flags ...string) error {
	return build(ctx, []string{"build"}, flags, file, "github.com/gemello/gemello/cmd/gemello")
}

// Tests builds the test binary of the package in the working directory into a file.
func Tests(ctx context.Context, file string, flags ...string) error {
	return build(ctx, []string{"test", "-c", "-vet=off"}, flags, file, ".")
}

func build(ctx context.Context, command, flags []string, file, pkg string) error {
	common := []string{"-trimpath", "-buildvcs=false", "-ldflags", "-s -w"}
	cmd := exec.CommandContext(ctx, "go", slices.Concat(command, common, flags, []string{"-o", file, pkg})...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot build %s: %w\n%s", file, err, out)
	}
	return nil
}
