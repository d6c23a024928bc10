package template

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"

	"github.com/gemello/gemello/internal/plainjson"
	"github.com/gemello/gemello/sinks/rows"
)

// maxBody limits a rendered template, which may repeat a large value many times.
const maxBody = 4 << 20

// ErrNotJSON marks a template that is meant as JSON, but is not valid JSON.
var ErrNotJSON = errors.New(`the template must be JSON with placeholders, such as {"text": "{{deviceId}} is too hot"}`)

// Body is JSON or plain text with placeholders.
//
// Parsing decides for each placeholder how its value is escaped. In JSON, a placeholder inside a
// string becomes escaped text, and any other placeholder becomes one complete JSON value. No value
// can therefore change the structure of the body. text/template could not promise that, because it
// leaves the escaping to the template's author.
type Body struct {
	parts
	isJSON bool
}

// meantAsJSON matches the start of an object or an array, but not a text such as "[alarm] too hot".
var meantAsJSON = regexp.MustCompile(`^\s*(\{|\[\s*[\[{"])`)

// ParseBody parses the template of a body with a content type. If contentType is empty, the
// template is plain text unless it is JSON or begins like JSON. special lists the placeholders whose
// values come from [Row.Special].
func ParseBody(text, contentType string, special ...string) (*Body, error) {
	parts, err := split(text, special)
	if err != nil {
		return nil, err
	}
	mediaType, _, _ := strings.Cut(strings.ToLower(contentType), ";")
	if mediaType = strings.TrimSpace(mediaType); mediaType == "" || strings.HasSuffix(mediaType, "json") {
		sample := prepareJSON(parts)
		err := json.Unmarshal(sample, new(json.RawMessage))
		if err == nil {
			return &Body{parts, true}, nil
		}
		if mediaType != "" || meantAsJSON.Match(sample) {
			return nil, fmt.Errorf("%w: %w", ErrNotJSON, err)
		}
	}
	for i := range parts {
		parts[i].escape = escaperOf(mediaType)
	}
	return &Body{parts, false}, nil
}

// ParsePayload parses the template of an MQTT payload. It differs from ParseBody in that a lone
// placeholder is plain text, because devices expect ON and not "ON".
func ParsePayload(text string) (*Body, error) {
	t, err := ParseBody(text, "")
	if err == nil && len(t.parts) == 2 && strings.TrimSpace(t.parts[0].text+t.parts[1].text) == "" {
		return ParseBody(text, "text/plain")
	}
	return t, err
}

// prepareJSON makes the placeholders inside strings escape their values. It returns the body with a
// stand-in for each placeholder.
func prepareJSON(parts []part) (sample []byte) {
	inString, escaped := false, false
	for i, part := range parts {
		sample = append(sample, part.text...)
		for _, c := range part.text {
			if c == '"' && !escaped {
				inString = !inString
			}
			escaped = inString && !escaped && c == '\\'
		}
		switch {
		case part.value == nil:
		case inString:
			parts[i].escape = escapeJSON
			sample = append(sample, '?') // invalid after a backslash and in a \u sequence
		default:
			sample = append(sample, "null"...)
		}
	}
	return sample
}

func escapeJSON(text string) string {
	quoted := plainjson.Encode(text)
	return string(quoted[1 : len(quoted)-1])
}

// escaperOf returns the function that escapes a value in a body other than JSON.
func escaperOf(mediaType string) func(string) string {
	switch {
	case mediaType == "application/x-www-form-urlencoded":
		return url.QueryEscape
	case mediaType == "text/html" || strings.HasSuffix(mediaType, "xml"):
		return html.EscapeString
	}
	return func(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }
}

// IsJSON reports whether every body of the template is JSON.
func (t *Body) IsJSON() bool { return t.isJSON }

// Render returns the body for a row.
func (t *Body) Render(r *Row) ([]byte, error) {
	if r.Err != nil {
		return nil, r.Err
	}
	var body []byte
	for _, part := range t.parts {
		body = append(body, part.text...)
		if part.value == nil {
			break
		}
		switch v := part.value(r); {
		case v.Kind == rows.Null && part.escape != nil:
		case v.Kind == rows.Null:
			body = append(body, "null"...)
		case part.escape != nil:
			body = append(body, part.escape(string(v.Text))...)
		case v.Kind == rows.String:
			body = append(body, plainjson.Encode(string(v.Text))...)
		case json.Valid(v.JSON):
			body = append(body, bytes.ToValidUTF8(v.JSON, []byte("\uFFFD"))...)
		default:
			return nil, fmt.Errorf("the row has a value that is not valid JSON: %.40q", v.JSON)
		}
		if len(body) > maxBody {
			return nil, fmt.Errorf("the template produces a body of more than %d MiB for this row", maxBody>>20)
		}
	}
	return body, nil
}
