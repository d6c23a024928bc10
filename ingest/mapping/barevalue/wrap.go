package barevalue

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/plainjson"
)

const jsonSpace = " \t\r\n"

// nonFinite is what firmware prints for a failed sensor. Other spellings, such as INF, may be meant as text.
var nonFinite = []string{"nan", "-nan", "NaN", "inf", "-inf"}

// Field returns the last level of a topic that is neither empty nor the name of the device, or "".
func Field(topic, deviceName string) string {
	for topic != "" {
		slash := strings.LastIndexByte(topic, '/')
		if level := topic[slash+1:]; level != "" && level != deviceName {
			return level
		}
		topic = topic[:max(slash, 0)]
	}
	return ""
}

// StartsDocument reports whether a payload begins like a JSON object or array.
func StartsDocument(payload []byte) bool {
	text := bytes.TrimLeft(payload, jsonSpace)
	return len(text) > 0 && (text[0] == '{' || text[0] == '[')
}

// Wrap returns a JSON object with one field that holds a bare value. If field is empty, the field is
// named "value". A JSON number, string, true, false or null keeps its type, nan and inf become null, and
// any other text becomes a string.
//
// Wrap reports false if the payload is empty, is binary, or begins like a JSON object or array. A
// truncated object thus remains an error that pipelines report.
func Wrap(field string, payload []byte) ([]byte, bool) {
	value := bytes.Trim(payload, jsonSpace)
	binary := func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune(jsonSpace, r) }
	if len(value) == 0 || StartsDocument(value) || !utf8.Valid(value) || bytes.ContainsFunc(value, binary) {
		return nil, false
	}
	var content any = string(value)
	if json.Valid(value) {
		content = json.RawMessage(value)
	} else if slices.Contains(nonFinite, string(value)) {
		content = nil
	}

	object, err := plainjson.Marshal(map[string]any{cmp.Or(field, "value"): content})
	return object, err == nil
}
