package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// These paths are relative to the top of the checkout, where the command runs.
const (
	module           = "github.com/gemello/gemello"
	allowedSkipsFile = "test/allowed-skips.txt"
	suppressionsFile = "cluster/peers/testdata/race-suppressions"
)

// suite is one call of the command.
type suite struct {
	stdout, stderr io.Writer
	strict         bool
	tags, timeout  string
	passedFile     string
	patterns       []string
}

func main() {
	s := suite{stdout: os.Stdout, stderr: os.Stderr, passedFile: os.Getenv("PASSED_FILE")}
	quick := flag.Bool("quick", false, "leave out the slow tests and the race detector")
	flag.BoolVar(&s.strict, "strict", false, "fail on an unlisted skip, and if the race detector is not available")
	flag.StringVar(&s.tags, "tags", "invariants", "build tags")
	flag.StringVar(&s.timeout, "timeout", "25m", "time limit of each package")
	flag.Parse()
	s.patterns = flag.Args()
	run := s.runFull
	if *quick {
		run = s.runQuick
	}
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "FAIL:", err)
		os.Exit(1)
	}
}

func (s suite) runQuick() error {
	p, err := selectPackages(s.stderr, s.tags, s.patterns)
	if err != nil {
		return err
	}
	r := &report{out: s.stdout}
	packages := slices.Concat(p.raced, p.plain)
	// Many tests wait for their nodes, so a small machine needs more jobs than cores to stay busy.
	jobs := strconv.Itoa(runtime.GOMAXPROCS(0) + 2)
	flags := []string{"-short", "-timeout", s.timeout, "-p", jobs, "-parallel", jobs}
	if len(s.patterns) == 0 {
		temp, err := os.MkdirTemp("", "bundles")
		if err != nil {
			return err
		}
		defer os.RemoveAll(temp)
		b, err := planBundles(packages, p.byPath)
		if err != nil {
			return err
		}
		overlay, err := b.write(temp)
		if err != nil {
			return err
		}
		packages, flags, r.origins = b.packages, append(flags, overlay), b.origins
	}
	err = plainBuild(s.tags).test(r, s.stderr, flags, packages)
	if s.passedFile != "" {
		err = errors.Join(err, r.results().write(s.passedFile))
	}
	return errors.Join(err, s.summarize(r, nil))
}

func (s suite) runFull() error {
	text, err := os.ReadFile(allowedSkipsFile)
	if err != nil {
		return err
	}
	allowed, err := parseAllowedSkips(module, string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", allowedSkipsFile, err)
	}
	earlier, err := readResults(s.passedFile)
	if err != nil {
		return fmt.Errorf("cannot read the results of make test: %w", err)
	}
	p, err := selectPackages(s.stderr, s.tags, s.patterns)
	if err != nil {
		return err
	}
	if !haveCCompiler() {
		if s.strict {
			return errors.New("the race detector needs a C compiler: install gcc or clang")
		}
		fmt.Fprintln(s.stdout, "Race detector skipped: it needs a C compiler")
		p.plain, p.raced = append(p.plain, p.raced...), nil
	}
	race, err := raceBuild(s.tags)
	if err != nil {
		return err
	}
	racedLeft, racedFlags := earlier.remaining(p.raced, p.repeat)
	plainLeft, plainFlags := earlier.remaining(p.plain, map[string]bool{withVariants: true})

	// The second command runs even if the first fails, so that one run shows all failures.
	r := &report{out: s.stdout}
	flags := []string{"-count=1", "-timeout", s.timeout}
	err = errors.Join(
		plainBuild(s.tags).test(r, s.stderr, append(plainFlags, flags...), plainLeft),
		race.test(r, s.stderr, append(racedFlags, flags...), racedLeft))
	return errors.Join(err, s.summarize(r, allowed.unlisted(r.skips)))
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
