package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// build is one way to compile and run tests.
type build struct {
	name       string
	env, flags []string
}

// plainBuild has the flags of make build, so that the two share compiled packages. With the default
// GOGC, the compiler and the property tests spend up to a third of their time on garbage collection.
func plainBuild(tags string) build {
	return build{name: "go test", env: []string{"CGO_ENABLED=0", "GOGC=400"}, flags: []string{"-trimpath", "-tags", tags}}
}

// raceBuild has the race detector on. It checks unsafe pointers only in this module. It does not
// instrument the JavaScript interpreter and the compressors, which only compute, and which would
// be many times slower.
func raceBuild(tags string) (build, error) {
	suppressions, err := filepath.Abs(suppressionsFile)
	return build{
		name: "go test -race",
		// A process that the race detector watches sleeps for a second at exit unless told not to.
		env: []string{"CGO_ENABLED=1", fmt.Sprintf("GORACE=atexit_sleep_ms=0 suppressions=%q", suppressions)},
		flags: []string{
			"-trimpath", "-tags", tags, "-race",
			"-gcflags=all=-dwarf=false -d=checkptr=0",
			"-gcflags=" + module + "/...=-dwarf=false",
			// Its generic code is compiled into our packages, and must keep its exemptions from the check.
			"-gcflags=github.com/cockroachdb/swiss=-dwarf=false",
			"-gcflags=modernc.org/libquickjs=-dwarf=false -race=false",
			"-gcflags=github.com/klauspost/compress/...=-dwarf=false -race=false",
		},
	}, err
}

// haveCCompiler reports whether the compiler that cgo would use is installed.
func haveCCompiler() bool {
	out, err := exec.Command("go", "env", "CC").Output()
	command := strings.Fields(string(out))
	if err != nil || len(command) == 0 {
		return false
	}
	_, err = exec.LookPath(command[0])
	return err == nil
}

// test runs go test on the packages, if there are any, and adds the results to r.
func (b build) test(r *report, stderr io.Writer, flags, packages []string) error {
	if len(packages) == 0 {
		return nil
	}
	fmt.Fprintf(r.out, "%s (%d packages)\n", b.name, len(packages))
	dir, err := os.MkdirTemp("", "suite")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	graphFile, began := filepath.Join(dir, "actions.json"), time.Now()
	cmd := exec.Command("go", slices.Concat([]string{"test", "-json", "-vet=off", "-debug-actiongraph=" + graphFile}, flags, b.flags, packages)...)
	cmd.Env, cmd.Stderr = append(os.Environ(), b.env...), stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	err = errors.Join(r.read(events), cmd.Wait())
	graph, _ := os.ReadFile(graphFile) // describeTimes copes with a missing graph
	fmt.Fprintln(r.out, describeTimes(graph, time.Since(began), cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime()))
	if err != nil {
		return fmt.Errorf("%s: %w", b.name, err)
	}
	return nil
}
