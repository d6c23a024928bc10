package mapping

import (
	"bytes"
	"strings"

	"github.com/gemello/gemello/internal/jsonscan"
)

// batch is a JSON payload, cut into the elements that can each name a sensor.
type batch struct {
	elements                 [][]byte
	before, separator, after []byte // the text around and between the elements
}

// readBatch returns the elements of a top-level array or of the array each, and otherwise the payload's
// lines. A payload that is not JSON has no elements.
func readBatch(text []byte, each string) batch {
	lines := values(text)
	if lines == nil {
		text, _ = jsonscan.NullNonFinite(text)
		lines = values(text)
	}
	if len(lines) == 1 {
		whole, start, end := lines[0], 0, len(lines[0])
		if whole[0] == '{' {
			start, end = find(whole, 0, each)
		}
		if whole[start] == '[' {
			return batch{values(whole[start+1 : end-1]), whole[:start+1], []byte(","), whole[end-1:]}
		}
	}
	return batch{elements: lines, separator: []byte("\n")}
}

// payload returns a payload of the batch's shape that has only the given elements.
func (b *batch) payload(elements []int) []byte {
	out := append(bytes.Clone(b.before), b.elements[elements[0]]...)
	for _, i := range elements[1:] {
		out = append(append(out, b.separator...), b.elements[i]...)
	}
	return append(out, b.after...)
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
	if path == "" || text[i] != '{' {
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
