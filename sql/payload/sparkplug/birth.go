package sparkplug

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
)

// MaxBirth limits the encoding of a birth in bytes, so that it fits into a record of the log. No
// uncompressed message of a device is that large.
const MaxBirth = 512 << 10

// Birth has the names, aliases and data types that a birth message defines. It is immutable. A nil Birth
// defines nothing.
type Birth struct {
	encoded []byte
	entries []entry
	// The places of the entries, sorted. byAlias lacks the aliases that several metrics claim.
	byName, byAlias []int32
}

// entry is a metric of a birth, or a member of a metric that is a template.
type entry struct {
	alias    uint64
	from, to int32 // the name within the encoding
	parent   int32 // the place of the template, or topLevel
	dataType dataType
	hasAlias bool
}

// Places that no entry has.
const (
	topLevel = -1 // the parent of the metrics of the payload
	nowhere  = -2 // the birth does not have the metric
)

const (
	aliasFlag  = 0x80 // in the byte of the data type
	entryBytes = 32   // of an entry and its two places
	birthBytes = 96
)

// ReadBirth returns what the payload of a birth message defines. It returns nil if the payload is malformed,
// has no named metrics, or exceeds [MaxBirth].
func ReadBirth(payload []byte) *Birth {
	var e birthEncoder
	if e.add(payloadSchema(), payload, topLevel, 0); e.err != nil || e.count == 0 {
		return nil
	}
	b, _ := DecodeBirth(e.out) // it has just been encoded
	return b
}

type birthEncoder struct {
	reader
	out   []byte
	count int32
}

func (e *birthEncoder) add(s schema, message []byte, parent int32, depth int) {
	for m := range e.metrics(s, message) {
		if len(m.name) == 0 {
			continue
		}
		if e.out = binary.AppendUvarint(e.out, uint64(parent+1)); m.hasAlias {
			e.out = binary.AppendUvarint(append(e.out, byte(m.dataType)|aliasFlag), m.alias)
		} else {
			e.out = append(e.out, byte(m.dataType))
		}
		e.out = append(binary.AppendUvarint(e.out, uint64(len(m.name))), m.name...)
		if e.count++; len(e.out) > MaxBirth {
			e.err = ErrTooLarge
		}
		if m.value.kind == templateValue && e.within(depth+1) {
			e.add(templateSchema(), m.value.bytes, e.count-1, depth+1)
		}
	}
}

// Encoded returns the bytes that [DecodeBirth] reads (docs/internals/formats/sparkplug-births.md). Births
// that define the same metrics in the same order have the same bytes. The caller must not change them.
func (b *Birth) Encoded() []byte {
	if b == nil {
		return nil
	}
	return b.encoded
}

// Size returns about how many bytes of memory the birth takes.
func (b *Birth) Size() int { return birthBytes + len(b.encoded) + entryBytes*len(b.entries) }

// DecodeBirth reads what [Birth.Encoded] returns. It keeps no reference to its argument.
func DecodeBirth(encoded []byte) (*Birth, error) {
	bad := len(encoded) > MaxBirth
	rest := encoded
	number := func() uint64 {
		v, n := binary.Uvarint(rest)
		bad, rest = bad || n <= 0, rest[max(n, 0):]
		return v
	}
	var entries []entry
	for len(rest) > 0 && !bad {
		parent := number()
		if bad = bad || len(rest) == 0 || parent > uint64(len(entries)); bad {
			break
		}
		e := entry{parent: int32(parent) - 1, dataType: dataTypeOf(uint64(rest[0] &^ aliasFlag)), hasAlias: rest[0]&aliasFlag != 0}
		if rest = rest[1:]; e.hasAlias {
			e.alias = number()
		}
		length := number()
		if bad = bad || length > uint64(len(rest)); !bad {
			e.from = int32(len(encoded) - len(rest))
			e.to, rest = e.from+int32(length), rest[length:]
			entries = append(entries, e)
		}
	}
	if bad {
		return nil, errors.New("cannot decode the metrics of a Sparkplug birth")
	}
	b := &Birth{encoded: bytes.Clone(encoded), entries: slices.Clone(entries)}
	b.index()
	return b, nil
}

func (b *Birth) index() {
	b.byName = make([]int32, len(b.entries))
	var aliased []int32
	for i := range int32(len(b.entries)) {
		if b.byName[i] = i; b.entries[i].hasAlias {
			aliased = append(aliased, i)
		}
	}
	slices.SortStableFunc(b.byName, func(i, j int32) int { return b.compareName(i, b.entries[j].parent, b.name(j)) })
	compare := func(i, j int32) int { return b.compareAlias(i, b.entries[j].parent, b.entries[j].alias) }
	slices.SortFunc(aliased, compare)
	for i, place := range aliased {
		if (i == 0 || compare(aliased[i-1], place) != 0) && (i+1 == len(aliased) || compare(aliased[i+1], place) != 0) {
			b.byAlias = append(b.byAlias, place)
		}
	}
}

func (b *Birth) name(place int32) []byte { return b.encoded[b.entries[place].from:b.entries[place].to] }

func (b *Birth) compareName(place, parent int32, name []byte) int {
	return cmp.Or(cmp.Compare(b.entries[place].parent, parent), bytes.Compare(b.name(place), name))
}

func (b *Birth) compareAlias(place, parent int32, alias uint64) int {
	return cmp.Or(cmp.Compare(b.entries[place].parent, parent), cmp.Compare(b.entries[place].alias, alias))
}

// complete gives a metric the name, alias and data type that it has left out. It returns the metric's place
// in the birth.
func (b *Birth) complete(m *metric, parent int32) int32 {
	if b == nil {
		return nowhere
	}
	index, compare := b.byName, func(place, _ int32) int { return b.compareName(place, parent, m.name) }
	if len(m.name) == 0 && m.hasAlias {
		index, compare = b.byAlias, func(place, _ int32) int { return b.compareAlias(place, parent, m.alias) }
	}
	i, found := slices.BinarySearchFunc(index, 0, compare)
	if !found {
		return nowhere
	}
	place := index[i]
	e := &b.entries[place]
	if m.name, m.dataType = b.name(place), cmp.Or(m.dataType, e.dataType); !m.hasAlias {
		m.alias, m.hasAlias = e.alias, e.hasAlias
	}
	return place
}
