package shellword

import "strings"

// Command is a command line that a message advises, as a list of words. A word may be any text, such as a device ID.
type Command []string

// Gemello returns the command that runs gemello with some arguments.
func Gemello(arguments ...string) Command {
	return append(Command{"gemello"}, arguments...)
}

// With returns a copy of the command that has further arguments.
func (c Command) With(arguments ...string) Command {
	return append(c[:len(c):len(c)], arguments...)
}

// String returns the line that a POSIX shell splits into the command's words.
func (c Command) String() string {
	quoted := make([]string, len(c))
	for i, word := range c {
		quoted[i] = Quote(word)
	}
	return strings.Join(quoted, " ")
}
