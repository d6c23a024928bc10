package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/dev/testbuild"
)

// build is one way to compile and run tests.
type build struct {
	name       string
	env, flags []string
}

// with returns the build with further flags for go test.
func (b build) with(flags ...string) build {
	b.flags = slices.Concat(b.flags, flags)
	return b
}

// withJobs limits the packages that are built or tested at once, and the parallel tests of each package.
func (b build) withJobs(packages, tests int) build {
	return b.with("-p", strconv.Itoa(packages), "-parallel", strconv.Itoa(tests))
}

// plainBuild has the flags of make build, so that the two share compiled packages. With the default
// GOGC, the property tests spend up to a third of their time on garbage collection.
func plainBuild() build {
	return build{name: "go test", env: []string{"CGO_ENABLED=0", "GOGC=400"}, flags: []string{"-trimpath"}}
}

// releaseBuild turns the invariant checks off. The caller passes the CPU profile in GOFLAGS, so that the
// profile also applies to the programs that tests build.
func releaseBuild() build {
	return plainBuild().with(testbuild.NoInvariants)
}

// uninstrumented are libraries that the race detector would make many times slower.
//
// They are compiled without intrinsics, so that an atomic operation stays a call that the detector sees.
// Otherwise the detector would report races that do not exist, also in other packages: the linker may
// give all packages one library's copy of sync.Map's generic code.
var uninstrumented = []string{
	"compress/flate",
	"regexp/...",
	"github.com/golang/snappy",
	"github.com/klauspost/compress/...",
	"github.com/parquet-go/parquet-go/encoding/...",
	"github.com/yuin/goldmark/...",
	"modernc.org/libquickjs",
	// In a build with the detector, these two overwrite every buffer byte by byte after its use.
	"github.com/cockroachdb/pebble/v2/internal/invalidating",
	"github.com/cockroachdb/pebble/v2/vfs",
}

// uninstrumentedCrypto keep their intrinsics, without which their constant-time code panics. They
// synchronize only to compute private tables once.
var uninstrumentedCrypto = []string{
	"crypto/internal/fips140/bigmod",
	"crypto/internal/fips140/edwards25519/...",
	"crypto/internal/fips140/mlkem",
	"crypto/internal/fips140/nistec/...",
	"crypto/internal/fips140/pbkdf2",
}

// raceBuild has the race detector on. It checks unsafe pointers only in this module.
func raceBuild() (build, error) {
	suppressions, err := filepath.Abs(suppressionsFile)
	b := build{
		name: "go test -race",
		// A process that the race detector watches sleeps for a second at exit unless told not to.
		env: []string{"CGO_ENABLED=1", fmt.Sprintf("GORACE=atexit_sleep_ms=0 suppressions=%q", suppressions)},
		flags: []string{
			"-trimpath", "-race",
			"-gcflags=all=-dwarf=false -d=checkptr=0",
			"-gcflags=" + module + "/...=-dwarf=false",
			// Its generic code is compiled into our packages, and must keep its exemptions from the check.
			"-gcflags=github.com/cockroachdb/swiss=-dwarf=false",
		},
	}
	for _, pattern := range uninstrumented {
		b = b.with("-gcflags=" + pattern + "=-dwarf=false -race=false -d=ssa/intrinsics/off")
	}
	for _, pattern := range uninstrumentedCrypto {
		b = b.with("-gcflags=" + pattern + "=-dwarf=false -race=false")
	}
	return b, err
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
func (s suite) test(r *report, b build, packages []string) error {
	if len(packages) == 0 {
		return nil
	}
	r.printf("%s (%d packages)\n", b.name, len(packages))
	if s.toolexec != "" {
		b = b.with(`-toolexec="` + s.toolexec + `"`)
	}
	dir, err := os.MkdirTemp("", "suite")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	graphFile, began := filepath.Join(dir, "actions.json"), time.Now()
	cmd := exec.Command("go", slices.Concat([]string{"test", "-json", "-vet=off", "-timeout", s.timeout, "-debug-actiongraph=" + graphFile}, b.flags, packages)...)
	cmd.Env, cmd.Stderr = append(os.Environ(), b.env...), s.stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	err = errors.Join(r.read(events), cmd.Wait())
	graph, _ := os.ReadFile(graphFile) // describeTimes copes with a missing graph
	r.printf("%s, %s\n", b.name, describeTimes(graph, time.Since(began), cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime()))
	if err != nil {
		return fmt.Errorf("%s: %w", b.name, err)
	}
	return nil
}
