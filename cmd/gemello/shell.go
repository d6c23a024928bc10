package main

import (
	"strings"

	"github.com/gemello/gemello/internal/shellword"
)

// shellQuote makes a text one word of a POSIX shell.
func shellQuote(s string) string { return shellword.Quote(s) }

// shellOperand is shellQuote for an id or a name that ends a printed command. One that begins with
// a hyphen gets "--" before it, so that it is not read as a flag.
func shellOperand(s string) string {
	if strings.HasPrefix(s, "-") {
		return "-- " + shellQuote(s)
	}
	return shellQuote(s)
}
