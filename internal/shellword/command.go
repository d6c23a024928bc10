package shellword

import (
	"slices"
	"strings"
)

// Command is a command line that a message advises, as a list of words. A word may be any text, such as a device ID.
type Command []string

// endOfFlags is printed as "--". It differs from that text, which can also be the value of a flag.
const endOfFlags = "\x00--"

// Gemello returns the command that runs gemello with some arguments.
func Gemello(arguments ...string) Command {
	return append(Command{"gemello"}, arguments...)
}

// With returns a copy of the command that has further flags and their values.
func (c Command) With(arguments ...string) Command {
	end := slices.Index(c, endOfFlags)
	if end < 0 {
		end = len(c)
	}
	return slices.Concat(c[:end], arguments, c[end:])
}

// Operands returns a copy of the command that has further IDs, names or paths. If one of them begins with
// a hyphen, they follow "--" and all flags, so that the device ID --force does not become a flag.
func (c Command) Operands(operands ...string) Command {
	looksLikeFlag := func(word string) bool { return strings.HasPrefix(word, "-") }
	if slices.ContainsFunc(operands, looksLikeFlag) && !slices.Contains(c, endOfFlags) {
		return slices.Concat(c, Command{endOfFlags}, operands)
	}
	return slices.Concat(c, operands)
}

// String returns the line that a POSIX shell splits into the command's words.
func (c Command) String() string {
	quoted := make([]string, len(c))
	for i, word := range c {
		if word == endOfFlags {
			word = "--"
		}
		quoted[i] = Quote(word)
	}
	return strings.Join(quoted, " ")
}
