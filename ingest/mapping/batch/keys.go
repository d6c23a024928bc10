package batch

import (
	"bytes"
	"slices"
	"strings"
)

// addByKeys adds the members of the object each as elements. Without each, the document's own objects and arrays
// are the elements, because its other members, such as a time, describe all of them.
func (b *Batch) addByKeys(in *Document, line []byte, each string) {
	start, end := find(line, 0, each)
	found := members(line[start:end])
	*in = Document{line[:start+1], line[max(end-1, 0):], each}

	if each == "" {
		*in = Document{before: []byte("{"), after: []byte("}")}
		for _, m := range members(line) {
			if m.value[0] == '{' || m.value[0] == '[' {
				found = append(found, m)
			} else {
				in.before = append(append(in.before, m.text...), ',')
			}
		}
	}

	if found == nil && end > 0 && line[start] == '{' { // a gateway that hears no sensor
		b.Elements = append(b.Elements, Element{In: in})
	} else if found == nil {
		*in = Document{}
		b.Elements = append(b.Elements, Element{In: in, value: line})
	}
	for _, m := range found {
		b.Elements = append(b.Elements, Element{In: in, Key: m.name, value: m.value, keyed: m.text})
	}
}

// Unkeyed is like [Batch.Payload], but each element that has a key becomes a document of its own, so that all
// sensors send the same paths:
//
//	{"time":1,"d":{"gw":"x","tags":{"A":{"t":21}}}}  gives  {"t":21,"gw":"x","time":1}
//
// Of two members with one name, the inner member stays. An element that is no object becomes the member value.
func (b *Batch) Unkeyed(elements []int) []byte {
	documents := make([][]byte, len(elements))
	for n, i := range elements {
		documents[n] = b.Elements[i].unkeyed()
	}
	return slices.Concat(b.before, bytes.Join(documents, b.separator), b.after)
}

func (e *Element) unkeyed() []byte {
	if e.keyed == nil {
		return e.value
	}

	own := members(e.value)
	if e.value[0] != '{' {
		own = []member{{name: "value", text: append([]byte(`"value":`), e.value...)}}
	}

	var texts [][]byte
	taken := map[string]bool{}
	for _, m := range append(own, around(e.In.Outer(), e.In.path)...) {
		if !taken[m.name] {
			texts = append(texts, m.text)
			taken[m.name] = true
		}
	}
	return slices.Concat([]byte("{"), bytes.Join(texts, []byte(",")), []byte("}"))
}

// around returns the members beside a path on all of its levels, beginning with the innermost level.
func around(object []byte, path string) []member {
	var inner, outer []member
	for _, m := range members(object) {
		below, isPrefix := strings.CutPrefix(path, m.name+".")
		if isPrefix && len(valueAt(m.value, below)) > 0 {
			inner = around(m.value, below)
		} else if m.name != path || path == "" {
			outer = append(outer, m)
		}
	}
	return append(inner, outer...)
}
