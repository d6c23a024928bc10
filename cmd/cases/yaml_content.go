package cases

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/sql/recordfile"
)

// inputs are records by the name of their source, or those of the only one.
func (r *reader) inputs(n *yaml.Node) (all []Input, err error) {
	add := func(name string, v *yaml.Node) (err error) {
		in := Input{Name: name}
		in.Content, err = r.content("inputs", v, []string{"from", "arrival_by", "device", "properties", "chained"}, func(key string, v *yaml.Node) (err error) {
			switch key {
			case "chained":
				in.Chained, err = r.boolean(key, v)
			case "from":
				in.From, err = r.text(key, v)
			case "properties":
				in.Properties, err = r.properties(v)
			case "device":
				in.Device, err = r.text(key, v)
			default:
				in.ArrivalBy, err = r.text(key, v)
			}
			return err
		})
		all = append(all, in)
		return err
	}
	if n.Kind != yaml.MappingNode {
		return all, add("", n)
	}
	return all, r.each(n, nil, add)
}

func (r *reader) expect(n *yaml.Node) (all []Expectation, err error) {
	add := func(name string, v *yaml.Node) (err error) {
		e := Expectation{Output: name, line: v.Line}
		e.Content, err = r.content("expect", v, []string{"ordered", "ignore"}, func(key string, v *yaml.Node) (err error) {
			if key == "ignore" {
				e.Ignore, err = r.list(key, v)
			} else {
				e.Ordered, err = r.boolean(key, v)
			}
			return err
		})
		all = append(all, e)
		return err
	}
	if n.Kind != yaml.MappingNode {
		return all, add("", n)
	}
	return all, r.each(n, nil, add)
}

// content reads a file's name, the records themselves, or a mapping with one of both and
// more keys.
func (r *reader) content(key string, n *yaml.Node, more []string, visit func(key string, v *yaml.Node) error) (Content, error) {
	c := Content{caseFile: r.file}
	switch n.Kind {
	case yaml.ScalarNode:
		if n.Tag == "!!null" {
			return c, r.wrong(n, key, "", "a file name or a list of records ([] for no records)")
		}
		if text := strings.TrimSpace(n.Value); n.Style == yaml.LiteralStyle || strings.Contains(text, "\n") || strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[") {
			c.Text, c.textLines = []byte(text), linesOf(n)
		} else {
			file, err := r.path(n, text)
			return Content{caseFile: r.file, File: file}, err
		}
		return c, nil
	case yaml.SequenceNode:
		for _, node := range n.Content {
			var err error
			from := len(c.Text)
			if c.Text, err = r.json(c.Text, node, 0); err != nil {
				return c, err
			}
			one, err := r.item(key, resolve(node), c.Text[from:])
			if err != nil {
				return c, err
			}
			c.Text, c.textLines, c.items = append(c.Text, '\n'), append(c.textLines, node.Line), append(c.items, one)
		}
		return c, nil
	}
	keys := append([]string{"file", "rows", "format", "delimiter"}, more...)
	given := 0
	err := r.each(n, keys, func(key string, v *yaml.Node) error {
		switch key {
		case "file", "rows":
			part, err := r.content(key, v, nil, nil)
			c.File, c.Text, c.textLines, c.items, given = part.File, part.Text, part.textLines, part.items, given+1
			return err
		case "format":
			text, err := r.text(key, v)
			if c.Format = Format(strings.ToLower(text)); err == nil && c.Format != JSON && c.Format != CSV && c.Format != CBOR && c.Format != Avro {
				err = r.wrong(v, key, text, "json, csv, cbor or avro")
			}
			return err
		case "delimiter":
			text, err := r.text(key, v)
			d, size := utf8.DecodeRuneInString(text)
			if c.Delimiter = d; err == nil && (size == 0 || size != len(text) || strings.ContainsRune("\"\r\n\ufffd", d)) {
				err = r.wrong(v, key, text, "one character")
			}
			return err
		}
		return visit(key, v)
	})
	if err == nil && given != 1 {
		err = fmt.Errorf("%s:%d: %s: set either file or rows; for no records, write rows: []", r.file, n.Line, key)
	}
	return c, err
}

