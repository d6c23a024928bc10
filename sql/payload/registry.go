package payload

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/sql/pipeline"
)

// FrameBytes is the length of Confluent's framing: a zero byte and the ID of the schema.
const FrameBytes = 5

// SchemaID returns the ID of the schema that a payload names, if the payload has Confluent's framing.
func SchemaID(value []byte) (id uint32, framed bool) {
	if len(value) < FrameBytes || value[0] != 0 {
		return 0, false
	}
	return binary.BigEndian.Uint32(value[1:]), true
}

// SchemaText is a schema as a registry has it.
type SchemaText struct {
	Type string // AVRO, PROTOBUF or JSON; "": AVRO
	Text string
	// References has all that the schema refers to, directly or not, each before its first use.
	References []Reference
	// Problem says why the schema cannot be used. The texts are then missing.
	Problem string
}

// Reference is a schema that another schema refers to.
type Reference struct {
	Name string // the Avro type, or the path in a Protobuf import
	Text string
}

// Schema is a registry's schema, prepared for decoding. It is immutable.
type Schema struct {
	kind     pipeline.Format
	avro     *avroType
	messages protoSchema
	broken   error
}

// NewSchema prepares a schema. If the schema is invalid, the payloads that name it cannot be read.
func NewSchema(t SchemaText) *Schema {
	s := &Schema{kind: pipeline.Format(strings.ToLower(cmp.Or(t.Type, "avro")))}
	switch {
	case t.Problem != "":
		s.broken = errors.New(t.Problem)
	case s.kind == pipeline.Avro:
		s.avro, s.broken = compileAvro(t.Text, t.References...)
	case s.kind == pipeline.Protobuf:
		s.messages, s.broken = compileRegisteredProto(t)
	case s.kind == "json":
		s.kind = pipeline.JSON // the values describe themselves, so they are not checked against the schema
	default:
		s.broken = fmt.Errorf("the schema type %.20q is not supported", t.Type)
	}
	return s
}

// Schemas returns the schema that has an ID in a registry, or nil if the registry does not have that
// ID. An error means that the answer is unknown.
type Schemas func(id uint32) (*Schema, error)

// WithSchemas returns the format with the schemas of the registry that its settings name.
func (f Format) WithSchemas(s Schemas) Format {
	f.schemas = s
	return f
}

// AnyRegistered returns a format that reads JSON, and framed payloads of any type of schema.
func AnyRegistered(s Schemas) Format {
	return Format{registered: true, anyType: true, schemas: s}
}

// Expects reports whether a payload begins with a header that the format reads. If such a payload is
// unreadable, advice about its header would mislead.
func (f *Format) Expects(value []byte) bool {
	_, framed := SchemaID(value)
	return (framed && f.registered) || (f.kind == pipeline.Avro && isContainer(value))
}

// decodeFramed is Decode for a payload that names a schema.
func (d *Decoder) decodeFramed(f *Format, id uint32) (Batch, *Error) {
	if f.schemas == nil {
		return Batch{}, &Error{Unavailable: true, Detail: fmt.Sprintf("the payload needs the schema %d, but no schema registry is available here", id)}
	}
	s, err := f.schemas(id)
	switch {
	case err != nil:
		return Batch{}, &Error{Unavailable: true, Detail: err.Error()}
	case s == nil:
		return Batch{}, &Error{NoSchema: true, Detail: fmt.Sprintf("the payload names the schema %d, which the schema registry does not have; check that the producer uses the same registry", id)}
	case s.broken != nil:
		return Batch{}, malformed("cannot use the schema %d: %v", id, s.broken)
	case s.kind != f.kind && !f.anyType:
		return Batch{}, malformed("the schema %d is for the format %s, but the pipeline's format is %s", id, s.kind, f.kind)
	}
	switch data := d.value[FrameBytes:]; s.kind {
	case pipeline.JSON:
		return d.splitJSON(data)
	case pipeline.Avro:
		return d.readAvro(s.avro, data)
	default:
		return d.converted(s.messages.convert(data, &d.out))
	}
}

// decodeAvro is Decode for a payload in the format avro that does not name a schema.
func (d *Decoder) decodeAvro(f *Format, data []byte) (Batch, *Error) {
	_, framed := SchemaID(data)
	switch {
	case isContainer(data):
		_, err := d.container.convert(data, &d.out, MaxDecompressed)
		return d.converted(err)
	case f.avro != nil:
		batch, err := d.readAvro(f.avro, data)
		if err != nil && framed {
			err = malformed("%s; if the producer uses a schema registry, set registry instead of schema", err.Detail)
		}
		return batch, err
	case f.registered:
		return Batch{}, unframed(data)
	case framed:
		return Batch{}, malformed("the payload seems to name a schema in a schema registry; set registry to the registry's URL")
	}
	return Batch{}, malformed("the payload is not an Avro container file; set schema or registry to say how it was written")
}

func unframed(data []byte) *Error {
	if beginsAsJSON(data) {
		return malformed("the payload is plain JSON, and names no schema of the schema registry")
	}
	return malformed("the payload does not begin with a zero byte and the ID of a schema, as a schema registry's serializers write it")
}
