package payload

import (
	"cmp"
	"fmt"
	"unicode/utf8"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload/sparkplug"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Limits of one payload, in bytes.
const (
	// MaxDecompressed limits a payload after decompression.
	MaxDecompressed = jsontext.MaxPayload
	// MaxConverted limits the JSON that another format is converted to. Each line of CSV repeats the
	// names of the columns, so the size of the payload alone does not bound the JSON.
	MaxConverted = 4 << 20
)

// Error says why a payload or one of its events can't be read.
type Error struct {
	Detail      string
	TooLarge    bool // a size limit is exceeded
	Compression bool // decompression failed, which does not depend on the format
	// Unavailable says that the payload's schema could not be fetched. The payload may be valid, so the
	// caller must not skip it.
	Unavailable bool
	NoSchema    bool // the registry has said that it lacks the schema
}

func (e *Error) Error() string { return e.Detail }

func malformed(format string, args ...any) *Error {
	return &Error{Detail: fmt.Sprintf(format, args...)}
}

// Format is a validated [pipeline.Payload], prepared for decoding. It is immutable. The zero value
// is JSON.
type Format struct {
	kind      pipeline.Format
	delimiter rune
	header    bool
	columns   *columns          // nil: the header names them
	decoder   *sql.UserFunction // of bytes; may be nil
	perSecond int64             // units of a timestamp in the line protocol
	message   *protoType
	avro      *avroType // nil: each payload has its schema, or names it
	broken    error     // why the .proto file or the schema cannot be used

	registered bool // payloads name their schemas in a registry
	anyType    bool // see AnyRegistered
	schemas    Schemas
}

// NewFormat prepares valid settings.
func NewFormat(p pipeline.Payload) Format {
	p = p.EnsureDefaults()
	f := Format{kind: p.Format, header: p.Header == "true", registered: p.Registry != ""}
	f.delimiter, _ = utf8.DecodeRuneInString(p.Delimiter)
	if names := p.Columns.List(); len(names) > 0 {
		f.columns = newColumns(names)
	}
	if p.Decoder != "" {
		f.decoder = sql.NewDecoder(string(p.Decoder))
	}
	switch {
	case p.Format == pipeline.Influx:
		f.perSecond = unitsPerSecond(p.Precision)
	case p.Format == pipeline.Protobuf && !f.registered:
		f.message, f.broken = compileProto(p)
	case p.Schema != "":
		f.avro, f.broken = compileAvro(string(p.Schema))
	}
	return f
}

// Err returns why no payload can be read in the format: its .proto file or Avro schema has a
// mistake, or lacks the message type.
func (f *Format) Err() error { return f.broken }

// IsJSON reports whether the format is JSON without a registry.
func (f *Format) IsJSON() bool { return f.kind == pipeline.JSON && !f.registered }

// Event is one event of a payload.
type Event struct {
	// JSON is the event for a [sql.Scanner], which may still refuse it.
	JSON []byte
	// Raw is the event's part of the decompressed payload, in the payload's format.
	Raw []byte
	// Err is set, and JSON is empty, if this event can't be read although the others can.
	Err *Error
	// Measured is the time of a reading, and 0 for any other event.
	Measured windows.Tick
}

// Batch has the events of a payload.
type Batch struct {
	Events []Event
	// Members, unless it is nil, stands for one event, and Events is empty: see [Decoder.Project].
	Members []windows.Value
	// Several is false if the payload as a whole is one event.
	Several bool
	// Size is the number of bytes of JSON that the events come from.
	Size int
	// Remarks counts the values that could not be kept as they were sent, such as rounded decimals.
	Remarks []remark.Event
}

// A Decoder decodes payloads, one at a time. What it returns refers to the payload and to the
// decoder's buffers, and is valid until the next call. The zero value is ready for use.
type Decoder struct {
	// Uncompressed turns off decompression.
	Uncompressed bool
	// Envelope describes the record of the current payload. It may be nil.
	Envelope *sql.Envelope
	// Functions runs the JavaScript decoder of a format. Without it, no such payload can be read.
	Functions sql.Functions
	// Births returns the Sparkplug birth that holds for the current payload in a scope, or nil. Without
	// it, all aliases are unknown.
	Births func(sparkplug.Scope) *sparkplug.Birth

	value      []byte
	inflater   inflater
	splitter   *sql.Scanner
	out        converted
	csv        csvDecoder
	sparkplug  sparkplugDecoder
	container  containerReader
	projection projection
}

// Reset starts a payload. The payload is decompressed at most once, however many formats it is
// then decoded in. Reset(nil) releases the payload and any large buffers.
func (d *Decoder) Reset(value []byte) {
	d.value, d.inflater.done = value, false
	d.out.release()
}

// Decompressed returns how many bytes the decoder has decompressed in all, for callers that limit
// their work.
func (d *Decoder) Decompressed() int { return d.inflater.total + d.container.inflater.total }

// Decode returns the events of the current payload in a format. For JSON, the envelope's readings take the
// place of the payload.
func (d *Decoder) Decode(f *Format) (Batch, *Error) {
	d.out.reset(sql.MaxEvents, MaxConverted)
	if f.kind == pipeline.JSON && d.Envelope != nil && d.Envelope.Readings != nil {
		return d.splitReadings()
	}
	data := d.value
	if id, framed := SchemaID(data); framed && f.registered && len(data) <= jsontext.MaxPayload {
		return d.decodeFramed(f, id)
	}
	if !d.Uncompressed && len(data) <= jsontext.MaxPayload {
		plain, compression, err := d.inflater.decompress(f, data, MaxDecompressed)
		if err == nil && compression != "" {
			err = checkExpansion(f, plain, compression, len(data))
		}
		if err != nil {
			return Batch{}, err
		}
		data = plain
	}
	if f.kind == pipeline.JSON {
		return d.splitJSON(device.JSONText(data))
	}
	if len(data) > jsontext.MaxPayload {
		return Batch{}, &Error{TooLarge: true, Detail: fmt.Sprintf("the payload has %d bytes, and the limit is %d", len(data), jsontext.MaxPayload)}
	}
	var err *Error
	if f.broken != nil {
		return Batch{}, malformed("%v", f.broken)
	}
	switch f.kind {
	case pipeline.CSV:
		err = d.csv.convert(f, data, &d.out)
	case pipeline.Sparkplug:
		err = d.convertSparkplug(data)
	case pipeline.Protobuf:
		if f.registered {
			return Batch{}, unframed(data)
		}
		err = convertProtobuf(f.message, data, &d.out)
	case pipeline.Avro:
		return d.decodeAvro(f, data)
	case pipeline.Influx:
		err = convertInflux(f, data, &d.out)
	case pipeline.Bytes:
		err = d.convertBytes(f, data)
	default:
		err = convertCBOR(data, &d.out)
	}
	return d.converted(err)
}

// converted returns the events of a conversion that has ended with err.
func (d *Decoder) converted(err *Error) (Batch, *Error) {
	if err != nil {
		return Batch{}, err
	}
	return Batch{Events: d.out.events, Several: len(d.out.events) != 1, Size: d.out.size, Remarks: d.out.remarks}, nil
}

// splitJSON divides an array, or a text with an object in each line. Any other text is one event,
// whose faults the scanner reports. A bare nan or inf becomes null.
func (d *Decoder) splitJSON(text []byte) (Batch, *Error) {
	texts, several := [][]byte{text}, false
	if len(text) <= jsontext.MaxPayload {
		if d.splitter == nil {
			d.splitter = sql.NewScanner()
		}
		parts, ok, err := d.splitter.Events(text)
		validArray := ok && text[jsonscan.Space(text, 0)] == '[' // the splitter checks no other text completely
		if !validArray {
			if text, changed := jsonscan.NullNonFinite(text); changed {
				return d.splitJSON(text)
			}
		}
		if err != nil {
			return Batch{}, &Error{Detail: err.Error()}
		}
		if ok {
			texts, several = parts, true
		}
	}
	for _, t := range texts {
		d.out.events = append(d.out.events, Event{JSON: t, Raw: t})
	}
	return Batch{Events: d.out.events, Several: several, Size: len(text)}, nil
}

// Scan decodes a payload, scans each event with s, and calls yield while the scanner shows the
// event, until yield returns false. It skips whatever can't be read, and returns the last reason for
// that, or "".
func (d *Decoder) Scan(f *Format, value []byte, s *sql.Scanner, e *sql.Envelope, yield func() bool) (skipped string) {
	if f.kind == pipeline.JSON && s.Scan(Object(e, value), e) == nil {
		yield()
		return ""
	}
	d.Reset(value)
	d.Envelope = e
	batch, fault := d.Decode(f)
	if fault != nil {
		return fault.Detail
	}
	for i := range batch.Events {
		event := &batch.Events[i]
		if e.Measured = cmp.Or(event.Measured, e.Measured); event.Err != nil {
			skipped = event.Err.Detail
		} else if err := s.Scan(event.JSON, e); err != nil {
			skipped = err.Error()
		} else if !yield() {
			break
		}
	}
	return skipped
}
