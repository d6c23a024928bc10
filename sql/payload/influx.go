package payload

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/windows"
)

// influxReader converts InfluxDB's line protocol to JSON in one pass. A line
//
//	weather,site=roof temperature=21.5,gusts=3i 1700000000000000000
//
// becomes an object with the members measurement, tags, fields and time. Tags and fields have records
// of their own, because they may have the same names as each other, and as the other two members.
type influxReader struct {
	data      []byte
	at        int
	perSecond int64 // units of a timestamp
	text      []byte
	fault     string // the first one of the current line
}

// unitsPerSecond converts a valid precision.
func unitsPerSecond(precision string) int64 {
	return map[string]int64{"s": 1, "ms": 1e3, "us": 1e6, "ns": 1e9}[precision]
}

// tickOf converts a number of units since 1970. It reports false outside the years 1 to 9999.
func tickOf(n, perSecond int64) (windows.Tick, bool) {
	seconds := n / perSecond
	if seconds < int64(windows.MinTick/windows.Second) || seconds > int64(windows.MaxTick/windows.Second) {
		return 0, false
	}
	t := windows.Tick(seconds)*windows.Second + windows.Tick(n%perSecond*int64(windows.Second)/perSecond)
	return t, t >= windows.MinTick
}

// convertInflux adds an event for each line. All bad lines together are one more event, so that a
// payload has one dead letter at most.
func convertInflux(f *Format, data []byte, out *converted) *Error {
	if beginsAsJSON(data) {
		return malformed("the payload is JSON, but the pipeline's format is influx")
	}
	r := newInfluxReader(f, data)
	var first *Error
	var bad []byte
	badLines := 0
	for r.findLine() {
		start := r.at
		r.text = out.text
		if line := r.line(); r.fault == "" {
			out.text = r.text
			if err := out.add(line, nil); err != nil {
				return err
			}
		} else if bad, badLines = append(append(bad, line...), '\n'), badLines+1; first == nil {
			first = malformed("cannot read line %d of the line protocol: %s", 1+bytes.Count(r.data[:start], []byte("\n")), r.fault)
		}
	}
	if badLines > 1 {
		first.Detail += fmt.Sprintf(" (%d lines cannot be read)", badLines)
	}
	if first == nil || len(out.events) == 0 {
		return first
	}
	return out.add(bad, first)
}

func newInfluxReader(f *Format, data []byte) *influxReader {
	return &influxReader{data: bytes.TrimRight(bytes.TrimPrefix(data, []byte("\ufeff")), "\x00"), perSecond: f.perSecond}
}

// splitInflux returns each line of a file as a message.
func (f *Format) splitInflux(file []byte) (messages []Message, _ *Error) {
	r, number, counted := newInfluxReader(f, file), 1, 0
	for r.findLine() {
		if len(messages) == maxSplitMessages {
			return nil, malformed("the file has too many lines; divide it into several files")
		}
		number, counted, r.text = number+bytes.Count(r.data[counted:r.at], []byte("\n")), r.at, r.text[:0]
		messages = append(messages, Message{r.line(), number})
	}
	return messages, nil
}

// findLine skips empty lines and comments, and reports whether a line follows.
func (r *influxReader) findLine() bool {
	for r.skip(" \t\r\n"); r.accept('#'); r.skip(" \t\r\n") {
		r.until("\n")
	}
	return r.at < len(r.data)
}

// line converts a line, and returns it without its end.
func (r *influxReader) line() []byte {
	start := r.at
	r.fault, r.text = "", append(r.text, `{"measurement":`...)
	r.name(", ", "the measurement")
	r.text = append(r.text, `,"tags":{`...)
	for r.fault == "" && r.accept(',') {
		r.key("tag")
		r.tagValue()
	}
	r.text = append(bytes.TrimSuffix(r.text, []byte(",")), `},"fields":{`...)
	if r.skip(" "); r.atLineEnd() {
		r.fail("the line has no fields; write it as in: weather,site=roof temperature=21.5")
	}
	for more := true; more && r.fault == ""; more = r.accept(',') {
		r.fieldValue(r.key("field"))
	}
	r.text = append(bytes.TrimSuffix(r.text, []byte(",")), `},"time":`...)
	r.timestamp()
	r.until("\n")
	line := bytes.TrimSuffix(r.data[start:r.at], []byte("\r"))
	if !utf8.Valid(line) {
		r.fault = "the line is not valid UTF-8"
	}
	return line
}

func (r *influxReader) fail(format string, args ...any) {
	if r.fault == "" {
		r.fault = fmt.Sprintf(format, args...)
	}
}

