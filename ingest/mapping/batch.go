package mapping

import (
	"bytes"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/jsonscan"
)

// batch is a JSON payload, cut into the elements that can each name a sensor.
type batch struct {
	elements                 []element
	before, separator, after []byte // the text around and between the documents
}

type element struct {
	text []byte // empty for an empty array, whose outer members must not be lost
	in   *document
}

// document is a line, or a value of a top-level array. It has the text around its elements.
type document struct{ before, after []byte }

// readBatch returns the elements of the array each in all documents. A document without that array is
// one element. A payload that is not JSON has no elements.
func readBatch(text []byte, each string) batch {
	lines := values(text)
	if lines == nil {
		text, _ = jsonscan.NullNonFinite(text)
		lines = values(text)
	}
	b := batch{separator: []byte("\n")}
	if len(lines) == 1 && lines[0][0] == '[' {
		b = batch{before: []byte("["), separator: []byte(","), after: []byte("]")}
		lines = values(lines[0][1 : len(lines[0])-1])
	}
	documents := make([]document, len(lines))
	for i, line := range lines {
		texts := lines[i : i+1]
		if start, end := find(line, 0, each); end > 0 && line[start] == '[' {
			documents[i], texts = document{line[:start+1], line[end-1:]}, values(line[start+1:end-1])
		}
		if texts == nil {
			texts = [][]byte{nil}
		}
		for _, text := range texts {
			b.elements = append(b.elements, element{text, &documents[i]})
		}
	}
	return b
}

// payload returns a payload of the batch's shape that has only the given elements.
func (b *batch) payload(elements []int) []byte {
	last := b.elements[elements[0]]
	out := slices.Concat(b.before, last.in.before, last.text)
	for _, i := range elements[1:] {
		next := b.elements[i]
		if next.in == last.in {
			out = append(out, ',')
		} else {
			out = append(append(append(out, last.in.after...), b.separator...), next.in.before...)
		}
		out, last = append(out, next.text...), next
	}
	return append(append(out, last.in.after...), b.after...)
}

// values returns the JSON values that white space or commas separate, or nil if any value is invalid.
func values(text []byte) (list [][]byte) {
	for len(text) > 0 {
		text = bytes.TrimLeft(text, ", \t\r\n")
		end := jsonscan.Value(text, 0, 0)
		if end == jsonscan.Invalid {
			return nil
		}
		list, text = append(list, text[:end]), text[jsonscan.Space(text, end):]
	}
	return list
}

// nameAt returns the string or the number at a path, or "".
func nameAt(object []byte, path string) string {
	start, end := find(object, 0, path)
	switch first := jsonscan.Peek(object[:end], start); {
	case first == '"':
		return string(jsonscan.AppendUnescaped(make([]byte, 0, 64), object[start+1:end-1]))
	case strings.IndexByte("-0123456789", first) >= 0:
		return string(object[start:end])
	}
	return ""
}

// find returns the offsets of the member at a path in the valid value that begins at i, or zeros. A dot in
// the path also matches a dot in a member's name.
func find(text []byte, i int, path string) (start, end int) {
	if path == "" || jsonscan.Peek(text, i) != '{' {
		return 0, 0
	}
	for i, more := jsonscan.Enter(text, i, '}'); more; i, more = jsonscan.Proceed(text, end, '}') {
		nameEnd := jsonscan.StringEnd(text, i)
		name := jsonscan.AppendUnescaped(make([]byte, 0, 64), text[i+1:nameEnd-1])
		start = jsonscan.Colon(text, nameEnd)
		end = jsonscan.Value(text, start, 0)
		if string(name) == path {
			return start, end
		}
		if below, ok := strings.CutPrefix(path, string(name)+"."); ok && text[start] == '{' {
			return find(text, start, below)
		}
	}
	return 0, 0
}
