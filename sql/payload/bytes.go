package payload

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// MaxBytes limits a payload of the format bytes, each byte of which becomes a value.
const MaxBytes = 64 << 10

// convertBytes adds the events that the format's decoder returns for a payload. Without a decoder,
// the one event is what a decoder would get.
func (d *Decoder) convertBytes(f *Format, data []byte) *Error {
	if len(data) > MaxBytes {
		return &Error{TooLarge: true, Detail: fmt.Sprintf("the payload has %d bytes, and the limit for the format bytes is %d", len(data), MaxBytes)}
	}
	envelope := cmp.Or(d.Envelope, &sql.Envelope{})
	port, fault := portOf(envelope)
	if fault != nil {
		return fault
	}
	input := decoderInput(data, port)
	if f.decoder == nil {
		return d.addValue(&input, data)
	}
	if d.Functions == nil {
		return malformed("JavaScript decoders cannot be used here")
	}
	result, err := d.Functions.Call(envelope.DecoderCall(f.decoder, input))
	switch {
	case err != nil && port.IsNull():
		return malformed("the decoder failed: %v (the message has no property fPort)", err)
	case err != nil:
		return malformed("the decoder failed: %v", err)
	case result.Kind() != windows.Array:
		return d.addValue(&result, data)
	}
	events := result.Array()
	for i := range events {
		if fault := d.addValue(&events[i], data); fault != nil {
			return fault
		}
	}
	return nil
}

func decoderInput(data []byte, port windows.Value) windows.Value {
	numbers := make([]windows.Value, len(data))
	for i, b := range data {
		numbers[i] = windows.BigintOf(int64(b))
	}
	return windows.RecordOf(&windows.Object{Fields: []windows.Field{{Name: "bytes", Value: windows.ArrayOf(numbers)}, {Name: "fPort", Value: port}}})
}

// portOf returns the LoRaWAN port in a message's properties, or NULL. The name ignores case, because
// HTTP headers do. The Things Stack spells it f_port.
func portOf(e *sql.Envelope) (windows.Value, *Error) {
	if e.Properties == nil {
		return windows.Value{}, nil
	}
	for name, text := range e.Properties {
		if strings.EqualFold(name, "fPort") || strings.EqualFold(name, "f_port") {
			port, err := strconv.ParseUint(text, 10, 8)
			if err != nil {
				return windows.Value{}, malformed("the message's property %s is %.40q, which is not a number from 0 to 255", name, text)
			}
			return windows.BigintOf(int64(port)), nil
		}
	}
	return windows.Value{}, nil
}

// addValue adds a record as an event.
func (d *Decoder) addValue(v *windows.Value, raw []byte) *Error {
	if v.Kind() != windows.Record {
		return malformed("the decoder returned no object; make decodeUplink return {data: {…}}, or {data: [{…}, …]} for several events")
	}
	d.out.text = jsontext.AppendValue(d.out.text, v)
	return d.out.add(raw, nil)
}
