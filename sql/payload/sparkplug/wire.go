package sparkplug

import (
	"errors"
	"fmt"
	"iter"

	"google.golang.org/protobuf/encoding/protowire"
)

// ErrTooLarge means that the JSON exceeds the limit that the caller has given.
var ErrTooLarge = errors.New("the JSON of the Sparkplug payload is too large")

// maxDepth limits how deeply templates and property sets are nested.
const maxDepth = 16

// field is a field of a protobuf message.
type field struct {
	number protowire.Number
	bits   uint64 // of a number
	bytes  []byte // of a string or a message
	raw    []byte // the whole field with its tag
	packed bool   // a repeated number is in bytes
}

// schema describes a message of sparkplug_b.proto. wire has a letter for each field, from number 1 on:
// v for a varint, f for 32 bits, d for 64 bits, b for a string or message, and r for repeated varints.
type schema struct{ name, wire string }

// reader reads the messages of one payload. After the first error, all loops over fields end.
type reader struct{ err error }

func (r *reader) fail(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf(format, args...)
	}
}

// within reports whether a depth of nesting is allowed.
func (r *reader) within(depth int) bool {
	if depth > maxDepth {
		r.fail("templates or property sets are nested more than %d levels deep", maxDepth)
	}
	return r.err == nil
}

// fields yields the fields of a message that its schema has, and skips the extensions.
func (r *reader) fields(s schema, message []byte) iter.Seq[field] {
	return func(yield func(field) bool) {
		for len(message) > 0 && r.err == nil {
			f, known := r.next(s, message)
			if message = message[len(f.raw):]; known && !yield(f) {
				return
			}
		}
	}
}

// next reads the first field of b, and reports whether the field is valid and in the schema.
func (r *reader) next(s schema, b []byte) (f field, known bool) {
	number, wireType, tag := protowire.ConsumeTag(b)
	if tag < 0 {
		r.fail("%s has a field with an invalid tag", s.name)
		return f, false
	}
	var n int
	var letter byte
	switch wireType {
	case protowire.VarintType:
		letter = 'v'
		f.bits, n = protowire.ConsumeVarint(b[tag:])
	case protowire.Fixed32Type:
		var bits uint32
		bits, n = protowire.ConsumeFixed32(b[tag:])
		letter, f.bits = 'f', uint64(bits)
	case protowire.Fixed64Type:
		letter = 'd'
		f.bits, n = protowire.ConsumeFixed64(b[tag:])
	case protowire.BytesType:
		letter = 'b'
		f.bytes, n = protowire.ConsumeBytes(b[tag:])
	default:
		r.fail("field %d of %s has the wire type %d, which Sparkplug does not use", number, s.name, wireType)
		return f, false
	}
	if n < 0 {
		r.fail("field %d of %s is cut off", number, s.name)
		return f, false
	}
	if f.number, f.raw = number, b[:tag+n]; int(number) > len(s.wire) {
		return f, false
	}
	want := s.wire[number-1]
	if f.packed = want == 'r' && letter == 'b'; letter != want && !f.packed && (want != 'r' || letter != 'v') {
		r.fail("field %d of %s has the wrong wire type %d", number, s.name, wireType)
	}
	return f, r.err == nil
}

// value is the value of a metric, a property, a parameter or an element of a data set.
type value struct {
	kind  valueKind
	bits  uint64
	bytes []byte
}

// valueKind says which member of a oneof is set. The first six have the same order in all messages.
type valueKind uint8

const (
	noValue valueKind = iota
	intValue
	longValue
	floatValue
	doubleValue
	booleanValue
	stringValue
	bytesValue
	dataSetValue
	templateValue
	propertySetValue
	propertySetListValue
)

// valueOf returns the value of a member of a oneof whose int_value has the number first.
func valueOf(f field, first protowire.Number) value {
	return value{intValue + valueKind(f.number-first), f.bits, f.bytes}
}

// metric is a metric as it was sent.
type metric struct {
	name                        []byte
	alias, timestamp            uint64
	hasAlias, hasTimestamp      bool
	dataType                    dataType
	historical, transient, null bool
	metadata, properties        []byte
	value                       value
}

func (r *reader) metric(b []byte) (m metric) {
	for f := range r.fields(schema{"a metric", "bvvvvvvbbvvfdvbbbb"}, b) {
		switch f.number {
		case 1:
			m.name = f.bytes
		case 2:
			m.alias, m.hasAlias = f.bits, true
		case 3:
			m.timestamp, m.hasTimestamp = f.bits, true
		case 4:
			m.dataType = dataTypeOf(f.bits)
		case 5:
			m.historical = f.bits != 0
		case 6:
			m.transient = f.bits != 0
		case 7:
			m.null = f.bits != 0
		case 8:
			m.metadata = f.bytes
		case 9:
			m.properties = f.bytes
		default:
			m.value = valueOf(f, 10)
		}
	}
	if m.null {
		m.value = value{}
	}
	return m
}

// metrics yields the metrics of a payload or a template, each with its field.
func (r *reader) metrics(s schema, message []byte) iter.Seq2[metric, []byte] {
	return func(yield func(metric, []byte) bool) {
		for f := range r.fields(s, message) {
			if f.number != 2 {
				continue
			}
			if m := r.metric(f.bytes); r.err != nil || !yield(m, f.raw) {
				return
			}
		}
	}
}

func payloadSchema() schema  { return schema{"the payload", "vbvbb"} }
func templateSchema() schema { return schema{"a template", "bbbbv"} }

// header has the fields of a payload other than its metrics.
type header struct {
	timestamp, seq       uint64
	hasTimestamp, hasSeq bool
	uuid, body           []byte
	metrics              int
}

func (r *reader) header(payload []byte) (h header) {
	empty := true
	for f := range r.fields(payloadSchema(), payload) {
		switch empty = false; f.number {
		case 1:
			h.timestamp, h.hasTimestamp = f.bits, true
		case 2:
			h.metrics++
		case 3:
			h.seq, h.hasSeq = f.bits, true
		case 4:
			h.uuid = f.bytes
		case 5:
			h.body = f.bytes
		}
	}
	if empty {
		r.fail("the payload has none of the fields of Sparkplug")
	}
	return h
}

// Compressed reports whether a payload only wraps another one, as the clients of Eclipse Tahu do to
// compress it. It returns the inner payload, which is in gzip or deflate.
func Compressed(payload []byte) (body []byte, ok bool) {
	var r reader
	h := r.header(payload)
	return h.body, r.err == nil && string(h.uuid) == "SPBV1.0_COMPRESSED"
}
