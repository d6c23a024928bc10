package kinds

import (
	"bytes"
	"cmp"
	"reflect"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/recordfile"
)

// decodePipeline reads a pipeline as the configuration does, but takes all files from the folder.
func decodePipeline(f *folder.File) (d pipeline.Definition, err error) {
	d = pipeline.Default()
	settings, origin := reflect.ValueOf(&d).Elem(), map[string]string{}
	if f.Root.Kind != yaml.MappingNode {
		return d, f.Errorf("", 0, "expected the settings of one pipeline, such as query_file; give each pipeline its own file")
	}
	rest := &yaml.Node{Kind: yaml.MappingNode} // has null for the settings that are done
	for pair := range slices.Chunk(f.Root.Content, 2) {
		key, value, err := config.ExpandQueryFile(f.Name, pair[0], cmp.Or(pair[1].Alias, pair[1]), func(name string) (string, error) { return f.Text(name, textfile.SQLComments) })
		if field, _, known := config.FieldNamed(settings, key.Value); err == nil && known && value.Tag != "!!null" {
			value, err = decodePipelineFiles(f, key.Value, value, field)
		}
		if err != nil {
			return d, err
		}
		rest.Content = append(rest.Content, key, value)
	}
	if err := config.DecodeNode(f.Name, "", rest, settings, origin); err != nil {
		return d, err
	}
	if wrong := d.ExpandDelay(func(key string) bool { return origin[key] != "" }); wrong != nil {
		return d, f.Errorf(wrong.Key, 0, "%w", wrong)
	}
	return d, nil
}

// decodePipelineFiles sets a field whose value can name files, and returns null. It returns any other value unchanged.
func decodePipelineFiles(f *folder.File, key string, n *yaml.Node, field reflect.Value) (_ *yaml.Node, err error) {
	switch to := field.Addr().Interface().(type) {
	case *pipeline.Functions:
		*to, err = config.DecodeFunctions(f.Name, key, n, func(name string) (string, error) { return f.Text(name, textfile.JavaScriptComments) })
	case *pipeline.References:
		*to, err = config.DecodeReferences(f.Name, key, n, func(name string, o recordfile.Options) (pipeline.Reference, error) {
			content, err := f.Bytes(name, recordfile.MaxReferenceFile)
			if err != nil {
				return pipeline.Reference{}, err
			}
			return recordfile.NamedReference(name, bytes.NewReader(content), o)
		})
	case *pipeline.Source:
		if n.Value == "" || pipeline.Source(n.Value).IsCode() {
			return n, nil
		}
		*to, err = readPayloadSource(f, n.Value)
		if err != nil {
			return nil, f.Errorf(key, 0, "%s: %w", key, err)
		}
	default:
		return n, nil
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null"}, err
}
