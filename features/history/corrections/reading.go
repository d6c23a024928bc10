package corrections

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/jsontext"
)

// reading is a [device.Reading] whose members can be changed. As in queries, names ignore case.
type reading struct {
	device.Reading
	members object
}

type object []member

type member struct {
	name    string
	value   json.RawMessage
	isField bool // of the device's type
}

func readingOf(r device.Reading) *reading {
	members := objectOf(r.JSON)
	for i := range members {
		members[i].isField = r.FirstField > 0 && i+1 >= r.FirstField
	}
	return &reading{Reading: r, members: members}
}

// objectOf returns nil for a value that is no object.
func objectOf(text []byte) (members object) {
	var reader jsontext.MemberReader
	err := reader.Read(text, func(name, value, _ []byte) {
		members = append(members, member{name: string(name), value: slices.Clone(value)})
	})
	if err != nil {
		return nil
	}
	return members
}

func (r *reading) get(name string) json.RawMessage { return r.members.get(name) }

func (r *reading) fields() object {
	return slices.DeleteFunc(slices.Clone(r.members), func(m member) bool { return !m.isField })
}

// has reports whether the reading has a value for a name, or had one that was unfit.
func (r *reading) has(name string) bool { return r.get(name) != nil || r.IsUnfit(name) }

// set gives a field its value, or removes the field. Either way, the field is not unfit afterwards.
func (r *reading) set(f Field) {
	r.members = r.members.with(f.Name, f.Value, len(r.Type) > 0 || r.FirstField > 0)

	if r.IsUnfit(f.Name) {
		unfit := slices.DeleteFunc(slices.Collect(r.UnfitFields()), func(name string) bool { return strings.EqualFold(name, f.Name) })
		r.Unfit = nil
		if len(unfit) > 0 {
			r.Unfit, _ = json.Marshal(unfit) // strings always encode
		}
	}
}

func (r *reading) encode() device.Reading {
	out := r.Reading
	out.JSON = r.members.json()
	out.FirstField = slices.IndexFunc(r.members, func(m member) bool { return m.isField }) + 1
	return out
}

// find returns the index of the member that has a name, or -1. If the name is a path into that member, such as
// gps.lat, rest is the remaining path. Of two members with one name, queries read the last.
func (o object) find(name string) (index int, rest string) {
	for i, m := range slices.Backward(o) {
		if strings.EqualFold(m.name, name) {
			return i, ""
		}
	}

	first, rest, isPath := strings.Cut(name, ".")
	if !isPath || rest == "" {
		return -1, ""
	}
	if i, _ := o.find(first); i >= 0 && o[i].value[0] == '{' {
		return i, rest
	}
	return -1, ""
}

func (o object) get(name string) json.RawMessage {
	i, rest := o.find(name)
	switch {
	case i < 0:
		return nil
	case rest != "":
		return objectOf(o[i].value).get(rest)
	}
	return o[i].value
}

// with sets a member, or removes it if value is nil. isField describes a new member.
func (o object) with(name string, value json.RawMessage, isField bool) object {
	i, rest := o.find(name)
	switch {
	case rest != "":
		o[i].value = objectOf(o[i].value).with(rest, value, false).json()
	case value == nil:
		return slices.DeleteFunc(o, func(m member) bool { return strings.EqualFold(m.name, name) })
	case i < 0:
		return append(o, member{name: name, value: value, isField: isField})
	default:
		o[i].value = value
	}
	return o
}

func (o object) json() []byte {
	text := []byte{'{'}
	for i, m := range o {
		if i > 0 {
			text = append(text, ',')
		}
		text = append(append(jsontext.AppendQuoted(text, m.name), ':'), m.value...)
	}
	return append(text, '}')
}
