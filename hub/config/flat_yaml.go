package config

import (
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/device/resource"
)

// FlatYAML returns the fields in which a struct differs from its defaults, as [DecodeNode] reads them.
func FlatYAML[T any](item, defaults T) string {
	root := &yaml.Node{Kind: yaml.MappingNode}
	for field, value := range reflect.ValueOf(item).Fields() {
		isEmpty := (value.Kind() == reflect.Slice || value.Kind() == reflect.Map) && value.Len() == 0
		if isEmpty || reflect.DeepEqual(value.Interface(), reflect.ValueOf(defaults).FieldByIndex(field.Index).Interface()) {
			continue
		}
		// The encoder's blocks of several lines do not keep all leading white space.
		n := &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: value.String()}
		if !strings.Contains(n.Value, "\n") {
			_ = n.Encode(value.Interface()) // text, numbers, lists and maps always encode
		}
		root.Content = append(root.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: field.Tag.Get("yaml")}, n)
	}
	return resource.Encode(root)
}
