package resource

import (
	"fmt"
	"reflect"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"
)

// OptionsOf returns a mapping with the fields in which a flat struct differs from its defaults. It serves the items
// of the configuration file, whose tags cannot have omitempty.
func OptionsOf[T any](item, defaults T) *yaml.Node {
	mapping := &yaml.Node{Kind: yaml.MappingNode}
	for field, value := range reflect.ValueOf(item).Fields() {
		n, usual := optionNode(value), reflect.ValueOf(defaults).FieldByIndex(field.Index)
		if len(n.Value)+len(n.Content) > 0 && !reflect.DeepEqual(value.Interface(), usual.Interface()) {
			mapping.Content = append(mapping.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: field.Tag.Get("yaml")}, n)
		}
	}
	return mapping
}

// FlatYAML returns the text of [OptionsOf].
func FlatYAML[T any](item, defaults T) string { return Encode(OptionsOf(item, defaults)) }

func optionNode(v reflect.Value) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(v)}
	switch v.Kind() {
	case reflect.Slice:
		n = &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
		for _, item := range v.Seq2() {
			n.Content = append(n.Content, optionNode(item))
		}
	case reflect.Map:
		_ = n.Encode(v.Interface()) // the values have come from JSON
	case reflect.String:
		n.Tag = "!!str"
		if strings.TrimSpace(n.Value) != n.Value || strings.ContainsFunc(n.Value, func(c rune) bool { return c != '\n' && !unicode.IsPrint(c) }) {
			n.Style = yaml.DoubleQuotedStyle // the other styles do not keep all white space
		}
	}
	return n
}
