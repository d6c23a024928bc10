package yamlerror

import (
	"fmt"
	"regexp"
	"strings"
)

var (
	// needsQuotes matches a value that begins like a list or a quoted string and then goes on, such as
	// the condition [DS18B20-1].Temperature > 30.
	needsQuotes = regexp.MustCompile(`^[ -]*\w+: +(\[[^\[\]"']*\]|"[^"\\]*"|'[^']*') *[^\s#,\]}']`)
	// opensBlock matches the line before a block scalar, and captures the indentation of its key.
	opensBlock = regexp.MustCompile(`^([ -]*)\w+: +[|>]`)
)

// Hint returns advice to append to the error for a text that is not valid YAML, or "" if it has none.
// The advice begins with a semicolon.
func Hint(text []byte) string {
	block := "" // the least indentation of the current block scalar, whose lines may contain anything
	for i, line := range strings.Split(string(text), "\n") {
		if block != "" && strings.HasPrefix(line, block) || strings.Trim(line, " \r") == "" {
			continue
		}
		block = ""
		if m := opensBlock.FindStringSubmatch(line); m != nil {
			block = strings.Repeat(" ", len(m[1])+1)
		}
		if mistake := mistakeIn(line); mistake != "" {
			return fmt.Sprintf("; line %d %s", i+1, mistake)
		}
	}
	return ""
}

func mistakeIn(line string) string {
	switch {
	case strings.HasPrefix(strings.TrimLeft(line, " "), "\t"):
		return "is indented with a tab: use spaces instead"
	case strings.Contains(line, "\u00a0"):
		return "contains a non-breaking space: replace it with a normal space"
	case strings.HasPrefix(line, "```"):
		return "is a Markdown code fence: remove it"
	case needsQuotes.MatchString(line):
		return "has a value that begins with a bracket or a quotation mark: put the whole value in quotes"
	}
	return ""
}
