package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/dev/testbuild"
)

// These paths are relative to the top of the checkout, where the command runs.
const (
	module           = "github.com/gemello/gemello"
	allowedSkipsFile = "test/allowed-skips.txt"
	suppressionsFile = "cluster/peers/testdata/race-suppressions"
	toolexecFile     = "internal/dev/buildscripts/toolexec.sh"
)

// suite is one call of the command.
type suite struct {
	stdout, stderr  io.Writer
	strict, release bool
	timeout         string
	toolexec        string // the script that runs the compiler and the linker; empty for none
	passedFile      string
	patterns        []string
}

func main() {
	s := suite{stdout: os.Stdout, stderr: os.Stderr, passedFile: os.Getenv("PASSED_FILE")}
	quick := flag.Bool("quick", false, "leave out the slow tests and the race detector")
	flag.BoolVar(&s.strict, "strict", false, "fail on an unlisted skip, and if the race detector is not available")
	flag.BoolVar(&s.release, "release", false, "test the code as it is released: with inlining, and without invariant checks and the race detector")
	flag.StringVar(&s.timeout, "timeout", "25m", "time limit of each test binary")
	flag.Parse()
	s.patterns = flag.Args()
	if script, err := filepath.Abs(toolexecFile); err == nil && runtime.GOOS != "windows" && !s.release {
		s.toolexec = script
	}
	run := s.runFull
	switch {
	case *quick:
		run = s.runQuick
	case s.release:
		run = s.runRelease
	}
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "FAIL:", err)
		os.Exit(1)
	}
}

func (s suite) runQuick() error {
	p, err := selectPackages(s.stderr, "", s.patterns)
	if err != nil {
		return err
	}
	r := newReport(s.stdout)
	// Many tests wait for their nodes, so a small machine needs more jobs than cores to stay busy.
	jobs := runtime.GOMAXPROCS(0) + 2
	b := plainBuild().with("-short").withJobs(jobs, jobs)
	err = s.testInBundles(r, b, p.inOrder(slices.Concat(p.raced, p.plain)), nil)
	if s.passedFile != "" {
		err = errors.Join(err, r.results().write(s.passedFile))
	}
	return errors.Join(err, s.summarize(r, nil))
}

func (s suite) runRelease() error {
	allowed, err := readAllowedSkips()
	if err != nil {
		return err
	}
	p, err := selectPackages(s.stderr, "", s.patterns)
	if err != nil {
		return err
	}
	r := newReport(s.stdout)
	err = s.test(r, releaseBuild().with("-count=1"), importPaths(p.inOrder(slices.Concat(p.raced, p.plain))))
	return errors.Join(err, s.summarize(r, allowed.unlisted(r.skips)))
}

func (s suite) runFull() error {
	allowed, err := readAllowedSkips()
	if err != nil {
		return err
	}
	earlier, err := readResults(s.passedFile)
	if err != nil {
		return fmt.Errorf("cannot read the results of make test: %w", err)
	}
	// A bundle copies the listed files, which must be those of a build with the detector.
	p, err := selectPackages(s.stderr, "race", s.patterns)
	if err != nil {
		return err
	}
	r := newReport(s.stdout)
	if !haveCCompiler() {
		if s.strict {
			return errors.New("the race detector needs a C compiler: install gcc or clang")
		}
		fmt.Fprintln(s.stdout, "Race detector skipped: it needs a C compiler")
		p.plain, p.raced = append(p.plain, p.raced...), nil
	}
	if len(earlier) > 0 {
		p.spareDetector()
	}
	race, err := raceBuild()
	if err != nil {
		return err
	}
	if len(s.patterns) == 0 {
		if err := shareProgram(); err != nil {
			return err
		}
	}
	done := earlier.without(p.repeat)
	cores := runtime.GOMAXPROCS(0)

	// The two builds run side by side, because most tests without the detector wait for other processes.
	plainErr := make(chan error)
	go func() {
		b := plainBuild().with("-count=1").withJobs(max(1, cores/2), cores)
		left, skip := done.remaining(importPaths(p.inOrder(p.plain)))
		plainErr <- s.test(r, b.with(skip...), left)
	}()
	err = s.testInBundles(r, race.with("-count=1").withJobs(cores, cores), p.inOrder(p.raced), done)
	err = errors.Join(err, <-plainErr)
	return errors.Join(err, s.summarize(r, allowed.unlisted(r.skips)))
}

// shareProgram builds the binary that tests start, so that no package has to link a copy.
func shareProgram() error {
	path, err := testbuild.SharedProgram()
	if err != nil {
		return err
	}
	return os.Setenv(testbuild.ProgramVariable, path)
}

// testInBundles runs the tests that are not done. Packages that the user has named keep their own binaries.
func (s suite) testInBundles(r *report, b build, packages []goPackage, done results) error {
	paths := importPaths(packages)
	if len(s.patterns) == 0 {
		temp, err := os.MkdirTemp("", "bundles")
		if err != nil {
			return err
		}
		defer os.RemoveAll(temp)
		plan, err := planBundles(packages, done)
		if err != nil {
			return err
		}
		overlay, err := plan.write(temp)
		if err != nil {
			return err
		}
		r.addOrigins(plan.origins)
		paths, b = plan.packages, b.with(overlay)
	}
	left, skip := done.remaining(paths)
	return s.test(r, b.with(skip...), left)
}

// summarize prints the end of the report. In a strict run, it returns an error for unlisted skips.
func (s suite) summarize(r *report, unlisted []skip) (err error) {
	if name := os.Getenv("FAILURES_FILE"); name != "" {
		err = r.appendFailures(name)
	}
	r.printSlowest()
	for _, u := range unlisted {
		fmt.Fprintf(s.stdout, "SKIP %s %s: %s\n", strings.TrimPrefix(u.pkg, module+"/"), u.test, u.reason)
	}
	fmt.Fprintf(s.stdout, "%d passed, %d failed, %d skipped\n", r.passed, r.failed, len(r.skips))
	if s.strict && len(unlisted) > 0 {
		err = errors.Join(err, fmt.Errorf("the tests marked SKIP did not run: install what they need, or list them in %s", allowedSkipsFile))
	}
	return err
}
