package webhook

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sinks/rows"
)

// maxBody limits a rendered template, which may repeat a large value many times.
const maxBody = 4 << 20

// template is JSON or plain text with placeholders.
//
// Parsing decides for each placeholder how its value is escaped. In JSON, a placeholder inside a
// string becomes escaped text, and any other placeholder becomes one complete JSON value. No value
// can therefore change the structure of the body. text/template could not promise that, because it
// leaves the escaping to the template's author.
type template struct {
	parts  []templatePart
	isJSON bool
}

// templatePart is literal text, followed by a placeholder unless it is the last part.
type templatePart struct {
	text   string
	name   string // of the placeholder
	value  func(*alert) rows.Value
	column string              // that the placeholder reads; empty for {{.}} and names with $
	escape func(string) string // for the value's text; nil inserts a JSON value
}

// meantAsJSON matches the start of an object or an array, but not a text such as "[alarm] too hot".
var meantAsJSON = regexp.MustCompile(`^\s*(\{|\[\s*[\[{"])`)

// parseTemplate parses the template of a body with a content type. If contentType is empty, the
// template is plain text unless it is JSON or begins like JSON.
func parseTemplate(text, contentType string) (*template, error) {
	parts, err := splitTemplate(text)
	if err != nil {
		return nil, err
	}
	mediaType, _, _ := strings.Cut(strings.ToLower(contentType), ";")
	if mediaType = strings.TrimSpace(mediaType); mediaType == "" || strings.HasSuffix(mediaType, "json") {
		sample := prepareJSON(parts)
		err := json.Unmarshal(sample, new(json.RawMessage))
		if err == nil {
			return &template{parts, true}, nil
		}
		if mediaType != "" || meantAsJSON.Match(sample) {
			return nil, fmt.Errorf(`the template must be JSON with placeholders, such as {"text": "{{deviceId}} is too hot"}, unless the headers have Content-Type: text/plain: %w`, err)
		}
	}
	for i := range parts {
		parts[i].escape = escaperOf(mediaType)
	}
	return &template{parts, false}, nil
}

// uses reports whether the template has a placeholder with the name.
func (t *template) uses(name string) bool {
	return slices.ContainsFunc(t.parts, func(part templatePart) bool { return part.name == name })
}

func splitTemplate(text string) (parts []templatePart, err error) {
	for {
		literal, rest, found := strings.Cut(text, "{{")
		part := templatePart{text: literal}
		if !found {
			return append(parts, part), nil
		}
		name, after, closed := strings.Cut(rest, "}}")
		if !closed {
			return nil, fmt.Errorf("the template has no }} after %.40q", "{{"+rest)
		}
		part.name = strings.TrimSpace(name)
		if part.value, part.column, err = parsePlaceholder(part.name); err != nil {
			return nil, fmt.Errorf("the template has the invalid placeholder %.60q: %w", "{{"+name+"}}", err)
		}
		parts, text = append(parts, part), after
	}
}

// prepareJSON makes the placeholders inside strings escape their values. It returns the body with a
// stand-in for each placeholder.
func prepareJSON(parts []templatePart) (sample []byte) {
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
	quoted := quote(text)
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

// pathStep matches the first step of a path: .name, ['name'] or [index].
var pathStep = regexp.MustCompile(`^(?:\.([\pL\pN_$@-]+)|\['([^']+)'\]|\[([0-9]+)\])`)

func parsePlaceholder(name string) (value func(*alert) rows.Value, column string, err error) {
	switch name {
	case ".":
		return func(a *alert) rows.Value { return valueOf(a.data()) }, "", nil
	case "$id":
		return func(a *alert) rows.Value { return textValue(a.id) }, "", nil
	case "$key":
		return func(a *alert) rows.Value { return textValue(string(a.record.Key)) }, "", nil
	case "$topic":
		return func(a *alert) rows.Value { return textValue(a.record.Topic) }, "", nil
	case "$timestamp":
		return func(a *alert) rows.Value { return textValue(a.timestamp()) }, "", nil
	}
	if value := alarmPlaceholder(name); value != nil {
		return value, "", nil
	}
	if strings.HasPrefix(name, "$") {
		return nil, "", errors.New("the only placeholder names that begin with $ are $id, $key, $topic and $timestamp, and for alarms $subject, $text, $link and $count")
	}
	if !strings.HasPrefix(name, ".") && !strings.HasPrefix(name, "[") {
		name = "." + name
	}
	var path []string
	for name != "" {
		step := pathStep.FindStringSubmatch(name)
		if step == nil {
			return nil, "", errors.New("a placeholder must be a column or a path, such as {{deviceId}}, {{location.city}}, {{values[0]}} or {{['max temp']}}")
		}
		path, name = append(path, step[1]+step[2]+step[3]), name[len(step[0]):]
	}
	return func(a *alert) rows.Value { return follow(a.members, path) }, path[0], nil
}

// follow returns the value at a path, which is null if the row has nothing there.
func follow(members []rows.Member, path []string) rows.Value {
	v, _ := member(members, path[0])
	for _, step := range path[1:] {
		if v.Kind != rows.Nested {
			return rows.Value{}
		}
		if v.JSON[0] == '{' {
			members, _ = new(rows.Scanner).Scan(v.JSON, rows.Sender{}) // an error leaves no members
			v, _ = member(members, step)
			continue
		}
		var elements []json.RawMessage
		i, err := strconv.Atoi(step)
		if err != nil || json.Unmarshal(v.JSON, &elements) != nil || i < 0 || i >= len(elements) {
			return rows.Value{}
		}
		v = valueOf(elements[i])
	}
	return v
}

func textValue(text string) rows.Value {
	return rows.Value{Kind: rows.String, JSON: quote(text), Text: []byte(text)}
}

// valueOf returns the value of a JSON text, which is null if the text is not valid.
func valueOf(text []byte) rows.Value {
	members, err := new(rows.Scanner).Scan(slices.Concat([]byte(`{"":`), text, []byte("}")), rows.Sender{})
	if err != nil {
		return rows.Value{}
	}
	return members[0].Value
}

// render returns the body for an alert.
func (t *template) render(a *alert) ([]byte, error) {
	if a.notRow != nil {
		return nil, a.notRow
	}
	var body []byte
	for _, part := range t.parts {
		body = append(body, part.text...)
		if part.value == nil {
			break
		}
		switch v := part.value(a); {
		case v.Kind == rows.Null && part.escape != nil:
		case v.Kind == rows.Null:
			body = append(body, "null"...)
		case part.escape != nil:
			body = append(body, part.escape(string(v.Text))...)
		case v.Kind == rows.String:
			body = append(body, quote(string(v.Text))...)
		case json.Valid(v.JSON):
			body = append(body, bytes.ToValidUTF8(v.JSON, []byte("\uFFFD"))...)
		default:
			return nil, fmt.Errorf("the row has a value that is not valid JSON: %.40q", v.JSON)
		}
		if len(body) > maxBody {
			return nil, fmt.Errorf("the template produces a request body of more than %d MiB for this row", maxBody>>20)
		}
	}
	return body, nil
}
