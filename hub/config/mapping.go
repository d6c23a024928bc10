package config

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Mapping is a setting that maps strings to strings.
type Mapping map[string]string

func decodeMapping(file, path string, n *yaml.Node) (Mapping, error) {
	invalid := func(n *yaml.Node) error {
		return &Error{Origin: fmt.Sprintf("%s:%d", file, n.Line), Key: path, Value: nodeText(n), Allowed: "a mapping of single values, such as {name: value}"}
	}
	if n.Kind != yaml.MappingNode {
		return nil, invalid(n)
	}
	if len(n.Content) == 0 {
		return nil, nil
	}
	m := Mapping{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := resolveAlias(n.Content[i]), resolveAlias(n.Content[i+1])
		if key.Kind != yaml.ScalarNode || value.Kind != yaml.ScalarNode || isNull(value) {
			return nil, invalid(&yaml.Node{Kind: yaml.MappingNode, Line: key.Line, Content: []*yaml.Node{key, value}})
		}
		if _, twice := m[key.Value]; twice {
			return nil, Usagef("%s:%d: %s: the key %q appears twice; remove one of them", file, key.Line, path, key.Value)
		}
		m[key.Value] = value.Value
	}
	return m, nil
}

func (m Mapping) node() *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode}
	for _, key := range SortedPaths(m) {
		n.Content = append(n.Content, scalarNode(key), scalarNode(m[key]))
	}
	return n
}

// String returns the pairs on one line, sorted by key.
func (m Mapping) String() string {
	var pairs []string
	for _, key := range SortedPaths(m) {
		pairs = append(pairs, key+": "+m[key])
	}
	return strings.Join(pairs, ", ")
}
