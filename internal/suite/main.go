package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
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
	p, err := selectPackages(s.stderr, s.patterns)
	if err != nil {
		return err
	}
	r := &report{out: s.stdout}
	err = plainBuild(s.tags).test(r, s.stderr, []string{"-short", "-timeout", s.timeout}, slices.Concat(p.raced, p.plain))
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
	p, err := selectPackages(s.stderr, s.patterns)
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
	// The packages without goroutines have small heaps and allocate a lot. With the default GOGC,
	// their property tests spend a third of their time on garbage collection.
	plain := plainBuild(s.tags)
	plain.env = append(plain.env, "GOGC=400")
	plainLeft, plainFlags := earlier.remaining(p.plain, map[string]bool{withVariants: true})

	// The second command runs even if the first fails, so that one run shows all failures.
	r := &report{out: s.stdout}
	flags := []string{"-count=1", "-timeout", s.timeout}
	err = errors.Join(
		plain.test(r, s.stderr, append(plainFlags, flags...), plainLeft),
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
