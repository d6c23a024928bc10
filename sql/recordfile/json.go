package recordfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/textfile"
)

// beginsAsJSON reports whether the first thing in a text, after comments, is an object or an array.
func beginsAsJSON(text []byte) bool {
	start := bytes.TrimSpace(textfile.RelaxJSON(text))
	return len(start) > 0 && (start[0] == '{' || start[0] == '[')
}

// jsonCursor walks over the values of a text and counts its lines.
type jsonCursor struct {
	text []byte
	at   int
	line int
}

// skipTo moves forward to an offset.
func (c *jsonCursor) skipTo(to int) {
	c.line += bytes.Count(c.text[c.at:to], []byte("\n"))
	c.at = to
}

// next moves over blanks and commas, and reports whether there is more text.
func (c *jsonCursor) next() bool {
	c.skipTo(len(c.text) - len(bytes.TrimLeft(c.text[c.at:], " \t\r\n,")))
	return c.at < len(c.text)
}

// valueEnd returns where the value at the cursor ends, judged by its brackets and quotation
// marks alone.
func (c *jsonCursor) valueEnd() int {
	depth := 0
	for at := c.at; at < len(c.text); at++ {
		switch c.text[at] {
		case '"':
			at += textfile.JSONStringLength(c.text[at:]) - 1
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth <= 0 {
				return at + 1
			}
		case ',', '\n':
			if depth == 0 {
				return at
			}
		}
	}
	return len(c.text)
}

// broken says why the text from the cursor to end is not JSON.
func (c *jsonCursor) broken(end int) error {
	value := bytes.TrimRight(c.text[c.at:end], " \t\r\n")
	wrong, ok := errors.AsType[*textfile.JSONError](textfile.CheckJSON(value))
	if !ok {
		return errorInLine(c.line, "invalid JSON")
	}
	within := ""
	if wrong.Line == 1 {
		wrong.Column += utf8.RuneCount(c.text[bytes.LastIndexByte(c.text[:c.at], '\n')+1 : c.at])
	} else if value[0] == '{' {
		within = fmt.Sprintf(", in the record that starts in line %d", c.line)
	}
	return errorInLine(c.line+wrong.Line-1, "invalid JSON at column %d%s: %s", wrong.Column, within, wrong.Cause)
}

// splitJSON finds the records of a text: the items of one array, or values one after the other,
// with or without line ends and commas between them. Comments and last commas are ignored.
//
// What is not JSON is an error. With KeepBroken, each line from there on is a record instead.
func splitJSON(text []byte, o Options) (Records, error) {
	c := jsonCursor{text: textfile.RelaxJSON(text), line: 1}
	var all Records
	for c.next() && !o.enough(&all) {
		end := c.valueEnd()
		if value := c.text[c.at:end]; json.Valid(value) {
			all.add(value, c.line)
			c.skipTo(end)
			continue
		}
		if !o.KeepBroken {
			return Records{}, c.broken(end)
		}
		for line := range bytes.Lines(c.text[c.at:]) {
			if line = bytes.TrimSpace(line); len(line) > 0 {
				all.add(line, c.line)
			}
			c.line++
		}
		return all, nil
	}
	if len(all.Texts) != 1 || all.Texts[0][0] != '[' {
		return all, nil
	}
	array := all.Texts[0]
	c, all = jsonCursor{text: array[1 : len(array)-1], line: all.Lines[0]}, Records{}
	for c.next() && !o.enough(&all) {
		end := c.valueEnd()
		all.add(c.text[c.at:end], c.line)
		c.skipTo(end)
	}
	return all, nil
}
