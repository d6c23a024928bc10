package config

import (
	"fmt"
	"io"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sql/pipeline"
)

// Print writes the effective configuration as a file that loads back to the
// same one. Secrets are shown as comments, masked: they have no key in a file.
func (c *Config) Print(w io.Writer) error {
	enc := yaml.NewEncoder(w)
	enc.SetIndent(2)
	if err := enc.Encode(encodeNode(reflect.ValueOf(c).Elem())); err != nil {
		return fmt.Errorf("cannot print the configuration: %w", err)
	}
	return enc.Close()
}

func encodeNode(v reflect.Value) *yaml.Node {
	if sink, ok := v.Interface().(definition.Sink); ok {
		v = reflect.ValueOf(maskSink(sink))
	}
	n := &yaml.Node{Kind: yaml.MappingNode}
	var masked []string
	for i := range v.NumField() {
		f := v.Type().Field(i)
		name := f.Tag.Get("yaml")
		if name == "" || omitted(f.Tag, v.Field(i)) {
			continue
		}
		if f.Tag.Get("secret") != "" {
			if v.Field(i).String() != "" {
				masked = append(masked, name+": '***'")
			}
			continue
		}
		key := &yaml.Node{Kind: yaml.ScalarNode, Value: name}
		n.Content = append(n.Content, key, encodeValue(v.Field(i)))
	}
	if len(masked) > 0 {
		n.Content[0].HeadComment = strings.Join(masked, "\n")
	}
	return n
}

// omitted reports whether a setting's struct tags keep it out of the printed configuration.
func omitted(tag reflect.StructTag, v reflect.Value) bool {
	switch {
	case tag.Get("print") == "never":
		return true
	case tag.Get("print") == "nonzero": // only exported files need the key
		return v.IsZero()
	case tag.Get("limit") == "nonempty": // an empty value would not load
		return v.Len() == 0
	}
	return false
}

func encodeValue(v reflect.Value) *yaml.Node {
	switch {
	case v.Kind() == reflect.Struct:
		return encodeNode(v)
	case IsItems(v.Type()):
		n := &yaml.Node{Kind: yaml.SequenceNode}
		if v.Len() == 0 {
			n.Style = yaml.FlowStyle
		}
		for i := range v.Len() {
			n.Content = append(n.Content, encodeNode(v.Index(i)))
		}
		return n
	case v.Type() == reflect.TypeFor[Addresses]() && v.Len() < 2:
		return scalarNode(LeafText(v))
	case v.Type() == reflect.TypeFor[Mapping]():
		return v.Interface().(Mapping).node()
	case v.Type() == reflect.TypeFor[pipeline.Functions]():
		return Mapping(v.Interface().(pipeline.Functions).Map()).node()
	case v.Type() == reflect.TypeFor[pipeline.References]():
		return referencesNode(v.Interface().(pipeline.References))
	case v.Kind() == reflect.Slice:
		n := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
		for i := range v.Len() {
			n.Content = append(n.Content, scalarNode(v.Index(i).String()))
		}
		return n
	case v.Kind() == reflect.String:
		return scalarNode(LeafText(v))
	default:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: LeafText(v)}
	}
}

// scalarNode lets the encoder choose quotes, so that "on" or "7080" stay text.
func scalarNode(s string) *yaml.Node {
	n := &yaml.Node{}
	n.SetString(s)
	return n
}
