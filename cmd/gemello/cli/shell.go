package cli

import (
	"strings"

	"github.com/gemello/gemello/internal/shellword"
)

// ShellQuote makes a text one word of a POSIX shell.
func ShellQuote(s string) string { return shellword.Quote(s) }

// ShellOperand is ShellQuote for an id or a name that ends a printed command. One that begins with
// a hyphen gets "--" before it, so that it is not read as a flag.
func ShellOperand(s string) string {
	if strings.HasPrefix(s, "-") {
		return "-- " + ShellQuote(s)
	}
	return ShellQuote(s)
}
