package batch

import (
	"slices"

	"github.com/gemello/gemello/internal/jsonscan"
)

// Batch is a JSON payload, cut into elements. It refers to the payload.
type Batch struct {
	Elements                 []Element
	before, separator, after []byte // the text around and between the documents
}

// Element is a part of a batch that can belong to a sensor.
type Element struct {
	// In is the same for the elements of one document.
	In *Document
	// Key is the name of the member whose value the element is, if the batch was read by keys.
	Key string

	value []byte // nil for an empty array, whose outer members must not be lost
	keyed []byte // the key and the value, or nil
	base  *Base  // that holds for the element; nil outside a SenML pack
}

// Read returns the elements of all documents: those of the array each, or with byKeys those of the object each.
// A document without that member is one element. Read reports false if the payload is not JSON.
func Read(text []byte, each string, byKeys bool) (Batch, bool) {
	lines := values(text)
	if lines == nil {
		text, _ = jsonscan.NullNonFinite(text)
		lines = values(text)
	}
	if lines == nil {
		return Batch{}, false
	}

	b := Batch{separator: []byte("\n")}
	if len(lines) == 1 && lines[0][0] == '[' {
		b = Batch{before: []byte("["), separator: []byte(","), after: []byte("]")}
		lines = values(lines[0][1 : len(lines[0])-1])
	}

	documents := make([]Document, len(lines))
	for i, line := range lines {
		if byKeys {
			b.addByKeys(&documents[i], line, each)
		} else {
			b.add(&documents[i], line, each)
		}
	}

	if !byKeys && mayHaveBase(text) {
		b.resolveBases()
	}
	return b, true
}

func (b *Batch) add(in *Document, line []byte, each string) {
	document, elements, ok := cutArray(line, each)
	*in = document
	if !ok {
		b.Elements = append(b.Elements, Element{In: in, value: line})
	} else if elements == nil {
		b.Elements = append(b.Elements, Element{In: in})
	}

	for _, value := range elements {
		b.Elements = append(b.Elements, Element{In: in, value: value})
	}
}

// IsEmpty reports whether the element only stands for a document without elements.
func (e *Element) IsEmpty() bool { return e.value == nil }

// Text returns the string or the number at a path of the element, or "". A SenML record also has the base
// fields of the records before it.
func (e *Element) Text(path string) string {
	if inherited := e.base.Get(path); inherited != nil {
		return textOf(inherited)
	}
	return textOf(valueAt(e.value, path))
}

// Text returns the string or the number at a path of the outer members, or "".
func (d *Document) Text(path string) string { return textOf(valueAt(d.Outer(), path)) }

func textOf(value []byte) string {
	switch first := jsonscan.Peek(value, 0); {
	case first == '"':
		return string(jsonscan.AppendUnescaped(make([]byte, 0, 64), value[1:len(value)-1]))
	case first == '-', first-'0' <= 9:
		return string(value)
	}
	return ""
}

// Repeats returns how many bytes a payload needs for what the element shares with other elements. previous is
// the element before it in that payload, or nil.
func (e *Element) Repeats(previous *Element) (size int) {
	if previous == nil || previous.In != e.In || e.keyed != nil {
		size = len(e.In.before) + len(e.In.after)
	}

	for _, m := range e.inherited(previous) {
		size += len(m.name) + len(m.value) + len(`"":,`)
	}
	return size
}

// Payload returns a payload of the batch's shape that has only the elements with some ascending indexes.
func (b *Batch) Payload(elements []int) []byte {
	out := slices.Clone(b.before)

	var last *Element
	for _, i := range elements {
		next := &b.Elements[i]
		switch {
		case last == nil:
			out = append(out, next.In.before...)
		case next.In == last.In:
			out = append(out, ',')
		default:
			out = append(append(append(out, last.In.after...), b.separator...), next.In.before...)
		}

		out = next.appendTo(out, last)
		last = next
	}
	return append(append(out, last.In.after...), b.after...)
}

// appendTo appends the element, with the base fields that the previous element of the payload does not pass on.
func (e *Element) appendTo(out []byte, previous *Element) []byte {
	if e.keyed != nil {
		return append(out, e.keyed...)
	}

	inherited := e.inherited(previous)
	if inherited == nil {
		return append(out, e.value...)
	}

	out = append(out, '{')
	for _, m := range inherited {
		out = append(append(append(out, `"`+m.name+`":`...), m.value...), ',')
	}
	return append(out, e.value[1:]...)
}
