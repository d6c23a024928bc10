package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// allowedSkips is the set of tests that may be skipped, as "PACKAGE TEST".
type allowedSkips map[string]bool

func readAllowedSkips() (allowedSkips, error) {
	text, err := os.ReadFile(allowedSkipsFile)
	if err != nil {
		return nil, err
	}
	allowed, err := parseAllowedSkips(module, string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", allowedSkipsFile, err)
	}
	return allowed, nil
}

// parseAllowedSkips reads lines of the form "PACKAGE TEST REASON", in which PACKAGE is
// relative to the module. Blank lines and lines that begin with # are ignored.
func parseAllowedSkips(module, text string) (allowedSkips, error) {
	allowed := allowedSkips{}
	for i, line := range strings.Split(text, "\n") {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		if len(fields) < 3 {
			return nil, fmt.Errorf("line %d: write the package, the test and the reason for the skip", i+1)
		}
		allowed[module+"/"+fields[0]+" "+fields[1]] = true
	}
	return allowed, nil
}

// unlisted returns the skips that are not allowed.
func (a allowedSkips) unlisted(skips []skip) []skip {
	return slices.DeleteFunc(slices.Clone(skips), func(s skip) bool { return a[s.pkg+" "+s.test] })
}
