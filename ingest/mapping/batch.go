package mapping

import (
	"bytes"
	"strings"

	"github.com/gemello/gemello/internal/jsonscan"
)

// batch is a JSON payload, cut into the elements that can each name a sensor. The payload is an array of
// documents, or documents in a row. A document without the array Spec.Each is one element.
type batch struct {
	opening, separator, closing string // around and between the documents
	elements                    []element
}

type element struct {
	text          []byte
	document      int    // the same for the elements of one document
	before, after []byte // the document's text around all of its elements
}

// readBatch cuts a payload into elements. A payload that is not JSON has none.
func readBatch(text []byte, each string) batch {
	b, documents := batch{separator: "\n"}, values(text)
	if documents == nil {
		text, _ = jsonscan.NullNonFinite(text)
		documents = values(text)
	}
	if len(documents) == 1 && documents[0][0] == '[' {
		b, documents = batch{opening: "[", separator: ",", closing: "]"}, elementsOf(documents[0])
	}
	for number, document := range documents {
		start, end := find(document, 0, each)
		elements := elementsOf(document[start:end])
		for _, text := range elements {
			b.elements = append(b.elements, element{text, number, document[:start+1], document[end-1:]})
		}
		if elements == nil {
			b.elements = append(b.elements, element{text: document, document: number})
		}
	}
	return b
}

// payload returns a payload of the batch's shape that has only the given elements.
func (b *batch) payload(elements []int) []byte {
	last := b.elements[elements[0]]
	out := append(append([]byte(b.opening), last.before...), last.text...)
	for _, i := range elements[1:] {
		e := b.elements[i]
		if e.document == last.document {
			out = append(out, ',')
		} else {
			out = append(append(append(out, last.after...), b.separator...), e.before...)
		}
		out, last = append(out, e.text...), e
	}
	return append(append(out, last.after...), b.closing...)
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

func elementsOf(value []byte) [][]byte {
	if jsonscan.Peek(value, 0) != '[' {
		return nil
	}
	return values(value[1 : len(value)-1])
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
