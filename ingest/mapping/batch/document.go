package batch

import (
	"bytes"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/jsonscan"
)

// Document is a JSON object, cut around the elements of one of its members.
type Document struct {
	before, after []byte
	path          string // of that member
}

// Elements returns the elements of the array at a path. It reports false unless the text is a JSON object
// with such an array.
func Elements(text []byte, path string) (_ Document, elements [][]byte, ok bool) {
	documents := values(text)
	if len(documents) != 1 {
		return Document{}, nil, false
	}
	return cutArray(documents[0], path)
}

// cutArray is [Elements] for a valid value.
func cutArray(text []byte, path string) (_ Document, elements [][]byte, ok bool) {
	start, end := find(text, 0, path)
	if end == 0 || text[start] != '[' {
		return Document{}, nil, false
	}
	return Document{text[:start+1], text[end-1:], path}, values(text[start+1 : end-1]), true
}

// Outer returns the document without its elements.
func (d *Document) Outer() []byte {
	return slices.Concat(bytes.TrimSuffix(d.before, []byte(",")), d.after)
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

// member is a member of an object.
type member struct {
	name        string
	text, value []byte // text has the name and the value
}

// members returns the members of a valid value, or nil if the value is no object.
func members(text []byte) (list []member) {
	if jsonscan.Peek(text, 0) != '{' {
		return nil
	}

	end := 0
	for i, more := jsonscan.Enter(text, 0, '}'); more; i, more = jsonscan.Proceed(text, end, '}') {
		nameEnd := jsonscan.StringEnd(text, i)
		start := jsonscan.Colon(text, nameEnd)
		end = jsonscan.Value(text, start, 0)
		list = append(list, member{string(jsonscan.AppendUnescaped(nil, text[i+1:nameEnd-1])), text[i:end], text[start:end]})
	}
	return list
}

// valueAt returns the member at a path in a valid value. The result is empty if there is no such member.
func valueAt(text []byte, path string) []byte {
	start, end := find(text, 0, path)
	return text[start:end]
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

		if below, ok := strings.CutPrefix(path, string(name)+"."); ok {
			if from, to := find(text, start, below); to > 0 {
				return from, to
			}
		}
	}
	return 0, 0
}