// item reads an entry of a list of records as one message, given the entry's JSON.
func (r *reader) item(key string, n *yaml.Node, asJSON []byte) (it item, err error) {
	digits := strings.Join(strings.Fields(n.Value), "")
	switch {
	case n.Tag == "!message":
		return r.message(key, n)
	case n.Kind != yaml.ScalarNode:
		return item{value: asJSON}, nil
	case n.Tag == "!!binary":
		if it.value, err = base64.StdEncoding.DecodeString(digits); err != nil {
			return it, r.wrong(n, key, n.Value, "base64 after !!binary")
		}
	case n.Tag == "!hex":
		if it.value, err = hex.DecodeString(digits); err != nil {
			return it, r.wrong(n, key, n.Value, "pairs of hexadecimal digits after !hex")
		}
	case n.Tag == "!file":
		it.file, err = r.path(n, n.Value)
	default:
		return item{value: []byte(n.Value)}, nil
	}
	it.binary = true
	return it, err
}

// linesOf returns the line in the YAML file of each line of a scalar without the blanks around it.
// Only a literal block keeps its lines; of any other scalar, all lines count as its first.
func linesOf(n *yaml.Node) []int {
	if n.Style != yaml.LiteralStyle {
		return []int{n.Line}
	}
	text := strings.TrimSpace(n.Value)
	first := n.Line + 1 + strings.Count(n.Value[:strings.Index(n.Value, text)], "\n")
	lines := make([]int, strings.Count(text, "\n")+1)
	for i := range lines {
		lines[i] = first + i
	}
	return lines
}

// leadingZero matches digits that YAML would read as an octal number, or without their zeros.
var leadingZero = regexp.MustCompile(`^[+-]?0\d+$`)

// json writes a value of YAML on one line. Numbers keep their digits, times are text.
func (r *reader) json(dst []byte, n *yaml.Node, depth int) ([]byte, error) {
	n = resolve(n)
	if r.nodes++; r.nodes > maxNodes || depth > maxDepth {
		return nil, fmt.Errorf("%s:%d: the inline records are too large or too deeply nested; move them to a file", r.file, n.Line)
	}
	var err error
	switch n.Kind {
	case yaml.MappingNode:
		dst = append(dst, '{')
		for i := 0; i+1 < len(n.Content); i += 2 {
			if i > 0 {
				dst = append(dst, ',')
			}
			if key := n.Content[i]; key.Tag == "!!merge" {
				return nil, fmt.Errorf("%s:%d: << is not supported in records; write out the fields instead of using a YAML merge key", r.file, key.Line)
			} else if key.Style == 0 && strings.Contains(key.Value, ":") && n.Content[i+1].Value == "" && n.Content[i+1].Tag == "!!null" {
				return nil, fmt.Errorf("%s:%d: %q is a name without a value; YAML needs a space after the colon", r.file, key.Line, key.Value)
			}
			dst = append(append(dst, recordfile.Quote(n.Content[i].Value)...), ':')
			if dst, err = r.json(dst, n.Content[i+1], depth+1); err != nil {
				return nil, err
			}
		}
		return append(dst, '}'), nil
	case yaml.SequenceNode:
		dst = append(dst, '[')
		for i, item := range n.Content {
			if i > 0 {
				dst = append(dst, ',')
			}
			if dst, err = r.json(dst, item, depth+1); err != nil {
				return nil, err
			}
		}
		return append(dst, ']'), nil
	}
	switch n.Tag {
	case "!!null":
		return append(dst, "null"...), nil
	case "!!bool":
		var v bool
		if err := n.Decode(&v); err != nil {
			return nil, r.wrong(n, "a value", n.Value, "true or false")
		}
		return strconv.AppendBool(dst, v), nil
	case "!!int", "!!float":
		if recordfile.IsNumber(n.Value) {
			return append(dst, n.Value...), nil
		}
		if leadingZero.MatchString(n.Value) {
			return append(dst, recordfile.Quote(n.Value)...), nil
		}
		var v any
		b := []byte(nil)
		if err = n.Decode(&v); err == nil {
			b, err = json.Marshal(v)
		}
		if err != nil {
			return nil, r.wrong(n, "a value", n.Value, "a number that is valid in JSON")
		}
		return append(dst, b...), nil
	}
	if depth == 0 && strings.HasPrefix(strings.TrimSpace(n.Value), "{") {
		return append(dst, strings.ReplaceAll(n.Value, "\n", " ")...), nil // a record as it is, broken or not
	}
	return append(dst, recordfile.Quote(n.Value)...), nil
}
