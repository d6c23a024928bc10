package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
)

// event is a line of go test -json; see go doc test2json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64 // in seconds
}

// skip is a test that was skipped.
type skip struct {
	pkg, test string
	reason    string // the last line that the test logged
}

// report turns the events of go test -json into the ordinary output of go test: a result
// line for each package, preceded by the output of the tests that failed.
type report struct {
	mu             sync.Mutex // guards the fields while go test commands run
	out            io.Writer
	origins        origins // of the tests in bundles
	passed, failed int
	skips          []skip
	ended          []event  // the last event of each top-level test
	failures       []string // the end of the output of each package that failed

	// pending holds, for each package that is running, the output of the package itself and
	// of its tests that have neither passed nor been skipped. A test that panics or times
	// out never ends, so output is kept until it is known not to matter.
	pending map[string][]event
}

func newReport(out io.Writer) *report {
	return &report{out: out, origins: origins{}, pending: map[string][]event{}}
}

func (r *report) addOrigins(o origins) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.Copy(r.origins, o)
}

func (r *report) printf(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	fmt.Fprintf(r.out, format, args...)
}

// read reports the events of a go test command. Commands for different packages may be read at once.
func (r *report) read(events io.Reader) error {
	for lines := bufio.NewReader(events); ; {
		line, err := lines.ReadBytes('\n')
		if e := (event{}); json.Unmarshal(line, &e) == nil {
			r.add(e)
		} else {
			r.printf("%s", line)
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("read the output of go test: %w", err)
		}
	}
}

func (r *report) add(e event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e.Output = originalFiles(e.Output)
	switch e.Action {
	case "build-output":
		fmt.Fprint(r.out, e.Output)
	case "output":
		if !strings.HasPrefix(e.Output, "=== ") { // RUN, PAUSE, CONT and NAME
			r.pending[e.Package] = append(r.pending[e.Package], e)
		}
	case "pass", "fail", "skip":
		if e.Test == "" {
			r.endPackage(e)
		} else {
			r.endTest(e)
		}
	}
}

func (r *report) endTest(e event) {
	named := r.origins.translate(e)
	if named.Test == "" { // a member of a bundle has ended, which is not a test
		if e.Action == "pass" {
			r.dropOutput(e)
		} else {
			r.failed++ // perhaps only in its check for leaks
		}
		return
	}
	if !strings.Contains(named.Test, "/") {
		r.ended = append(r.ended, named)
	}
	switch e.Action {
	case "fail":
		r.failed++
		return
	case "pass":
		r.passed++
	case "skip":
		s := skip{pkg: named.Package, test: named.Test}
		for _, line := range r.pending[e.Package] {
			if text := strings.TrimSpace(line.Output); line.Test == e.Test && !strings.HasPrefix(text, "--- SKIP") {
				s.reason = text
			}
		}
		r.skips = append(r.skips, s)
	}
	r.dropOutput(e)
}

// dropOutput forgets the output of a test that has not failed.
func (r *report) dropOutput(e event) {
	// Among parallel tests, the report of a data race can be attributed to a test that has passed.
	if slices.ContainsFunc(r.pending[e.Package], func(line event) bool { return line.Test == e.Test && strings.Contains(line.Output, "DATA RACE") }) {
		return
	}
	r.pending[e.Package] = slices.DeleteFunc(r.pending[e.Package], func(line event) bool { return line.Test == e.Test })
}

func (r *report) endPackage(e event) {
	lines := r.pending[e.Package]
	delete(r.pending, e.Package)
	if e.Action != "fail" && len(lines) > 0 {
		lines = lines[len(lines)-1:] // the result line
	}
	for _, line := range lines {
		fmt.Fprint(r.out, line.Output)
	}
	if e.Action == "fail" {
		for _, line := range lines[max(0, len(lines)-failureLines):] {
			r.failures = append(r.failures, line.Output)
		}
	}
}

// failureLines is how many lines of a failed package are repeated at the end of make test-all.
const failureLines = 20

// appendFailures appends the failures to an existing file.
func (r *report) appendFailures(name string) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteString(strings.Join(r.failures, ""))
	return errors.Join(err, file.Close())
}

// printSlowest lists the tests to look at first when the suite takes too long.
func (r *report) printSlowest() {
	slices.SortStableFunc(r.ended, func(a, b event) int { return cmp.Compare(b.Elapsed, a.Elapsed) })
	for _, e := range r.ended[:min(len(r.ended), 20)] {
		if e.Elapsed >= 5 {
			fmt.Fprintf(r.out, "slow %4.0f s  %s %s\n", e.Elapsed, strings.TrimPrefix(e.Package, module+"/"), e.Test)
		}
	}
}
