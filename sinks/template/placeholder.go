package template

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sinks/rows"
)

// part is literal text, followed by a placeholder unless it is the last part.
type part struct {
	text   string
	name   string // of the placeholder
	value  func(*Row) rows.Value
	column string              // that the placeholder reads; empty for {{.}} and names with $
	escape func(string) string // for the value's text; nil inserts a JSON value
}

// parts are a parsed template.
type parts []part

// Uses reports whether the template has a placeholder with the name.
func (all parts) Uses(name string) bool {
	return slices.ContainsFunc(all, func(p part) bool { return p.name == name })
}

// Columns returns the columns that the template reads, each once.
func (all parts) Columns() (columns []string) {
	for _, p := range all {
		if p.column != "" && !slices.Contains(columns, p.column) {
			columns = append(columns, p.column)
		}
	}
	return columns
}

func split(text string, special []string) (all parts, err error) {
	for {
		literal, rest, found := strings.Cut(text, "{{")
		p := part{text: literal}
		if !found {
			return append(all, p), nil
		}
		name, after, closed := strings.Cut(rest, "}}")
		if !closed {
			return nil, fmt.Errorf("the template has no }} after %.40q", "{{"+rest)
		}
		p.name = strings.TrimSpace(name)
		if p.value, p.column, err = parsePlaceholder(p.name, special); err != nil {
			return nil, fmt.Errorf("the template has the invalid placeholder %.60q: %w", "{{"+name+"}}", err)
		}
		all, text = append(all, p), after
	}
}

// pathStep matches the first step of a path: .name, ['name'] or [index].
var pathStep = regexp.MustCompile(`^(?:\.([\pL\pN_$@-]+)|\['([^']+)'\]|\[([0-9]+)\])`)

func parsePlaceholder(name string, special []string) (value func(*Row) rows.Value, column string, err error) {
	switch name {
	case ".":
		return func(r *Row) rows.Value { return ValueOf(r.JSON()) }, "", nil
	case "$key":
		return func(r *Row) rows.Value { return Text(string(r.Record.Key)) }, "", nil
	case "$topic":
		return func(r *Row) rows.Value { return Text(r.Record.Topic) }, "", nil
	case "$timestamp":
		return func(r *Row) rows.Value { return Text(r.Timestamp()) }, "", nil
	}
	if slices.Contains(special, name) {
		return func(r *Row) rows.Value { return r.Special(name) }, "", nil
	}
	if strings.HasPrefix(name, "$") {
		return nil, "", fmt.Errorf("the only placeholder names that begin with $ are %s", strings.Join(append([]string{"$key", "$topic", "$timestamp"}, special...), ", "))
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
	return func(r *Row) rows.Value { return follow(r.Members, path) }, path[0], nil
}
