package main

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

// The test runs a real go test on a small module, in which a test, a fuzz seed and a leak check fail.
func TestBundledTestsRunAndFailUnderTheirOwnNames(t *testing.T) {
	const head = "package p\nimport \"testing\"\n"
	files := map[string]string{
		"x/a/a.go":          "package p\nconst secret = \"testdata/file\"",
		"x/a/testdata/file": "",
		"x/a/a_test.go": head + `import "os"
			func TestSame(t *testing.T) { t.Parallel(); if _, err := os.Stat(secret); err != nil { t.Fatal(err) } }
			func TestPartly(t *testing.T) { t.Run("slow", func(t *testing.T) { t.Skip("slow") }) }
			func Testify() {}`,
		"x/mixed/a.go":      "package p\nimport _ \"embed\"\n//go:embed data/text\nvar Text string",
		"x/mixed/data/text": "embedded",
		"x/mixed/a_test.go": head + `func TestInside(t *testing.T) { if Text != "embedded" { t.Fail() } }`,
		"x/mixed/b_test.go": `package p_test
			import ("testing"; p "` + module + `/x/mixed")
			func TestOutside(t *testing.T) { if p.Text != "embedded" { t.Fail() } }`,
		"x/b/b_test.go": head + `func TestSame(t *testing.T) { t.Error("planted") }
			func FuzzSeed(f *testing.F) { f.Add(1); f.Fuzz(func(t *testing.T, _ int) { t.Fail() }) }`,
		"x/leak/a_test.go": head + `import "go.uber.org/goleak"
			func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
			func TestLeak(t *testing.T) { go func() { select {} }() }`,
		"x/self/a_test.go": head + `import "os"
			func TestSelf(t *testing.T) { if t.Name() != "TestSelf" { t.Error(os.Args) } }`,
		"x/own/a_test.go": head + `var ready bool
			func TestMain(m *testing.M) { ready = true; m.Run() }
			func TestReady(t *testing.T) { if !ready { t.Fail() } }`,
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile("../../../" + name)
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(text)
	}
	t.Chdir(t.TempDir())
	t.Setenv("FAILURES_FILE", "")
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	var out strings.Builder
	if err := (suite{stdout: &out, stderr: t.Output(), timeout: "5m", passedFile: "passed"}).runQuick(); err == nil {
		t.Error("the run has passed")
	}
	for _, want := range []string{"(3 packages)", " b_test.go:3: planted", "FAIL: Test_x_leak", "unexpected goroutines", "7 passed, 5 failed, 1 skipped"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, &out)
		}
	}
	want := results{
		module + "/x/a":     {"TestSame": true, "TestPartly": false},
		module + "/x/b":     {"TestSame": false, "FuzzSeed": false},
		module + "/x/mixed": {"TestInside": true, "TestOutside": true},
		module + "/x/leak":  {"TestLeak": true},
		module + "/x/self":  {"TestSelf": true},
		module + "/x/own":   {"TestReady": true},
	}
	if got, err := readResults("passed"); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("results: %v, %v, want %v", got, err, want)
	}

	// A second run bundles exactly the tests that are not done, or that must be repeated.
	packages, err := listPackages(t.Output(), "", "./...")
	if err != nil {
		t.Fatal(err)
	}
	plan, err := planBundles(packages, want.without(map[string]bool{module + "/x/mixed": true}))
	if err != nil {
		t.Fatal(err)
	}
	called := regexp.MustCompile(`_x_\w+\.\w+`).FindAllString(plan.drivers[bundlesDir+"/x"], -1)
	const left = "_x_a.TestPartly _x_b.TestSame _x_b.FuzzSeed _x_mixed.TestInside _x_mixed_external.TestOutside"
	if got := strings.Join(called, " "); got != left {
		t.Errorf("the second run has %s, want %s", got, left)
	}
}
