package payload

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/gemello/gemello/sql/jsontext"
)

// protoSpan is one occurrence of a field in a payload.
type protoSpan struct {
	field    int32 // index among the fields of its type
	from, to int32 // of the value, without its tag and length
}

// protoReader converts a Protobuf message to a JSON object that has every field of its type.
//
// A field may occur anywhere in a message, and more than once. So the reader first lists the
// occurrences of a message's fields, sorts them by field, and then writes the fields in the order of
// the .proto file. An occurrence takes two bytes of the payload or more, and every field that is
// visited adds to the JSON, whose size is limited. That bounds memory and time.
//
// The dynamic messages of the Protobuf library do not fit. An empty message takes hundreds of bytes
// there, and the library's JSON is unstable on purpose. The tests compare this reader with them.
type protoReader struct {
	data []byte
	out  *converted
	// spans is a stack with the occurrences of the messages that are being written.
	spans []protoSpan
	name  string // of the field that is being written
	// err is set by the first fault, which ends all loops.
	err *Error
}

// convertProtobuf adds the one event of a payload.
func convertProtobuf(t *protoType, data []byte, out *converted) *Error {
	r := protoReader{data: data, out: out, spans: make([]protoSpan, 0, 32)}
	r.message(t, []protoSpan{{to: int32(len(data))}}, 1)
	switch {
	case r.err == nil:
		return out.add(data, nil)
	case r.err.TooLarge:
		return r.err
	case beginsAsJSON(data):
		return malformed("the payload is JSON, but the pipeline's format is protobuf")
	}
	return malformed("the payload is not a Protobuf message of the type %s: %s", t.name, r.err.Detail)
}

func (r *protoReader) fail(format string, args ...any) {
	if r.err == nil {
		r.err = malformed(format, args...)
	}
}

// ok reports whether the conversion can go on.
func (r *protoReader) ok() bool {
	if r.err == nil && len(r.out.text) > jsontext.MaxPayload {
		r.err = &Error{TooLarge: true, Detail: fmt.Sprintf("the Protobuf message exceeds the limit of %d bytes when it is converted to JSON; send the data in several messages", jsontext.MaxPayload)}
	}
	return r.err == nil
}

func (r *protoReader) put(text string) { r.out.text = append(r.out.text, text...) }

// list returns the occurrences of a message's fields, ordered by field and then by position. Several
// parts are merged into one message. The caller must cut r.spans back afterwards.
func (r *protoReader) list(t *protoType, parts []protoSpan) []protoSpan {
	base := len(r.spans)
	for _, part := range parts {
		for at := part.from; at < part.to && r.err == nil; {
			at = r.listField(t, at, part.to)
		}
	}
	spans := r.spans[base:]
	if t.oneofs {
		spans = lastOfOneofs(t, spans)
	}
	slices.SortFunc(spans, func(a, b protoSpan) int { return cmp.Or(cmp.Compare(a.field, b.field), cmp.Compare(a.from, b.from)) })
	return spans
}

// listField notes the field at a position, unless the type lacks it, and returns the next position.
func (r *protoReader) listField(t *protoType, at, end int32) int32 {
	number, wire, tag := protowire.ConsumeTag(r.data[at:end])
	if tag < 0 {
		r.fail("no field begins at byte %d", at)
		return end
	}
	from := at + int32(tag)
	size := protowire.ConsumeFieldValue(number, wire, r.data[from:end])
	if size < 0 {
		r.fail("the field with the number %d at byte %d is truncated or corrupt", number, at)
		return end
	}
	next := from + int32(size)
	i, known := t.byNumber[number]
	if !known {
		return next
	}
	s, f := protoSpan{i, from, next}, &t.fields[i]
	switch {
	case wire != f.wire && (wire != protowire.BytesType || !f.repeated || f.message != nil):
		r.fail("the field %s.%s at byte %d is not encoded as %s", t.name, f.name, at, f.kind)
	case wire == protowire.BytesType:
		content, _ := protowire.ConsumeBytes(r.data[from:next])
		s.from = next - int32(len(content))
	case wire == protowire.StartGroupType:
		content, _ := protowire.ConsumeGroup(number, r.data[from:next])
		s.to = from + int32(len(content))
	}
	r.spans = append(r.spans, s)
	return next
}

// lastOfOneofs removes the occurrences that a later member of the same oneof replaces.
func lastOfOneofs(t *protoType, spans []protoSpan) []protoSpan {
	const replaced = -1
	last := map[int]int32{}
	for i := len(spans) - 1; i >= 0; i-- {
		oneof := t.fields[spans[i].field].oneof
		switch field, seen := last[oneof]; {
		case oneof == 0:
		case !seen:
			last[oneof] = spans[i].field
		case field != spans[i].field:
			last[oneof], spans[i].field = replaced, replaced
		}
	}
	return slices.DeleteFunc(spans, func(s protoSpan) bool { return s.field == replaced })
}

