package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const root = "../.."

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestThePagesShowTheRawResults(t *testing.T) {
	texts, err := renderPages(root)
	if err != nil {
		t.Fatal(err)
	}
	for file, want := range texts {
		if read(t, file) != want {
			t.Errorf("a table in %s differs from %s; run go run ./bench/report -saved", file, resultsDir)
		}
	}
}

func TestAPageLinksToEachRawResult(t *testing.T) {
	var all string
	for _, page := range pages() {
		all += read(t, filepath.Join(root, page))
	}
	files, _ := filepath.Glob(filepath.Join(root, resultsDir, "*"))
	for _, file := range files {
		if !strings.Contains(all, resultsDir+"/"+filepath.Base(file)) {
			t.Errorf("no page uses %s; delete the file", file)
		}
	}
}

func TestResultsOfTwoBuildsAreRefused(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, resultsDir), os.DirFS(filepath.Join(root, resultsDir))); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, resultsDir, "twin.txt")
	if err := os.WriteFile(file, []byte(strings.Replace(read(t, file), "build: ", "build: another ", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := readResults(dir); err == nil || !strings.Contains(err.Error(), "twin.txt is not from the same") {
		t.Errorf("got %v", err)
	}
}

func TestABenchmarkThatStandsAloneNamesItsBuild(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, resultsDir), os.DirFS(filepath.Join(root, resultsDir))); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, resultsDir, "meters.txt")
	if err := os.WriteFile(file, []byte(strings.Replace(read(t, file), "build: ", "build: another ", 1)), 0o600); err != nil {
		t.Fatal(err)
	}

	r, err := readResults(dir)
	if err != nil {
		t.Fatal(err)
	}

	tables := r.tables()
	if !strings.Contains(tables["meters"], "from another commit") || strings.Contains(tables["build"], "another") {
		t.Errorf("only the table of meters should name the other build:\n%s\n%s", tables["meters"], tables["build"])
	}
}

func TestATableHasEveryRoundAndAMissingPeerIsAnError(t *testing.T) {
	var r results
	r.add("x", `command: gemello bench x
BenchmarkX/server=gemello 	10	1.2345e+06 msgs/s	3 other
BenchmarkX/server=peer 	10	9960 msgs/s
BenchmarkX/server=gemello/more 	10	1 msgs/s
BenchmarkX/server=gemello 	10	50 msgs/s
BenchmarkX/server=peer 	10	1000 msgs/s
`)
	r.add("y", "BenchmarkX/server=gemello 10 7 msgs/s")
	want := "| | gemello | Peer | gemello ÷ peer |\n|---|---|---|---|\n| Rate | 1,234, 0.050 | 10, 1.0 | 124, 0.050 |\n"
	if got := comparisonTable("peer", r.versus("Rate", "X/server=%s", "peer", "msgs/s", 1e-3)); got != want || r.err() != nil {
		t.Errorf("got\n%s%v, want\n%s", got, r.err(), want)
	}
	if r.versus("Rate", "X/server=%s", "absent", "msgs/s", 1); r.err() == nil {
		t.Error("a peer without results is no error")
	}
}
