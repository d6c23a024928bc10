package payload

import (
	"fmt"
	"unicode/utf8"

	"github.com/gemello/gemello/windows/remark"
)

// keptBuffer is the largest buffer of JSON that a decoder keeps for the next payload.
const keptBuffer = 1 << 20

// converted collects the events that a format other than JSON is converted to.
type converted struct {
	// text is the buffer that the current event is appended to. When it grows, earlier events keep
	// referring to the previous buffer.
	text   []byte
	size   int // of text when the last event ended
	events []Event
	// remarks has one entry for each kind of value that could not be kept as it was sent.
	remarks []remark.Event

	maxEvents, maxSize int
}

func (c *converted) reset(maxEvents, maxSize int) {
	clear(c.events)
	c.text, c.size, c.events = c.text[:0], 0, c.events[:0]
	c.maxEvents, c.maxSize, c.remarks = maxEvents, maxSize, c.remarks[:0]
}

func (c *converted) release() {
	if c.reset(0, 0); cap(c.text) > keptBuffer {
		c.text = nil
	}
}

// add ends an event, whose JSON is the text that was appended since the previous event. If the
// event has an error, that text is discarded. The result is an error about the whole payload.
func (c *converted) add(raw []byte, err *Error) *Error {
	if len(c.events) == c.maxEvents {
		return malformed("the payload has more than %d events; send them in several messages", c.maxEvents)
	}
	if tooLarge := c.checkSize(); tooLarge != nil {
		return tooLarge
	}
	if err != nil {
		c.text = c.text[:c.size]
	}
	c.events = append(c.events, Event{JSON: c.text[c.size:len(c.text):len(c.text)], Raw: raw, Err: err})
	c.size = len(c.text)
	return nil
}

// note counts a value of a field that could not be kept as it was sent.
func (c *converted) note(kind remark.Kind, field string) {
	for i := range c.remarks {
		if c.remarks[i].Kind == kind {
			c.remarks[i].Count++
			return
		}
	}
	c.remarks = append(c.remarks, remark.Event{Kind: kind, Count: 1, Text: "the field " + field})
}

func (c *converted) checkSize() *Error {
	if len(c.text) <= c.maxSize {
		return nil
	}
	return &Error{TooLarge: true, Detail: fmt.Sprintf("the events of the payload exceed the limit of %d bytes when they are converted to JSON; send them in several messages", c.maxSize)}
}

// appendString appends valid UTF-8 as a JSON string.
func appendString[T string | []byte](dst []byte, s T) []byte {
	return append(appendEscaped(append(dst, '"'), s), '"')
}

func appendEscaped[T string | []byte](dst []byte, s T) []byte {
	const hex = "0123456789abcdef"
	from := 0
	for i := range len(s) {
		switch b := s[i]; {
		case b == '"' || b == '\\':
			dst, from = append(append(dst, s[from:i]...), '\\', b), i+1
		case b < ' ':
			dst, from = append(append(dst, s[from:i]...), '\\', 'u', '0', '0', hex[b>>4], hex[b&15]), i+1
		}
	}
	return append(dst, s[from:]...)
}

// textPrefix is how many bytes IsText looks at. Compressed data of this length is practically
// never text.
const textPrefix = 32

// IsText reports whether a payload begins like UTF-8 text without control characters. Zero bytes at
// the end of the payload, as in a C string, are ignored.
func IsText(b []byte) bool { return isText(b, ',') }

// isText is IsText for a text whose delimiter may be a control character.
func isText(b []byte, delimiter rune) bool {
	for i := 0; i < min(len(b), textPrefix); {
		r, size := utf8.DecodeRune(b[i:])
		switch {
		case r == 0:
			return i > 0 && allZero(b[i:])
		case r == utf8.RuneError && size == 1, isControl(r) && r != delimiter:
			return false
		}
		i += size
	}
	return len(b) > 0
}

func isControl(r rune) bool { return r < ' ' && r != '\t' && r != '\n' && r != '\r' }

func allZero(b []byte) bool {
	for _, c := range b {
		if c != 0 {
			return false
		}
	}
	return true
}
