package regexcost

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"strconv"
	"strings"
	"unicode/utf8"
)

const (
	classCost = 100 // of a Unicode class
	// The parser looks up the other case of each character of a range, up to about lastFolded.
	lastFolded, foldsPerUnit = 0x1ffff, 128
	// maxBytes and maxCost are the limits of [Compile].
	maxBytes, maxCost = 2048, 20_000
)

// Parsing estimates the cost of a pattern's character classes without parsing the pattern. One unit
// costs about as much as compiling an instruction.
func Parsing(pattern string) int {
	cost := classCost * (strings.Count(pattern, `\p`) + strings.Count(pattern, `\P`))
	_, rest, _ := strings.Cut(pattern, "[")
	for rest != "" {
		_, rest, _ = strings.Cut(rest, "-")
		last, size := utf8.DecodeRuneInString(rest)
		if digits, escaped := strings.CutPrefix(rest, `\x{`); escaped {
			digits = digits[:len(digits)-len(strings.TrimLeft(digits, "0123456789abcdefABCDEF"))]
			n, _ := strconv.ParseInt(digits, 16, 32) // the parser reports a malformed escape
			last = rune(n)
		}
		if size > 0 {
			cost += int(min(last, lastFolded)) / foldsPerUnit
		}
	}
	return cost
}

// Size counts the instructions of a parsed pattern without compiling it. It returns at most limit+1.
func Size(re *syntax.Regexp, limit int) int {
	size := 1
	if re.Op == syntax.OpLiteral {
		size = len(re.Rune)
	}
	for _, sub := range re.Sub {
		size += Size(sub, limit)
	}
	if re.Op == syntax.OpRepeat {
		size = 1 + (size-1)*max(re.Min, re.Max, 1)
	}
	return min(size, limit+1)
}

// Compile is [regexp.Compile] for a pattern that selects names or lines. It refuses a costly pattern.
func Compile(pattern string) (*regexp.Regexp, error) {
	if len(pattern) <= maxBytes && Parsing(pattern) <= maxCost {
		tree, err := syntax.Parse(pattern, syntax.Perl)
		if err != nil {
			return nil, err
		}
		if Size(tree, maxCost) <= maxCost {
			return regexp.Compile(pattern)
		}
	}
	return nil, fmt.Errorf("the pattern %.40q is too large; use fewer repetitions and character classes", pattern)
}
