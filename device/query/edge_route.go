package query

import (
	"regexp"
	"strings"
	"sync"
)

// ParseEdgeRoute reads the condition of a route on an edge gateway. It is ParseRoute with three
// additions from Azure IoT Edge:
//
//	{$name}   the system property; unlike $name, never an application property of that name
//	a || b    joins two strings, and binds like +
//	a ?? b    a, or b if a is undefined; binds more loosely than OR
func ParseEdgeRoute(text string) (*Route, error) { return parseRoute(text, true) }

// bracedName matches a string, which must stay as it is, or a system property in braces.
var bracedName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|\{\$[\w.-]+\}`)
})

// withoutBraces replaces the braces of {$name} with spaces, so that errors keep their positions.
func withoutBraces(condition string) string {
	if !strings.Contains(condition, "{$") {
		return condition
	}
	return bracedName().ReplaceAllStringFunc(condition, func(match string) string {
		if match[0] != '{' {
			return match
		}
		return " " + match[1:len(match)-1] + " "
	})
}

// maxJoined limits the result of || in bytes. Each || copies its left operand, so a long chain over
// a large body would otherwise copy gigabytes for one message.
const maxJoined = 64 << 10

// concat joins two strings. The result is undefined for other types, or if it exceeds maxJoined.
func concat(a, b Value) Value {
	if a.kind != String || b.kind != String || len(a.str)+len(b.str) > maxJoined {
		return Value{}
	}
	return OfString(a.str + b.str)
}
