package batch

import (
	"bytes"
	"slices"
)

// Base has the base fields of a SenML pack, each of which holds until a later record replaces it (RFC 8428,
// section 4.1).
type Base [6][]byte

// baseLabels returns the names of the fields of a [Base].
func baseLabels() [len(Base{})]string { return [...]string{"bn", "bt", "bu", "bv", "bs", "bver"} }

// Take replaces the base fields that a record has. get returns a member of the record, which may be empty.
func (b *Base) Take(get func(label string) []byte) {
	for i, label := range baseLabels() {
		if value := get(label); len(value) > 0 {
			b[i] = value
		}
	}
}

// Get returns the base field with a label, or nil. The receiver may be nil.
func (b *Base) Get(label string) []byte {
	if b == nil {
		return nil
	}

	labels := baseLabels()
	if i := slices.Index(labels[:], label); i >= 0 {
		return b[i]
	}
	return nil
}

// mayHaveBase spares most payloads that are not SenML a second walk.
func mayHaveBase(text []byte) bool {
	for _, label := range baseLabels() {
		if bytes.Contains(text, []byte(`"`+label+`"`)) {
			return true
		}
	}
	return false
}

// resolveBases gives each record its base fields, if the batch is a SenML pack. A rule does not say so. Other
// senders use names such as bv too, so some record must have SenML's name and value.
func (b *Batch) resolveBases() {
	var base Base
	bases, isPack := make([]Base, len(b.Elements)), false
	for i, e := range b.Elements {
		if i > 0 && e.In != b.Elements[i-1].In && e.In.before != nil { // each array is a pack of its own
			base = Base{}
		}

		get := func(label string) []byte { return valueAt(e.value, label) }
		has := func(label string) bool { return len(get(label)) > 0 }
		base.Take(get)
		bases[i] = base

		isNamed := has("n") || base.Get("bn") != nil
		isPack = isPack || (isNamed && slices.ContainsFunc([]string{"v", "vs", "vb", "vd", "s"}, has))
	}

	for i := range b.Elements {
		if isPack && members(b.Elements[i].value) != nil {
			b.Elements[i].base = &bases[i]
		}
	}
}

// IsBase reports whether the element is a SenML record with nothing but base fields.
func (e *Element) IsBase() bool {
	return e.base != nil && !slices.ContainsFunc(members(e.value), func(m member) bool { return e.base.Get(m.name) == nil })
}

// inherited returns the base fields that a record lacks, and would not get from the previous record, which may be nil.
func (e *Element) inherited(previous *Element) (list []member) {
	if e.base == nil {
		return nil
	}

	for i, label := range baseLabels() {
		isPassedOn := previous != nil && bytes.Equal(previous.base.Get(label), e.base[i])
		if e.base[i] != nil && !isPassedOn && len(valueAt(e.value, label)) == 0 {
			list = append(list, member{name: label, value: e.base[i]})
		}
	}
	return list
}
