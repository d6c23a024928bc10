package main

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
)

// results says, for each package and each of its top-level tests, whether the test is done. A
// test is done if it has passed and none of its subtests was skipped. A test cannot have run in a
// smaller form, because internal/dev/lint lets testing.Short do nothing but skip.
type results map[string]map[string]bool

// results returns the outcome of the tests that have ended.
func (r *report) results() results {
	all := results{}
	for _, e := range r.ended {
		if all[e.Package] == nil {
			all[e.Package] = map[string]bool{}
		}
		all[e.Package][e.Test] = e.Action == "pass"
	}
	for _, s := range r.skips {
		if test, _, _ := strings.Cut(s.test, "/"); all[s.pkg] != nil {
			all[s.pkg][test] = false
		}
	}
	return all
}

func (r results) write(name string) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return os.WriteFile(name, text, 0o600)
}

// readResults returns no results if the name or the file is empty.
func readResults(name string) (results, error) {
	if name == "" {
		return nil, nil
	}
	text, err := os.ReadFile(name)
	if err != nil || len(text) == 0 {
		return nil, err
	}
	var r results
	err = json.Unmarshal(text, &r)
	return r, err
}

// without returns the results with all tests of the packages in repeat marked as not done.
func (r results) without(repeat map[string]bool) results {
	left := results{}
	for p, tests := range r {
		left[p] = map[string]bool{}
		for name, done := range tests {
			left[p][name] = done && !repeat[p]
		}
	}
	return left
}

// remaining returns the packages that still have tests to run, and the flags that make go test
// leave out the tests that are done. The flags apply to every package, so they leave out a name only
// if no package needs a test of that name.
func (r results) remaining(packages []string) (left, flags []string) {
	needed := map[string]bool{}
	for _, p := range packages {
		tests, known := r[p]
		if known && !slices.Contains(slices.Collect(maps.Values(tests)), false) {
			continue
		}
		left = append(left, p)
		for name, done := range tests {
			needed[name] = needed[name] || !done
		}
	}
	maps.DeleteFunc(needed, func(_ string, needed bool) bool { return needed })
	if len(needed) > 0 {
		flags = []string{"-skip", "^(" + strings.Join(slices.Sorted(maps.Keys(needed)), "|") + ")$"}
	}
	return left, flags
}
