package main

import (
	"regexp"
	"strings"
)

const wildcard = "…"

var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)`)

// matches reports whether a command's output fits the output that a page shows.
func matches(shown, output string) bool {
	var pattern strings.Builder
	for line := range strings.Lines(normalize(shown)) {
		if line == wildcard+"\n" {
			pattern.WriteString(`(?:.*\n)*`)
		} else {
			pattern.WriteString(strings.ReplaceAll(regexp.QuoteMeta(line), wildcard, ".*"))
		}
	}
	return regexp.MustCompile(`\A` + pattern.String() + `\z`).MatchString(normalize(output))
}

// normalize removes what may differ between two runs: times, and the width of columns.
func normalize(text string) string {
	var out strings.Builder
	for line := range strings.Lines(timestamp.ReplaceAllString(text, "<time>")) {
		if words := strings.Fields(line); len(words) > 0 {
			out.WriteString(strings.Join(words, " ") + "\n")
		}
	}
	return out.String()
}
