package dashfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/dashboards/definition"
)

// Format returns the file of a normalized dashboard. It leaves out the values that are defaults.
func Format(d *definition.Dashboard) ([]byte, error) {
	root, err := nodesOf(d.Brief())
	if err != nil {
		return nil, err
	}
	return []byte(resource.Encode(root)), nil
}

// Describe returns a normalized dashboard as a resource, without its pictures.
func Describe(d *definition.Dashboard) *resource.Resource {
	r := &resource.Resource{Ref: resource.Dashboard.Named(d.Name), Uses: d.Links}
	root, err := nodesOf(d.Bare())
	if err != nil {
		r.Problem = err.Error()
		return r
	}
	filled := &yaml.Node{Kind: yaml.MappingNode}
	for pair := range slices.Chunk(root.Content, 2) {
		if pair[1].Value != "" || len(pair[1].Content) > 0 {
			filled.Content = append(filled.Content, pair...)
		}
	}
	r.YAML = resource.Encode(filled)
	return r
}

// nodesOf makes the nodes from the dashboard's JSON, because the YAML library would choose a block for every
// text with several lines, and its blocks lose white space at the start of a text.
func nodesOf(d definition.Dashboard) (*yaml.Node, error) {
	tokens := json.NewDecoder(bytes.NewReader(rest.Marshal(d)))
	tokens.UseNumber()
	root, err := nextNode(tokens)
	if err != nil {
		return nil, fmt.Errorf("cannot write the dashboard %s as YAML: %w", d.Name, err)
	}
	arrange(root)
	return root, nil
}

// nextNode reads a JSON value, and keeps the order of its members.
func nextNode(tokens *json.Decoder) (*yaml.Node, error) {
	token, err := tokens.Token()
	if err != nil {
		return nil, err
	}
	n := &yaml.Node{Kind: yaml.ScalarNode}
	switch token := token.(type) {
	case string:
		if n.Tag, n.Value = "!!str", token; token == "<<" || strings.ContainsFunc(token, isUnprintable) {
			n.Style = yaml.DoubleQuotedStyle
		}
	case json.Delim:
		if n.Kind = yaml.SequenceNode; token == '{' {
			n.Kind = yaml.MappingNode
		}
		for tokens.More() {
			child, err := nextNode(tokens)
			if err != nil {
				return nil, err
			}
			n.Content = append(n.Content, child)
		}
		_, err = tokens.Token()
	default:
		n.Value = string(rest.Marshal(token))
	}
	return n, err
}

func isUnprintable(r rune) bool { return !unicode.IsPrint(r) }

// arrange puts each query of a panel into a block, where it needs no quotes, and short lists on one line.
func arrange(root *yaml.Node) {
	oneLine := func(n *yaml.Node) {
		if n != nil {
			n.Style = yaml.FlowStyle
		}
	}
	for _, variable := range items(root, "variables") {
		oneLine(member(variable, "values"))
	}
	for _, panel := range items(root, "panels") {
		for _, key := range []string{"builder", "secondAxis", "bounds"} {
			oneLine(member(panel, key))
		}
		for _, threshold := range items(panel, "thresholds") {
			oneLine(threshold)
		}
		for _, key := range []string{"sql", "devices"} {
			if text := member(panel, key); text != nil && fitsBlock(text.Value) {
				text.Style, text.Value = yaml.LiteralStyle, text.Value+"\n"
			}
		}
	}
}

func fitsBlock(text string) bool {
	return strings.TrimSpace(text) == text && !strings.ContainsFunc(text, func(r rune) bool { return r != '\n' && r != '\t' && isUnprintable(r) })
}

// items returns the items of a list in a mapping, if the mapping has the list.
func items(mapping *yaml.Node, key string) []*yaml.Node {
	if list := member(mapping, key); list != nil {
		return list.Content
	}
	return nil
}
