package resource

import (
	"fmt"
	"reflect"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"
)

// OptionsOf returns a mapping with those fields of a flat struct that are set. It serves the items of the
// configuration file, whose tags cannot have omitempty.
func OptionsOf(item any) *yaml.Node {
	mapping := &yaml.Node{Kind: yaml.MappingNode}
	for field, value := range reflect.ValueOf(item).Fields() {
		n := optionNode(value)
		if !value.IsZero() && len(n.Value)+len(n.Content) > 0 {
			mapping.Content = append(mapping.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: field.Tag.Get("yaml")}, n)
		}
	}
	return mapping
}

func optionNode(v reflect.Value) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(v)}
	switch v.Kind() {
	case reflect.Slice:
		n = &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
		for _, item := range v.Seq2() {
			n.Content = append(n.Content, optionNode(item))
		}
	case reflect.String:
		n.Tag = "!!str"
		if strings.TrimSpace(n.Value) != n.Value || strings.ContainsFunc(n.Value, func(c rune) bool { return c != '\n' && !unicode.IsPrint(c) }) {
			n.Style = yaml.DoubleQuotedStyle // the other styles do not keep all white space
		}
	}
	return n
}
