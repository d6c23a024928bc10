package payload

import (
	"encoding/base64"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/gemello/gemello/windows"
)

// scalar appends the value at the beginning of b, and returns its size.
func (r *protoReader) scalar(f *protoField, b []byte) (size int) {
	var v protoreflect.Value
	switch f.kind {
	case protoreflect.StringKind:
		if !utf8.Valid(b) {
			r.fail("the field %s is not valid UTF-8; declare it as bytes", f.name)
		}
		r.out.text = appendString(r.out.text, b)
		return len(b)
	case protoreflect.BytesKind:
		v, size = protoreflect.ValueOfBytes(b), len(b)
	default:
		var bits uint64
		if bits, size = consumeNumber(f.wire, b); size < 0 {
			r.fail("the field %s ends in the middle of a number", f.name)
			return len(b)
		}
		v = numberOf(f.kind, bits)
	}
	r.out.text = f.appendValue(r.out.text, v)
	return size
}

func consumeNumber(wire protowire.Type, b []byte) (bits uint64, size int) {
	switch wire {
	case protowire.Fixed32Type:
		bits, size := protowire.ConsumeFixed32(b)
		return uint64(bits), size
	case protowire.Fixed64Type:
		return protowire.ConsumeFixed64(b)
	}
	return protowire.ConsumeVarint(b)
}

func numberOf(kind protoreflect.Kind, bits uint64) protoreflect.Value {
	switch kind {
	case protoreflect.BoolKind:
		return protoreflect.ValueOfBool(bits != 0)
	case protoreflect.EnumKind:
		return protoreflect.ValueOfEnum(protoreflect.EnumNumber(bits))
	case protoreflect.Int32Kind, protoreflect.Sfixed32Kind:
		return protoreflect.ValueOfInt32(int32(bits))
	case protoreflect.Int64Kind, protoreflect.Sfixed64Kind:
		return protoreflect.ValueOfInt64(int64(bits))
	case protoreflect.Sint32Kind:
		return protoreflect.ValueOfInt64(protowire.DecodeZigZag(bits & math.MaxUint32))
	case protoreflect.Sint64Kind:
		return protoreflect.ValueOfInt64(protowire.DecodeZigZag(bits))
	case protoreflect.Uint32Kind:
		return protoreflect.ValueOfUint32(uint32(bits))
	case protoreflect.FloatKind:
		return protoreflect.ValueOfFloat32(math.Float32frombits(uint32(bits)))
	case protoreflect.DoubleKind:
		return protoreflect.ValueOfFloat64(math.Float64frombits(bits))
	}
	return protoreflect.ValueOfUint64(bits)
}

// appendValue appends a value of a field that is no message.
func (f *protoField) appendValue(dst []byte, v protoreflect.Value) []byte {
	switch f.kind {
	case protoreflect.BoolKind:
		return strconv.AppendBool(dst, v.Bool())
	case protoreflect.EnumKind:
		if name := f.enum[int32(v.Enum())]; name != nil {
			return append(dst, name...)
		}
		return appendString(dst, strconv.Itoa(int(v.Enum()))) // a string too, so that the column has one type
	case protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.Fixed32Kind, protoreflect.Fixed64Kind:
		return strconv.AppendUint(dst, v.Uint(), 10)
	case protoreflect.FloatKind:
		return appendFloatText(dst, v.Float(), 32)
	case protoreflect.DoubleKind:
		return appendFloatText(dst, v.Float(), 64)
	case protoreflect.StringKind:
		return appendString(dst, strings.ToValidUTF8(v.String(), "\ufffd"))
	case protoreflect.BytesKind:
		return append(base64.StdEncoding.AppendEncode(append(dst, '"'), v.Bytes()), '"')
	}
	return strconv.AppendInt(dst, v.Int(), 10)
}

// time appends a Timestamp or Duration, given its occurrences of the fields seconds and nanos.
func (r *protoReader) time(t *protoType, spans []protoSpan) {
	var parts [2]int64
	for _, s := range spans {
		bits, _ := protowire.ConsumeVarint(r.data[s.from:s.to])
		parts[s.field] = int64(bits)
	}
	seconds, nanos := parts[0], int64(int32(parts[1]))
	if t.shape == shapeDuration {
		r.out.text = appendFloatText(r.out.text, float64(seconds)+float64(nanos)/1e9, 64)
		return
	}
	tick, ok := tickOf(seconds, 1)
	if !ok || nanos < 0 || nanos >= 1e9 {
		r.fail("a Timestamp of %d seconds and %d nanoseconds is not a time in the years 1 to 9999", seconds, nanos)
		return
	}
	r.out.text = appendTick(r.out.text, tick+windows.Tick(nanos/100))
}
