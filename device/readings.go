package device

import (
	"bytes"
	"iter"
	"strconv"
	"strings"

	"github.com/gemello/gemello/internal/jsonscan"
)

// Readings are what the driver of a device type has made of one message. They are stored beside the
// message, so no reader needs the type. A message without a type has no readings at all.
//
// Each line is a JSON text in one of these forms:
//
//	[1767348000000,{"temperature":21.0}]   a reading, with its time
//	[0,{"rssi":-70},["temperature"]]       a reading with [Reading.Unfit]
//	[0,{"rssi":-70,"power":true},[],2]     a reading with [Reading.FirstField]
//	[0,{"power":true},[],1,"plug"]         a reading with [Reading.Type]
//	"the payload is not CSV"               why a part of the message, or all of it, cannot be read
//	[]                                     the message has no events
//	{"shared":{"serial":"A1"},…}           the first line of a large batch: see [Shared]
//	{"original":"[0,{\"power\":false}]\n"}  the last line if the owner has corrected the readings
type Readings []byte

// NoReadings is the content of [Readings] for a message without events.
const NoReadings = "[]\n"

// Reading is one line of [Readings]. Either JSON or Error is set.
type Reading struct {
	// Time is the time of measurement in Unix milliseconds. 0 stands for the message's arrival, which
	// is not known before the log has the message.
	Time int64
	// JSON is an object with the type's fields and the message's other members.
	JSON []byte
	// Error is a JSON string.
	Error []byte
	// Unfit is a JSON array with the names of the fields that the message had without a usable value, or
	// nil. JSON lacks these fields.
	Unfit []byte
	// FirstField is the place among the members of JSON, counted from 1, at which the type's fields
	// begin. It is 0 if the reading has no field with a value, or does not say which members are fields.
	FirstField int
	// Type is the name of the device type that has made the reading. Earlier releases have stored no name.
	Type []byte
}

// UnfitFields yields the names in Unfit.
func (r Reading) UnfitFields() iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := 1; jsonscan.Peek(r.Unfit, i) == '"'; {
			end, _ := jsonscan.String(r.Unfit, i)
			if end == jsonscan.Invalid || !yield(string(jsonscan.AppendUnescaped(nil, r.Unfit[i+1:end-1]))) {
				return
			}
			i = end + 1
		}
	}
}

// IsUnfit reports whether the field with a name, in any case, was unfit.
func (r Reading) IsUnfit(name string) bool {
	for unfit := range r.UnfitFields() {
		if strings.EqualFold(unfit, name) {
			return true
		}
	}
	return false
}

// Append adds a reading whose object has no line break.
func (r Readings) Append(time int64, object []byte) Readings {
	return r.AppendReading(Reading{Time: time, JSON: object})
}

// AppendReading adds a line as [Readings.All] yields it.
func (r Readings) AppendReading(one Reading) Readings {
	if one.Error != nil {
		return append(append(r, one.Error...), '\n')
	}
	r = append(strconv.AppendInt(append(r, '['), one.Time, 10), ',')
	r = append(r, one.JSON...)

	hasPlace := one.FirstField > 0 || len(one.Type) > 0
	if len(one.Unfit) > 0 {
		r = append(append(r, ','), one.Unfit...)
	} else if hasPlace {
		r = append(r, ",[]"...)
	}

	if hasPlace {
		r = strconv.AppendInt(append(r, ','), int64(one.FirstField), 10)
	}
	if len(one.Type) > 0 { // the name of a type needs no escapes
		r = append(append(append(r, ',', '"'), one.Type...), '"')
	}
	return append(r, ']', '\n')
}

// All yields the lines in order. A malformed line is yielded as an error.
func (r Readings) All() iter.Seq[Reading] {
	return func(yield func(Reading) bool) {
		if r.HasShared() {
			r.allWithShared(yield)
			return
		}

		for line := range bytes.Lines(r) {
			if isReading := string(line) != NoReadings && line[0] != '{'; isReading && !yield(parseReading(line)) {
				return
			}
		}
	}
}

// Single returns the reading of a message that has one reading and no error.
func (r Readings) Single() (Reading, bool) {
	end := bytes.IndexByte(r, '\n') + 1
	hasMore := end < len(r) && r[end] != '{'
	if end == 0 || r[0] != '[' || hasMore {
		return Reading{}, false
	}

	one := parseReading(r[:end])
	return one, one.Error == nil
}

