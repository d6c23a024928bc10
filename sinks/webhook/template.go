package webhook

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sinks/rows"
)

// maxBody limits a rendered template, which may repeat a large value many times.
const maxBody = 4 << 20

// template is JSON text with placeholders.
//
// Parsing decides for each placeholder whether it is inside a JSON string. A placeholder inside a
// string becomes escaped text, and any other placeholder becomes one complete JSON value. No value
// can therefore change the structure of the body. text/template could not promise that, because it
// leaves the escaping to the template's author.
type template []templatePart

// templatePart is literal text, followed by a placeholder unless it is the last part.
type templatePart struct {
	text     string
	value    func(*alert) rows.Value
	inString bool
}

func parseTemplate(text string) (template, error) {
	var t template
	var sample []byte // the body with a stand-in for each placeholder
	inString, escaped, from := false, false, 0
	for i := 0; i < len(text); i++ {
		if !strings.HasPrefix(text[i:], "{{") {
			sample = append(sample, text[i])
			if text[i] == '"' && !escaped {
				inString = !inString
			}
			escaped = inString && !escaped && text[i] == '\\'
			continue
		}
		name, _, closed := strings.Cut(text[i+2:], "}}")
		if !closed {
			return nil, fmt.Errorf("the template has no }} after %.40q", text[i:])
		}
		value, err := parsePlaceholder(strings.TrimSpace(name))
		if err != nil {
			return nil, fmt.Errorf("the template has the invalid placeholder %.60q: %w", "{{"+name+"}}", err)
		}
		t = append(t, templatePart{text[from:i], value, inString})
		if inString {
			sample = append(sample, '?') // invalid after a backslash and in a \u sequence
		} else {
			sample = append(sample, "null"...)
		}
		from = i + len(name) + 4
		i = from - 1
	}
	if err := json.Unmarshal(sample, new(json.RawMessage)); err != nil {
		return nil, fmt.Errorf(`the template must be JSON with placeholders, such as {"text": "{{deviceId}} is too hot"}: %w`, err)
	}
	return append(t, templatePart{text: text[from:]}), nil
}

// pathStep matches the first step of a path: .name, ['name'] or [index].
var pathStep = regexp.MustCompile(`^(?:\.([\pL\pN_$@-]+)|\['([^']+)'\]|\[([0-9]+)\])`)

func parsePlaceholder(name string) (func(*alert) rows.Value, error) {
	switch name {
	case ".":
		return func(a *alert) rows.Value { return valueOf(a.data()) }, nil
	case "$id":
		return func(a *alert) rows.Value { return textValue(a.id) }, nil
	case "$key":
		return func(a *alert) rows.Value { return textValue(string(a.record.Key)) }, nil
	case "$topic":
		return func(a *alert) rows.Value { return textValue(a.record.Topic) }, nil
	case "$timestamp":
		return func(a *alert) rows.Value { return textValue(a.timestamp()) }, nil
	}
	if strings.HasPrefix(name, "$") {
		return nil, errors.New("the names that begin with $ are $id, $key, $topic and $timestamp")
	}
	if !strings.HasPrefix(name, ".") && !strings.HasPrefix(name, "[") {
		name = "." + name
	}
	var path []string
	for name != "" {
		step := pathStep.FindStringSubmatch(name)
		if step == nil {
			return nil, errors.New("write a column or a path, such as {{deviceId}}, {{location.city}}, {{values[0]}} or {{['max temp']}}")
		}
		path, name = append(path, step[1]+step[2]+step[3]), name[len(step[0]):]
	}
	return func(a *alert) rows.Value { return follow(a.members, path) }, nil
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
func (t template) render(a *alert) ([]byte, error) {
	if a.notRow != nil {
		return nil, a.notRow
	}
	var body []byte
	for _, part := range t {
		body = append(body, part.text...)
		if part.value == nil {
			break
		}
		switch v := part.value(a); {
		case v.Kind == rows.Null && part.inString:
		case v.Kind == rows.Null:
			body = append(body, "null"...)
		case part.inString:
			quoted := quote(string(v.Text))
			body = append(body, quoted[1:len(quoted)-1]...)
		case v.Kind == rows.String:
			body = append(body, quote(string(v.Text))...)
		case json.Valid(v.JSON):
			body = append(body, bytes.ToValidUTF8(v.JSON, []byte("\uFFFD"))...)
		default:
			return nil, fmt.Errorf("the row has a value that is not valid JSON: %.40q", v.JSON)
		}
		if len(body) > maxBody {
			return nil, fmt.Errorf("the template gives a body of more than %d MiB for this row", maxBody>>20)
		}
	}
	return body, nil
}