func (r *influxReader) atAny(set string) bool {
	return r.at < len(r.data) && strings.IndexByte(set, r.data[r.at]) >= 0
}

func (r *influxReader) atLineEnd() bool { return r.at == len(r.data) || r.atAny("\r\n") }

func (r *influxReader) accept(b byte) bool {
	found := r.at < len(r.data) && r.data[r.at] == b
	if found {
		r.at++
	}
	return found
}

func (r *influxReader) skip(set string) {
	for r.atAny(set) {
		r.at++
	}
}

// until returns the bytes up to one of a set, or to the end.
func (r *influxReader) until(set string) []byte {
	start := r.at
	for r.at < len(r.data) && !r.atAny(set) {
		r.at++
	}
	return r.data[start:r.at]
}

// escaped appends a text up to one of the ends as a JSON string, and returns the text as it is
// written. A backslash is an ordinary character unless one of the escapable characters follows.
func (r *influxReader) escaped(ends, escapable string) []byte {
	start, from := r.at, r.at
	r.text = append(r.text, '"')
	for r.at < len(r.data) && !r.atAny(ends) {
		backslash := r.data[r.at] == '\\'
		if r.at++; backslash && r.atAny(escapable) {
			r.text, from = appendEscaped(r.text, r.data[from:r.at-1]), r.at
			r.at++
		}
	}
	r.text = append(appendEscaped(r.text, r.data[from:r.at]), '"')
	return r.data[start:r.at]
}

// name appends a text that ends at one of the special characters, and must not be empty.
func (r *influxReader) name(special, what string) []byte {
	name := r.escaped(special+"\r\n", special)
	if len(name) == 0 {
		r.fail("%s is missing", what)
	}
	return name
}

// key appends the name of a tag or field, and returns the name as it is written.
func (r *influxReader) key(kind string) []byte {
	name := r.name(",= ", "the name of a "+kind)
	if !r.accept('=') {
		r.fail("the %s %.40q has no value; write name=value, and put a backslash before a space or comma in a name", kind, name)
	}
	r.text = append(r.text, ':')
	return name
}

func (r *influxReader) tagValue() {
	if len(r.escaped(", \r\n", ",= ")) == 0 {
		r.fail("the value of a tag is missing")
	}
	r.text = append(r.text, ',')
}

func (r *influxReader) fieldValue(name []byte) {
	if r.accept('"') {
		if r.escaped(`"`, `"\`); !r.accept('"') {
			r.fail("the string of the field %.40q has no closing quotation mark", name)
		}
	} else if word := string(r.until(", \r\n")); !r.word(word) {
		r.fail(`the field %.40q has the value %.40q; write a value as in 21.5, 3i, 3u, true or "text"`, name, word)
	}
	r.text = append(r.text, ',')
}

// word appends a number or Boolean, and reports whether the word is one.
func (r *influxReader) word(word string) bool {
	switch word {
	case "t", "T", "true", "True", "TRUE", "f", "F", "false", "False", "FALSE":
		r.text = strconv.AppendBool(r.text, word[0] == 't' || word[0] == 'T')
		return true
	}
	if digits, ok := strings.CutSuffix(word, "i"); ok {
		n, err := strconv.ParseInt(digits, 10, 64)
		r.text = strconv.AppendInt(r.text, n, 10)
		return err == nil
	}
	if digits, ok := strings.CutSuffix(word, "u"); ok {
		n, err := strconv.ParseUint(digits, 10, 64)
		r.text = strconv.AppendUint(r.text, n, 10)
		return err == nil
	}
	f, err := strconv.ParseFloat(word, 64)
	r.text = appendFloatText(r.text, f, 64)
	return err == nil && strings.Trim(word, "+-.0123456789eE") == "" // Go also reads NaN, Inf and hexadecimal
}

// timestamp appends the time, and ends the object.
func (r *influxReader) timestamp() {
	if r.fault != "" {
		return
	}
	before := r.at
	if r.skip(" \t"); r.atLineEnd() {
		r.text = append(r.text, "null}"...)
	} else if r.at > before {
		word := r.until(" \t\r\n")
		n, err := strconv.ParseInt(string(word), 10, 64)
		t, ok := tickOf(n, r.perSecond)
		if err != nil {
			r.fail("the timestamp %.40q is not a 64-bit integer", word)
		} else if !ok {
			r.fail("the timestamp %d is not in the years 1 to 9999; check the setting precision", n)
		}
		r.text = append(appendString(r.text, t.String()), '}')
	}
	r.skip(" \t\r")
	if rest := r.until("\n"); len(rest) > 0 {
		r.fail("the line has the unexpected text %.40q at its end", rest)
	}
}
