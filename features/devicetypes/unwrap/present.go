package unwrap

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/features/devicetypes/definition"
)

// Present finds the present values beside a log. Meters send them in frames such as this one:
//
//	{"temperature": 30, "history": [{"temperature": 4}, {"temperature": 5}]}
//
// An element's own temperature hides the 30, so no element would have that value.
type Present struct {
	// Reads has, for each field, the members that the field reads, in lower case.
	Reads [][]string
	// Pairs are those of the driver, or nil. A pair hides the member of its name.
	Pairs *definition.Pairs
}

// hidden returns the fields that read an outer member, and also a member of some element. The receiver may be nil.
func (p *Present) hidden(outer object, elements [][]byte) (fields []int) {
	if p == nil {
		return nil
	}

	outside, inside := names{}, names{}
	p.add(outside, outer)
	if !slices.ContainsFunc(p.Reads, outside.hasAny) { // the usual batch needs no look at its elements
		return nil
	}

	outerPair := p.pairName(outer)
	for _, element := range elements {
		own := parse(element)
		p.add(inside, own)
		if outerPair != "" && own.has(p.Pairs.Value...) { // the element is another value of that pair
			inside[outerPair] = true
		}
	}

	for field, reads := range p.Reads {
		if outside.hasAny(reads) && inside.hasAny(reads) {
			fields = append(fields, field)
		}
	}
	return fields
}

// withoutValues returns the outer members without the present values of some fields, so that a gap in a log stays a
// gap. A text, and a member that a field combines with others, may be a default such as a unit or a factor, and stays.
func (p *Present) withoutValues(outer object, fields []int) object {
	if fields == nil {
		return outer
	}

	measured := names{}
	for _, field := range fields {
		member := p.Reads[field][0]
		isOther := func(name string) bool { return name != member && !strings.HasPrefix(name, member+".") }
		measured[member] = measured[member] || !slices.ContainsFunc(p.Reads[field], isOther)
	}

	rest := maps.Clone(outer)
	maps.DeleteFunc(rest, func(name string, value []byte) bool { return measured[strings.ToLower(name)] && !isText(value) })
	return rest
}

// isText reports whether a JSON value is a string that is no number.
func isText(value []byte) bool {
	_, err := strconv.ParseFloat(textOf(value), 64)
	return bytes.HasPrefix(value, []byte(`"`)) && err != nil
}

// names is a set of members, in lower case.
type names map[string]bool

func (n names) hasAny(list []string) bool {
	return slices.ContainsFunc(list, func(name string) bool { return n[name] })
}

// add adds the names of an object's members, and the name of its pair.
func (p *Present) add(to names, o object) {
	for name := range o {
		to[strings.ToLower(name)] = true
	}
	to[p.pairName(o)] = true
}

func (p *Present) pairName(o object) string {
	if p.Pairs == nil {
		return ""
	}
	return strings.ToLower(textOf(o[p.Pairs.Name]))
}
