package payload

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/gemello/gemello/sql/payload/protoschema"
	"github.com/gemello/gemello/sql/pipeline"
)

// protoType is a message type, prepared for conversion.
type protoType struct {
	name     string
	shape    protoShape
	fields   []protoField // in the order of the .proto file
	byNumber map[protowire.Number]int32
	oneofs   bool
}

// protoShape says what a message becomes in JSON. Some well-known types do not become records.
type protoShape uint8

const (
	shapeRecord protoShape = iota
	shapeTimestamp
	shapeDuration
	shapeWrapper // the value of its only field: the wrappers, Struct and ListValue
	shapeValue   // the value of the field that is set
	shapeDecimal // only in the schemas of a registry, like the next
	shapeDate
)

type protoField struct {
	name     string
	kind     protoreflect.Kind
	wire     protowire.Type // of one value
	repeated bool
	isMap    bool
	required bool
	oneof    int // from 1; 0: none
	message  *protoType
	enum     map[int32][]byte // the JSON of each number
	absent   []byte           // the JSON of a field that the payload lacks
}

// compileProto returns the type of the payloads.
func compileProto(p pipeline.Payload) (*protoType, error) {
	m, err := protoschema.Compile(string(p.Proto), p.Message)
	if err != nil {
		return nil, err
	}
	if shapeOf(m) != shapeRecord {
		return nil, fmt.Errorf("the message %s is a single value; set message to a type with named fields", m.FullName())
	}
	return newProtoBuilder().message(m), nil
}

// protoBuilder prepares each type once, however often it is used.
type protoBuilder struct {
	messages   map[protoreflect.FullName]*protoType
	enums      map[protoreflect.FullName]map[int32][]byte
	registered bool // the schema is from a registry
}

func newProtoBuilder() *protoBuilder {
	return &protoBuilder{messages: map[protoreflect.FullName]*protoType{}, enums: map[protoreflect.FullName]map[int32][]byte{}}
}

func (b *protoBuilder) message(m protoreflect.MessageDescriptor) *protoType {
	if t := b.messages[m.FullName()]; t != nil {
		return t
	}
	fields := m.Fields()
	t := &protoType{name: string(m.Name()), shape: shapeOf(m), fields: make([]protoField, fields.Len()), byNumber: map[protowire.Number]int32{}}
	if b.messages[m.FullName()] = t; b.registered {
		t.shape = registeredShape(m)
	}
	for i := range t.fields {
		t.fields[i], t.byNumber[fields.Get(i).Number()] = b.field(fields.Get(i)), int32(i)
		t.oneofs = t.oneofs || t.fields[i].oneof > 0
	}
	return t
}

func (b *protoBuilder) field(d protoreflect.FieldDescriptor) protoField {
	f := protoField{
		name: string(d.Name()), kind: d.Kind(), wire: wireTypeOf(d.Kind()), isMap: d.IsMap(),
		repeated: d.Cardinality() == protoreflect.Repeated, required: d.Cardinality() == protoreflect.Required,
	}
	if o := d.ContainingOneof(); o != nil && o.Fields().Len() > 1 {
		f.oneof = o.Index() + 1
	}
	if d.Message() != nil {
		f.message = b.message(d.Message())
	}
	if d.Enum() != nil {
		f.enum = b.enum(d.Enum())
	}
	switch {
	case f.isMap:
		f.absent = []byte("{}")
	case f.repeated:
		f.absent = []byte("[]")
	case f.message != nil, d.ContainingOneof() != nil, d.HasPresence() && !d.HasDefault() && !d.ContainingMessage().IsMapEntry():
		f.absent = []byte("null")
	default:
		f.absent = f.appendValue(nil, d.Default())
	}
	return f
}

func (b *protoBuilder) enum(e protoreflect.EnumDescriptor) map[int32][]byte {
	if b.enums[e.FullName()] == nil {
		names := map[int32][]byte{}
		for i := e.Values().Len() - 1; i >= 0; i-- { // of several names for a number, the first counts
			v := e.Values().Get(i)
			names[int32(v.Number())] = appendString(nil, string(v.Name()))
		}
		if e.FullName() == "google.protobuf.NullValue" {
			names[0] = []byte("null")
		}
		b.enums[e.FullName()] = names
	}
	return b.enums[e.FullName()]
}

// shapeOf goes by the file too, because a user's file can define any type with a well-known name.
func shapeOf(m protoreflect.MessageDescriptor) protoShape {
	file, wellKnown := strings.CutPrefix(m.ParentFile().Path(), "google/protobuf/")
	switch {
	case !wellKnown:
		return shapeRecord
	case file == "timestamp.proto":
		return shapeTimestamp
	case file == "duration.proto":
		return shapeDuration
	case file == "struct.proto" && m.Name() == "Value":
		return shapeValue
	case file == "wrappers.proto", file == "struct.proto" && !m.IsMapEntry():
		return shapeWrapper
	}
	return shapeRecord
}

func wireTypeOf(k protoreflect.Kind) protowire.Type {
	switch k {
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return protowire.Fixed64Type
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return protowire.BytesType
	case protoreflect.GroupKind:
		return protowire.StartGroupType
	}
	return protowire.VarintType
}
