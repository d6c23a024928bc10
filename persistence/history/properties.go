package history

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"iter"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"
)

// A value that is not UTF-8 is stored as an object, so that no byte is lost.
const binaryPrefix, binarySuffix = `{"base64":`, `}`

// AppendProperties appends the JSON object of [Row.Properties], or nothing if there are no properties.
// The members keep their order, and a name may repeat, as the headers of a Kafka record can.
func AppendProperties(dst []byte, properties iter.Seq2[string, string]) []byte {
	separator := byte('{')
	for name, value := range properties {
		dst = append(appendQuoted(append(dst, separator), strings.ToValidUTF8(name, "\uFFFD")), ':')
		separator = ','
		if utf8.ValidString(value) {
			dst = appendQuoted(dst, value)
		} else {
			dst = append(appendQuoted(append(dst, binaryPrefix...), base64.StdEncoding.EncodeToString([]byte(value))), binarySuffix...)
		}
	}
	if separator == '{' {
		return dst
	}
	return append(dst, '}')
}

// appendQuoted uses only the escapes that JSON and Go have in common, so that strconv can read the text.
func appendQuoted(dst []byte, text string) []byte {
	dst = append(dst, '"')
	for i := range len(text) {
		switch c := text[i]; {
		case c == '"' || c == '\\':
			dst = append(dst, '\\', c)
		case c < ' ':
			dst = fmt.Appendf(dst, `\u%04x`, c)
		default:
			dst = append(dst, c)
		}
	}
	return append(dst, '"')
}

// EachProperty yields the names and values that [AppendProperties] has written. It stops at anything else.
func EachProperty(properties []byte) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for rest := string(properties); len(rest) > 1; {
			name, after, ok := cutQuoted(rest[1:]) // after { or a comma
			if !ok {
				return
			}
			after, binary := strings.CutPrefix(strings.TrimPrefix(after, ":"), binaryPrefix)
			var value string
			if value, rest, ok = cutQuoted(after); ok && binary {
				raw, err := base64.StdEncoding.DecodeString(value)
				value, rest, ok = string(raw), strings.TrimPrefix(rest, binarySuffix), err == nil
			}
			if !ok || !yield(name, value) {
				return
			}
		}
	}
}

// HasTopic reports whether the properties of a device's message seem to have its MQTT topic.
func HasTopic(properties []byte) bool { return bytes.Contains(properties, []byte(`"topic":`)) }

func cutQuoted(text string) (value, rest string, ok bool) {
	quoted, err := strconv.QuotedPrefix(text)
	if err == nil {
		value, err = strconv.Unquote(quoted)
	}
	return value, text[len(quoted):], err == nil
}

// BagProperties yields all properties in the property bag of a device's message. System properties
// keep their names, such as $.mid.
func BagProperties(bag string) iter.Seq2[string, string] {
	unescape := func(text string) string {
		if plain, err := url.PathUnescape(text); err == nil {
			return plain
		}
		return text
	}
	return func(yield func(name, value string) bool) {
		for pair := range strings.SplitSeq(bag, "&") {
			if name, value, _ := strings.Cut(pair, "="); name != "" && !yield(unescape(name), unescape(value)) {
				return
			}
		}
	}
}

// AppendBag appends the property bag, as the device log has it, for a row's properties.
func AppendBag(dst, properties []byte) []byte {
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	separator := ""
	for name, value := range EachProperty(properties) {
		dst = append(append(append(append(dst, separator...), escape(name)...), '='), escape(value)...)
		separator = "&"
	}
	return dst
}