// cutField divides ordered occurrences into those of a field at their beginning, and the rest.
func cutField(spans []protoSpan, field int) (own, rest []protoSpan) {
	n := 0
	for n < len(spans) && int(spans[n].field) == field {
		n++
	}
	return spans[:n], spans[n:]
}

// message appends the message that the parts make up together.
func (r *protoReader) message(t *protoType, parts []protoSpan, depth int) {
	if depth > jsontext.MaxDepth {
		r.fail("it is nested more than %d levels deep", jsontext.MaxDepth)
	}
	base := len(r.spans)
	switch spans := r.list(t, parts); {
	case r.err != nil:
	case depth == 1 && len(spans) == 0 && len(r.data) > 0:
		r.fail("it has none of that type's fields") // or most foreign payloads would be rows of zeros
	case t.shape == shapeRecord:
		r.record(t, spans, depth)
	case t.shape == shapeWrapper:
		r.field(&t.fields[0], spans, depth)
	case t.shape == shapeDecimal:
		r.decimal(t, spans)
	case t.shape == shapeDate:
		r.date(t, spans, depth)
	case t.shape != shapeValue:
		r.time(t, spans)
	case len(spans) == 0:
		r.put("null")
	default:
		r.field(&t.fields[spans[0].field], spans, depth)
	}
	r.spans = r.spans[:base]
}

func (r *protoReader) record(t *protoType, spans []protoSpan, depth int) {
	r.put("{")
	for i := 0; i < len(t.fields) && r.ok(); i++ {
		if i > 0 {
			r.put(",")
		}
		f := &t.fields[i]
		r.name, r.out.text = f.name, append(appendString(r.out.text, f.name), ':')
		var own []protoSpan
		if own, spans = cutField(spans, i); len(own) == 0 && f.required {
			r.fail("the required field %s.%s is missing", t.name, f.name)
		}
		r.field(f, own, depth)
	}
	r.put("}")
}

// field appends the value of a field, given its occurrences.
func (r *protoReader) field(f *protoField, spans []protoSpan, depth int) {
	switch {
	case len(spans) == 0:
		r.out.text = append(r.out.text, f.absent...)
	case f.isMap:
		r.entries(f.message, spans, depth)
	case f.repeated:
		r.elements(f, spans, depth)
	case f.message != nil:
		r.message(f.message, spans, depth+1)
	default:
		last := spans[len(spans)-1]
		r.scalar(f, r.data[last.from:last.to])
	}
}

// elements appends a repeated field. One occurrence has any number of packed numbers.
func (r *protoReader) elements(f *protoField, spans []protoSpan, depth int) {
	r.put("[")
	for i := 0; i < len(spans) && r.ok(); i++ {
		switch b := r.data[spans[i].from:spans[i].to]; {
		case f.message != nil:
			r.message(f.message, spans[i:i+1], depth+1)
			r.put(",")
		case f.wire == protowire.BytesType:
			r.scalar(f, b)
			r.put(",")
		default:
			for len(b) > 0 && r.ok() {
				b = b[r.scalar(f, b):]
				r.put(",")
			}
		}
	}
	r.out.text = append(bytes.TrimSuffix(r.out.text, []byte(",")), ']')
}

// entries appends a map as a record. The members are sorted, because encoders write them in any
// order. Of several entries with one key, the last counts.
func (r *protoReader) entries(entry *protoType, spans []protoSpan, depth int) {
	start, base := len(r.out.text), len(r.spans)
	last := map[string]int{}
	var keys []string
	for i := 0; i < len(spans) && r.ok(); i++ {
		key, _ := cutField(r.list(entry, spans[i:i+1]), 0)
		r.field(&entry.fields[0], key, depth)
		text := string(r.out.text[start:])
		if _, seen := last[text]; !seen {
			keys = append(keys, text)
		}
		last[text], r.out.text, r.spans = i, r.out.text[:start], r.spans[:base]
	}
	slices.Sort(keys)
	r.put("{")
	for n := 0; n < len(keys) && r.ok(); n++ {
		if key := keys[n]; key[0] == '"' {
			r.put(key + ":")
		} else {
			r.put(`"` + key + `":`)
		}
		i := last[keys[n]]
		_, value := cutField(r.list(entry, spans[i:i+1]), 0)
		if entry.fields[1].message != nil && len(value) == 0 {
			value = []protoSpan{{}} // an entry always has a value, if only an empty message
		}
		r.field(&entry.fields[1], value, depth)
		r.put(",")
		r.spans = r.spans[:base]
	}
	r.out.text = append(bytes.TrimSuffix(r.out.text, []byte(",")), '}')
}
