package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// These paths are relative to the top of the checkout, where the command runs.
const (
	module           = "github.com/gemello/gemello"
	allowedSkipsFile = "test/allowed-skips.txt"
	suppressionsFile = "cluster/peers/testdata/race-suppressions"
)

func main() {
	strict := flag.Bool("strict", false, "fail on an unlisted skip, and if the race detector is not available")
	timeout := flag.String("timeout", "25m", "time limit of each package")
	flag.Parse()
	if err := run(os.Stdout, os.Stderr, *strict, *timeout, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "FAIL:", err)
		os.Exit(1)
	}
}

func run(stdout, stderr io.Writer, strict bool, timeout string, patterns []string) error {
	text, err := os.ReadFile(allowedSkipsFile)
	if err != nil {
		return err
	}
	allowed, err := parseAllowedSkips(module, string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", allowedSkipsFile, err)
	}
	plain, raced, err := split(stderr, patterns)
	if err != nil {
		return err
	}
	if !haveCCompiler() {
		if strict {
			return errors.New("the race detector needs a C compiler: install gcc or clang")
		}
		fmt.Fprintln(stdout, "Race detector skipped: it needs a C compiler")
		plain, raced = append(plain, raced...), nil
	}
	suppressions, err := filepath.Abs(suppressionsFile)
	if err != nil {
		return err
	}
	// The packages without goroutines have small heaps and allocate a lot. With the default GOGC,
	// their property tests spend a third of their time on garbage collection.
	plainEnv := []string{"CGO_ENABLED=0", "GOGC=400"}
	// A process that the race detector watches sleeps for a second at exit unless told not to.
	raceEnv := []string{"CGO_ENABLED=1", fmt.Sprintf("GORACE=atexit_sleep_ms=0 suppressions=%q", suppressions)}

	// The second command runs even if the first fails, so that one run shows all failures.
	r := &report{out: stdout}
	flags := []string{"-trimpath", "-vet=off", "-count=1", "-timeout", timeout, "-tags", "invariants"}
	err = errors.Join(
		goTest(r, stderr, plainEnv, flags, plain),
		goTest(r, stderr, raceEnv, append(flags, "-race"), raced))

	if name := os.Getenv("FAILURES_FILE"); name != "" {
		err = errors.Join(err, r.appendFailures(name))
	}
	r.printSlowest()
	unlisted := allowed.unlisted(r.skips)
	for _, s := range unlisted {
		fmt.Fprintf(stdout, "SKIP %s %s: %s\n", strings.TrimPrefix(s.pkg, module+"/"), s.test, s.reason)
	}
	fmt.Fprintf(stdout, "%d passed, %d failed, %d skipped\n", r.passed, r.failed, len(r.skips))
	if strict && len(unlisted) > 0 {
		err = errors.Join(err, fmt.Errorf("the tests marked SKIP did not run: install what they need, or list them in %s", allowedSkipsFile))
	}
	return err
}

// split divides the packages that match the patterns, or all packages, into those without
// and those with goroutines.
func split(stderr io.Writer, patterns []string) (plain, raced []string, err error) {
	all, err := listPackages(stderr, "./...")
	if err != nil {
		return nil, nil, err
	}
	concurrent, err := withGoroutines(all)
	if err != nil {
		return nil, nil, err
	}
	chosen := all
	if len(patterns) > 0 {
		if chosen, err = listPackages(stderr, patterns...); err != nil {
			return nil, nil, err
		}
	}
	for _, p := range chosen {
		if concurrent[p.ImportPath] {
			raced = append(raced, p.ImportPath)
		} else {
			plain = append(plain, p.ImportPath)
		}
	}
	return plain, raced, nil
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

// goTest runs go test on the packages, if there are any, and adds the results to r.
func goTest(r *report, stderr io.Writer, env, flags, packages []string) error {
	if len(packages) == 0 {
		return nil
	}
	name := "go test " + strings.Join(flags, " ")
	fmt.Fprintf(r.out, "%s (%d packages)\n", name, len(packages))
	cmd := exec.Command("go", slices.Concat([]string{"test", "-json"}, flags, packages)...)
	cmd.Env, cmd.Stderr = append(os.Environ(), env...), stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	if err := errors.Join(r.read(events), cmd.Wait()); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}
