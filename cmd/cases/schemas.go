package cases

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/payload/protoschema"
	"github.com/gemello/gemello/sql/pipeline"
)

// schemas reads the files that stand in for a schema registry, by the IDs of their schemas.
func (r *reader) schemas(n *yaml.Node) (map[uint32]*payload.Schema, error) {
	if n.Kind != yaml.MappingNode {
		return nil, r.wrong(n, "schemas", n.Value, "a mapping from schema IDs to files, such as {1: order.avsc}")
	}
	if err := r.checkSources(n, 0); err != nil {
		return nil, err
	}
	all := map[uint32]*payload.Schema{}
	return all, r.each(n, nil, func(key string, v *yaml.Node) error {
		id, err := strconv.ParseUint(key, 10, 32)
		if err != nil {
			return r.wrong(v, "schemas", key, "the ID of a schema, which is a number")
		}
		files, err := r.list("schemas", v)
		if err != nil || len(files) == 0 {
			return r.wrong(v, "schemas", key, "a file, or a list of Avro schemas that ends with the schema and begins with its references")
		}
		var text payload.SchemaText
		for i, file := range files {
			source, err := config.ReadSourceBeside(r.file, file)
			if err != nil {
				return fmt.Errorf("%s:%d: schemas: cannot read the file: %w", r.file, v.Line, err)
			}
			if i > 0 {
				text.References = append(text.References, payload.Reference{Name: files[i-1], Text: text.Text})
			}
			text.Type, text.Text = map[string]string{".proto": "PROTOBUF", ".json": "JSON"}[strings.ToLower(filepath.Ext(file))], string(source)
		}
		all[uint32(id)] = payload.NewSchema(text)
		return nil
	})
}

// findSchema is the case's registry. A test never connects to the real registry, so that it runs anywhere.
func (c *Case) findSchema(id uint32) (*payload.Schema, error) {
	if c.Schemas == nil {
		return nil, fmt.Errorf("the record names the schema %d, and a test does not connect to the registry; add schemas: {%d: FILE} to the test case", id, id)
	}
	return c.Schemas[id], nil
}

// checkSources keeps the files of code and schemas below a node, and their imports, inside the case's folder.
func (r *reader) checkSources(n *yaml.Node, depth int) error {
	n = resolve(n)
	for i := 0; i < len(n.Content) && depth < 2; i++ {
		if err := r.checkSources(n.Content[i], depth+1); err != nil {
			return err
		}
	}
	if r.folder == nil || pipeline.Source(n.Value).IsCode() {
		return nil
	}
	file, err := r.path(n, n.Value)
	if err != nil || !strings.EqualFold(filepath.Ext(file), ".proto") {
		return err
	}
	text, _ := textfile.Text(file, textfile.JavaScriptComments) // the caller reports a missing file
	_, err = protoschema.Bundle(string(text), func(imported string) (string, error) {
		for dir := filepath.Dir(file); !r.folder.excludes(filepath.Join(dir, imported)) && dir != filepath.Join(dir, ".."); dir = filepath.Join(dir, "..") {
			if text, err := textfile.Text(filepath.Join(dir, imported), textfile.JavaScriptComments); err == nil {
				return string(text), nil
			}
		}
		return "", fmt.Errorf("%s:%d: the import %s %w", r.file, n.Line, imported, errOutside)
	})
	return err
}
