package typefile

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
)

// Format returns a type as a YAML file, with one line for each field. [Parse] reads it back unchanged.
func Format(t *definition.Type) ([]byte, error) {
	// The nodes begin in flow style, because the library's blocks lose white space at the start of a text.
	var outer yaml.Node
	err := outer.Encode(struct {
		Type *definition.Type `yaml:",flow"`
	}{t})
	if err != nil {
		return nil, fmt.Errorf("cannot write the type %s as YAML: %w", t.Name, err)
	}
	resource.Walk("", outer.Content[1], func(key string, n *yaml.Node) bool {
		switch {
		case key == "fields":
			byName := yaml.Node{Kind: yaml.MappingNode}
			for i, settings := range n.Content {
				byName.Content = append(byName.Content, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: t.Fields[i].Name}, settings)
			}
			*n = byName
		case strings.HasSuffix(key, "].columns"), strings.HasSuffix(key, "].pairs"):
		case strings.IndexFunc(n.Value, unicode.IsSpace) != 0:
			n.Style = 0
			return true
		}
		return false
	})
	return []byte(resource.Encode(outer.Content[1])), nil
}

// Describe returns a type as a resource.
func Describe(t definition.Type) *resource.Resource {
	var uses resource.Uses
	for _, f := range t.Fields {
		uses.Provides = append(uses.Provides, resource.Link{Ref: resource.Topic.Named(resource.Devices), Field: f.Name, Devices: t.Devices, Key: "fields." + f.Name})
	}
	r := &resource.Resource{Ref: resource.Type.Named(t.Name), Uses: func() resource.Uses { return uses }}
	t.Drivers = slices.Clone(t.Drivers)
	for i := range t.Drivers {
		d, stem := &t.Drivers[i], fmt.Sprintf("%s/driver-%d", resource.FileName(t.Name), i+1)
		dropDefaults(d)
		r.Files = slices.Concat(r.Files, moveOut(&d.Decoder, stem+".js"), moveOut(&d.Proto, stem+".proto"), moveOut(&d.Schema, stem+".avsc"))
	}
	text, err := Format(&t)
	if err != nil {
		r.Problem = err.Error()
	}
	r.YAML = string(text)
	return r
}

func dropDefaults(d *definition.Driver) {
	if d.Payload().EnsureDefaults().Delimiter == "," {
		d.Delimiter = ""
	}
	if d.Header != nil && *d.Header == (len(d.Columns) == 0) {
		d.Header = nil
	}
	if d.Precision == "ns" {
		d.Precision = ""
	}
}

// moveOut replaces a source with the name of a file, unless reading that file would change more than line ends.
func moveOut(source *pipeline.Source, name string) []resource.File {
	text := strings.ReplaceAll(string(*source), "\r\n", "\n")
	if text == "" || !textfile.ReadsBack(text) {
		return nil
	}
	*source = pipeline.Source(name)
	return []resource.File{{Name: name, Text: text}}
}
