package unwrap

import (
	"bytes"
	"maps"
	"slices"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// object has the members of a JSON object as they were written, because a text field keeps a number's spelling.
type object map[string][]byte

// parse returns nil unless a text is a JSON object.
func parse(text []byte) object {
	o := object{}
	if new(jsontext.MemberReader).Read(text, func(name, json, _ []byte) { o[string(name)] = json }) != nil {
		return nil
	}
	return o
}

// first returns the first of some members that has a value other than null, or nil.
func (o object) first(names ...string) []byte {
	for _, name := range names {
		if json := o[name]; json != nil && string(json) != "null" {
			return json
		}
	}
	return nil
}

func (o object) has(names ...string) bool { return o.first(names...) != nil }

// text returns the object as JSON, without the members that are nil.
func (o object) text() []byte {
	text := []byte{'{'}
	for _, name := range slices.Sorted(maps.Keys(o)) {
		if o[name] != nil {
			text = append(jsontext.AppendQuoted(text, name), ':')
			text = append(append(text, o[name]...), ',')
		}
	}
	return append(bytes.TrimSuffix(text, []byte(",")), '}')
}

// textOf returns the content of a string, and any other value as it was written.
func textOf(json []byte) string {
	if v, _ := jsontext.Parse(json); v.Kind() == windows.String {
		return v.Str()
	}
	return string(json)
}