// TypeErrorPrefix begins an error of a driver, and is followed by the name of the type and a colon.
const TypeErrorPrefix = "the type "

// Type returns the name of the type that has made the readings, or "" if they do not say.
func (r Readings) Type() string {
	for one := range r.Original().All() {
		if text, ok := bytes.CutPrefix(one.Error, []byte(`"`+TypeErrorPrefix)); ok {
			name, _, _ := bytes.Cut(text, []byte(":"))
			return string(name)
		}
		if one.Error == nil {
			return string(one.Type)
		}
	}
	return ""
}

const originalPrefix = `{"original":`

// CorrectedFrom marks the readings as a correction of the readings that a driver has made, which may be empty.
func (r Readings) CorrectedFrom(original Readings) Readings {
	if len(r) == 0 {
		r = append(r, NoReadings...)
	}
	return append(appendString(append(r, originalPrefix...), string(original)), '}', '\n')
}

// IsCorrected reports whether the owner has voided or corrected any of the readings.
func (r Readings) IsCorrected() bool { return bytes.HasSuffix(r, []byte("\"}\n")) }

// IsVoided reports whether the owner has voided the whole message.
func (r Readings) IsVoided() bool { return bytes.HasPrefix(r, []byte(NoReadings+originalPrefix)) }

// Original returns the readings without the owner's corrections.
func (r Readings) Original() Readings {
	if !r.IsCorrected() {
		return r
	}

	_, text, _ := bytes.Cut(r[:len(r)-len("\"}\n")], []byte("\n"+originalPrefix+`"`))
	return jsonscan.AppendUnescaped(nil, text)
}

// maxTimeDigits covers the times up to the year 5138, and keeps them far from an overflow.
const maxTimeDigits = 14

func parseReading(line []byte) (r Reading) {
	if line[0] == '"' {
		return Reading{Error: bytes.TrimSuffix(line, []byte("\n"))}
	}
	i := 1
	for ; i < len(line) && i <= maxTimeDigits && line[i]-'0' <= 9; i++ {
		r.Time = 10*r.Time + int64(line[i]-'0')
	}
	if line[0] == '[' && len(line) >= i+len(",{}]\n") && line[i] == ',' && bytes.HasSuffix(line, []byte("]\n")) {
		var rest []byte
		rest, r.Type = cutType(line[i+1 : len(line)-2])
		r.JSON, r.Unfit, r.FirstField = cutMarks(rest)
	}
	if !bytes.HasSuffix(r.JSON, []byte("}")) {
		return malformedReading()
	}
	return r
}

func malformedReading() Reading { return Reading{Error: []byte(`"the stored reading is malformed"`)} }

// cutType takes the name of the type from the end of a reading's elements.
func cutType(text []byte) (rest, name []byte) {
	last := len(text) - 1
	if text[last] != '"' {
		return text, nil
	}

	if at := bytes.LastIndexByte(text[:last], '"'); at > 1 && text[at-1] == ',' {
		return text[:at-1], text[at+1 : last]
	}
	return text, nil
}

// cutMarks splits the elements of a reading that follow its time. It reads from the end, which spares it
// a scan of the object.
func cutMarks(text []byte) (object, unfit []byte, firstField int) {
	const maxPlace = 1 << 24 // beyond the members of any message
	end := len(text)
	for scale := 1; end > 1 && text[end-1]-'0' <= 9 && scale < maxPlace; scale *= 10 {
		end--
		firstField += scale * int(text[end]-'0')
	}
	if end < len(text) {
		if !bytes.HasSuffix(text[:end], []byte("],")) {
			return nil, nil, 0
		}
		text = text[:end-1]
	}
	if text[len(text)-1] != ']' {
		return text, nil, 0
	}
	if object, ok := bytes.CutSuffix(text, []byte(",[]")); ok {
		return object, nil, firstField
	}
	for at := len(text); at > 0; {
		// A name can end like the separator. What follows that place has an odd number of quotes.
		at = bytes.LastIndex(text[:at], []byte(`},["`))
		if at >= 0 && jsonscan.Value(text, at+2, 0) == len(text) {
			return text[:at+1], text[at+2:], firstField
		}
	}
	return nil, nil, 0
}
