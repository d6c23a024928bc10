package main

import (
	"regexp"
	"slices"
	"strings"
)

const wildcard = "…"

var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)`)

// warning finds the warnings of a command, and those in the log of a node.
var warning = regexp.MustCompile(`\bwarning\)?: |level=(WARN|ERROR) `)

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

// hiddenWarnings returns the warnings in a command's output that no warning on the page matches.
func hiddenWarnings(shown, output string) (hidden []string) {
	onPage := warningsIn(shown)
	for _, line := range warningsIn(output) {
		if !slices.ContainsFunc(onPage, func(pattern string) bool { return matches(pattern, line) }) {
			hidden = append(hidden, line)
		}
	}
	return hidden
}

func warningsIn(text string) []string {
	return slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool { return !warning.MatchString(line) })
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
