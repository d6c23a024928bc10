package payload

import (
	"encoding/binary"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/gemello/gemello/sql/payload/protoschema"
	"github.com/gemello/gemello/windows"
)

// protoSchema has the message types of a registry's schema.
//
// A record names its type by the positions of that type and of the types around it. Producers disagree on
// whether the hidden type of a map's entries has a position: Python's serializer counts it, and Java's counts
// it only if the schema's text declares it. If the text does not, and the two ways of counting lead to
// different types, the record is refused, because the wrong type would give wrong fields without an error.
type protoSchema struct {
	withEntries, withoutEntries []protoNode // the latter is nil if the schema declares its entries
}

// protoNode is a message type, with the types that are declared inside it.
type protoNode struct {
	*protoType // nil for the entries of a map
	nested     []protoNode
}

func compileRegisteredProto(t SchemaText) (s protoSchema, _ error) {
	imports := map[string]string{}
	for _, r := range t.References {
		imports[r.Name] = r.Text
	}
	file, declaresEntries, err := protoschema.CompileRegistered(t.Text, imports)
	if err != nil {
		return s, err
	}
	b := newProtoBuilder()
	b.registered = true
	if s.withEntries = b.nodes(file.Messages(), true); !declaresEntries {
		s.withoutEntries = b.nodes(file.Messages(), false)
	}
	return s, nil
}

func (b *protoBuilder) nodes(messages protoreflect.MessageDescriptors, withEntries bool) (list []protoNode) {
	for i := range messages.Len() {
		if m := messages.Get(i); !m.IsMapEntry() {
			list = append(list, protoNode{b.message(m), b.nodes(m.Messages(), withEntries)})
		} else if withEntries {
			list = append(list, protoNode{})
		}
	}
	return list
}

// convert converts a message that begins with the path of its type.
func (s *protoSchema) convert(data []byte, out *converted) *Error {
	t, message := followPath(s.withEntries, data)
	switch other, rest := followPath(s.withoutEntries, data); {
	case t == nil && other == nil:
		return malformed("the payload names a message type that its Protobuf schema does not define")
	case t == nil:
		t, message = other, rest
	case other != nil && other != t:
		return malformed("the payload's message type is %s or %s, because producers count nested types differently after a map; "+
			"declare the nested types before the map fields, or at the top level of the .proto file", t.name, other.name)
	}
	return convertProtobuf(t, message, out)
}

// followPath returns the type that a path names, or nil, and the data after the path. A path has its length,
// and then a position for each level. An empty path stands for the first type.
func followPath(level []protoNode, data []byte) (t *protoType, rest []byte) {
	length, size := binary.Varint(data)
	if size <= 0 || length < 0 {
		return nil, nil
	}
	for range max(length, 1) {
		var position int64
		if length > 0 {
			data = data[size:]
			position, size = binary.Varint(data)
		}
		if size <= 0 || position < 0 || position >= int64(len(level)) {
			return nil, nil
		}
		t, level = level[position].protoType, level[position].nested
	}
	return t, data[size:]
}

// registeredShape recognizes the types with which the producers of a registry write decimals and dates.
func registeredShape(m protoreflect.MessageDescriptor) protoShape {
	switch m.ParentFile().Path() {
	case protoschema.DecimalFile:
		return shapeDecimal
	case protoschema.DateFile:
		return shapeDate
	}
	return shapeOf(m)
}

// numbers returns the last value of each of a message's three fields that is a number.
func (r *protoReader) numbers(t *protoType, spans []protoSpan) (values [3]int64) {
	for _, s := range spans {
		if t.fields[s.field].wire == protowire.VarintType {
			bits, _ := protowire.ConsumeVarint(r.data[s.from:s.to])
			values[s.field] = int64(int32(bits))
		}
	}
	return values
}

func (r *protoReader) decimal(t *protoType, spans []protoSpan) {
	var digits []byte
	if own, _ := cutField(spans, 0); len(own) > 0 {
		digits = r.data[own[len(own)-1].from:own[len(own)-1].to]
	}
	if problem := r.out.addDecimal(digits, r.numbers(t, spans)[2], false, r.name); problem != "" {
		r.fail("%s", problem)
	}
}

// date appends a date as a datetime. A date that lacks its year, month or day stays a record.
func (r *protoReader) date(t *protoType, spans []protoSpan, depth int) {
	n := r.numbers(t, spans)
	at := time.Date(int(n[0]), time.Month(n[1]), int(n[2]), 0, 0, 0, 0, time.UTC)
	if n[0] < 1 || n[0] > 9999 || int64(at.Month()) != n[1] || int64(at.Day()) != n[2] {
		r.record(t, spans, depth)
		return
	}
	r.out.text = appendTick(r.out.text, windows.Tick(at.Unix())*windows.Second)
}
