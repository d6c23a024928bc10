package main

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestPackagesWithGoroutinesAreDerivedFromTheSource(t *testing.T) {
	dir := t.TempDir()
	for name, body := range map[string]string{"plain.go": "", "go.go": "go f()", "group.go": "g.Go(f)", "timer.go": "time.AfterFunc(0, f)"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("package p\nfunc f() {"+body+"}"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	packages := []goPackage{
		{ImportPath: "indirect", Imports: []string{"direct"}},
		{ImportPath: "direct", Imports: []string{"statement"}},
		{ImportPath: "statement", GoFiles: []string{"plain.go", "go.go"}},
		{ImportPath: "group", GoFiles: []string{"group.go"}},
		{ImportPath: "timer", GoFiles: []string{"timer.go"}},
		{ImportPath: "locks", Imports: []string{"sync"}},
		{ImportPath: "tests", XTestGoFiles: []string{"go.go"}},
		{ImportPath: "test-import", TestImports: []string{"indirect"}},
		{ImportPath: "pure", GoFiles: []string{"plain.go"}, Imports: []string{"strings", "tests", "locks"}},
	}
	for i := range packages {
		packages[i].Dir = dir
	}
	concurrent, err := withGoroutines(packages)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"direct", "group", "indirect", "locks", "statement", "test-import", "tests", "timer"}
	if got := slices.Sorted(maps.Keys(concurrent)); !slices.Equal(got, want) {
		t.Errorf("packages with goroutines: %v, want %v", got, want)
	}
}

func TestTheReportShowsResultsAndFailuresAndFindsUnlistedSkips(t *testing.T) {
	const events = `{"Action":"build-output","Output":"c.go:1: undefined: x\n"}
{"Action":"output","Package":"m/a","Test":"TestGood","Output":"    noise\n"}
{"Action":"output","Package":"m/b","Test":"TestBad","Output":"=== RUN   TestBad\n"}
{"Action":"output","Package":"m/b","Test":"TestBad","Output":"    got 1, want 2\n"}
{"Action":"pass","Package":"m/a","Test":"TestGood"}
{"Action":"fail","Package":"m/b","Test":"TestBad","Elapsed":7}
{"Action":"skip","Package":"m/a","Test":"TestListed"}
{"Action":"output","Package":"m/a","Test":"TestListed/sub","Output":"    needs a tool\n"}
{"Action":"output","Package":"m/a","Test":"TestListed/sub","Output":"--- SKIP: TestListed/sub (0.00s)\n"}
{"Action":"skip","Package":"m/a","Test":"TestListed/sub"}
{"Action":"output","Package":"m/a","Output":"PASS\n"}
{"Action":"output","Package":"m/a","Output":"ok  \tm/a\t0.1s\n"}
{"Action":"pass","Package":"m/a"}
{"Action":"output","Package":"m/b","Test":"TestGood","Output":"    noise\n"}
{"Action":"pass","Package":"m/b","Test":"TestGood"}
{"Action":"output","Package":"m/b","Test":"TestHangs","Output":"panic: test timed out\n"}
{"Action":"output","Package":"m/b","Output":"FAIL\tm/b\t9.0s\n"}
{"Action":"fail","Package":"m/b"}
{"Action":"output","Package":"m/d","Output":"?   \tm/d\t[no test files]\n"}
{"Action":"skip","Package":"m/d"}
not an event`
	var out strings.Builder
	r := newReport(&out)
	if err := r.read(strings.NewReader(events)); err != nil {
		t.Fatal(err)
	}
	want := "c.go:1: undefined: x\nok  \tm/a\t0.1s\n    got 1, want 2\npanic: test timed out\nFAIL\tm/b\t9.0s\n?   \tm/d\t[no test files]\nnot an event"
	if out.String() != want || r.passed != 2 || r.failed != 1 {
		t.Errorf("%d passed, %d failed, output:\n%s\nwant 2, 1 and:\n%s", r.passed, r.failed, &out, want)
	}
	if got, want := strings.Join(r.failures, ""), "    got 1, want 2\npanic: test timed out\nFAIL\tm/b\t9.0s\n"; got != want {
		t.Errorf("failures:\n%s\nwant:\n%s", got, want)
	}
	out.Reset()
	r.printSlowest()
	if want := "slow    7 s  m/b TestBad\n"; out.String() != want {
		t.Errorf("slowest tests: %q, want %q", &out, want)
	}

	allowed, err := parseAllowedSkips("m", "# comment\n\na TestListed run by hand\nb TestListed/sub another package\n")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := allowed.unlisted(r.skips), []skip{{"m/a", "TestListed/sub", "needs a tool"}}; !slices.Equal(got, want) {
		t.Errorf("unlisted skips: %v, want %v", got, want)
	}
}

func TestAnAllowedSkipNeedsAReason(t *testing.T) {
	if _, err := parseAllowedSkips("m", "\na TestListed\n"); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("error %v, want one that names line 2", err)
	}
}

func TestAFullRunLeavesOutOnlyTheTestsThatAreDone(t *testing.T) {
	r := newReport(nil)
	for _, line := range []string{
		"pass done TestA", "pass slow TestB", "skip slow TestSlow", "pass slow TestSameName", "fail slow TestFails",
		"skip partly TestC/sub", "pass partly TestC", "pass partly TestD", "pass raced TestSameName",
	} {
		f := strings.Fields(line)
		r.add(event{Action: f[0], Package: f[1], Test: f[2]})
	}
	file := filepath.Join(t.TempDir(), "passed")
	if err := r.results().write(file); err != nil {
		t.Fatal(err)
	}
	earlier, err := readResults(file)
	if err != nil {
		t.Fatal(err)
	}
	packages := []string{"done", "slow", "partly", "raced", "unknown"}
	left, flags := earlier.without(map[string]bool{"raced": true}).remaining(packages)
	if !slices.Equal(left, packages[1:]) || !slices.Equal(flags, []string{"-skip", "^(TestB|TestD)$"}) {
		t.Errorf("the packages %v run with the flags %v", left, flags)
	}
	if left, flags := results(nil).remaining(packages); !slices.Equal(left, packages) || flags != nil {
		t.Errorf("without results, the packages %v run with the flags %v", left, flags)
	}
}

func TestTimesAreSplitIntoCompilingLinkingAndRunning(t *testing.T) {
	const graph = `[{"Mode":"build","CmdUser":3000000000,"CmdSys":1000000000},{"Mode":"link","CmdUser":2000000000},{"Mode":"link"},{"Mode":"test run"}]`
	const want = "time: 6 s elapsed, 11 s of CPU: compiling 4 s, linking 2 s (1 binaries), running 5 s"
	if got := describeTimes([]byte(graph), 6*time.Second, 11*time.Second); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
