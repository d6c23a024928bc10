package cli

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode"

	"golang.org/x/text/width"
)

// hangingIndent begins the further lines of a paragraph that is too long for the window.
const hangingIndent = "  "

// TerminalWidth returns the number of columns of the window that shows w, or 0 if w is a pipe or a file.
func TerminalWidth(w io.Writer) int {
	switch w := w.(type) {
	case *os.File:
		return windowColumns(w)
	case *besideProgress:
		return TerminalWidth(w.to)
	case interface{ Columns() int }:
		return w.Columns()
	}
	return 0
}

// Buffer is a buffered writer for which [TerminalWidth] still finds the window.
type Buffer struct {
	*bufio.Writer
	to io.Writer
}

// NewBuffer returns a buffer in front of w.
func NewBuffer(w io.Writer) Buffer { return Buffer{Writer: bufio.NewWriter(w), to: w} }

// Columns returns the width of the window behind the buffer.
func (b Buffer) Columns() int { return TerminalWidth(b.to) }

// PrintWrapped prints like fmt.Fprintf. On a terminal, it wraps each line to the window.
func PrintWrapped(w io.Writer, format string, args ...any) {
	_, _ = io.WriteString(w, Wrap(fmt.Sprintf(format, args...), TerminalWidth(w), hangingIndent))
}

// Wrap breaks each line of a text at spaces, so that none is wider than columns. A further line begins with
// the spaces that its first line began with, and then with indent. If columns is 0, the text is unchanged.
func Wrap(text string, columns int, indent string) string {
	if columns <= 0 {
		return text
	}

	lines := strings.Split(text, "\n")
	for i, line := range lines {
		words := strings.TrimLeft(line, " ")
		margin := line[:len(line)-len(words)]
		lines[i] = wrapLine(margin, words, columns, margin+indent)
	}
	return strings.Join(lines, "\n")
}

// wrapLine wraps words, which follow a prefix that is never broken.
func wrapLine(prefix, words string, columns int, indent string) string {
	var b strings.Builder
	for {
		head, rest := cutAt(words, columns-displayWidth(prefix))
		b.WriteString(prefix + head)
		if rest == "" {
			return b.String()
		}

		b.WriteByte('\n')
		prefix, words = indent, rest
	}
}

// cutAt returns the words that fit into columns, and the rest. A longer word is broken after a comma or
// a slash if it has one. The head has at least one character, so that wrapping ends in any window.
func cutAt(text string, columns int) (head, rest string) {
	used, afterWord, afterPart := 0, 0, 0
	for i, r := range text {
		if r == ' ' {
			afterWord = i
		}

		used += runeWidth(r)
		if used > columns && i > 0 {
			end := cmp.Or(afterWord, afterPart, i)
			return strings.TrimRight(text[:end], " "), strings.TrimLeft(text[end:], " ")
		}

		if r == ',' || r == '/' {
			afterPart = i + 1
		}
	}
	return text, ""
}

// displayWidth returns the number of columns that a terminal uses for a text.
func displayWidth(text string) int {
	columns := 0
	for _, r := range text {
		columns += runeWidth(r)
	}
	return columns
}

func runeWidth(r rune) int {
	if r <= unicode.MaxASCII {
		return 1
	}
	if unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf) { // accents and joiners
		return 0
	}
	if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
		return 2
	}
	return 1
}
