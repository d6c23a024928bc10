package config

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/recordfile"
)

// decodeReferences reads the references of a pipeline, with the rows of their files. The names of
// the files are relative to the YAML file.
func decodeReferences(file, path string, n *yaml.Node) (pipeline.References, error) {
	return DecodeReferences(file, path, n, func(name string, o recordfile.Options) (pipeline.Reference, error) {
		return recordfile.ReadReference(besideFile(file, name), o)
	})
}

type referenceReader func(name string, o recordfile.Options) (pipeline.Reference, error)

// DecodeReferences is decodeReferences with another way to read the files.
func DecodeReferences(file, path string, n *yaml.Node, read referenceReader) (pipeline.References, error) {
	wrong := func(key string, n *yaml.Node, allowed string) error {
		return &Error{Origin: fmt.Sprintf("%s:%d", file, n.Line), Key: key, Value: nodeText(n), Allowed: allowed}
	}
	if n.Kind != yaml.MappingNode {
		return "", wrong(path, n, "a mapping from names to files or topics, such as {sites: sites.csv} or {sites: {topic: sites}}")
	}
	var list []pipeline.Reference
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, v := resolveAlias(n.Content[i]), resolveAlias(n.Content[i+1])
		r, kind, value := pipeline.Reference{Name: key.Value}, "file", v
		for j, sources := 0, 0; v.Kind == yaml.MappingNode && j+1 < len(v.Content); j += 2 {
			if member := v.Content[j]; member.Value == "types" {
				if err := v.Content[j+1].Decode(&r.Types); err != nil {
					return "", Usagef("%s:%d: %s.%s: %v", file, member.Line, path, r.Name, err)
				}
			} else if member.Value == "registry" {
				r.Registry = resolveAlias(v.Content[j+1]).Value
			} else if sources++; sources == 1 {
				kind, value = member.Value, resolveAlias(v.Content[j+1])
			} else {
				kind = ""
			}
		}
		switch {
		case value.Kind != yaml.ScalarNode || isNull(value) || value.Value == "" || kind != "file" && kind != "topic":
			return "", wrong(path+"."+r.Name, v, "the name of a CSV or JSON file, or {topic: NAME}, or {file: NAME, types: {COLUMN: text}}")
		case kind == "topic":
			r.Topic = value.Value
		default:
			r.File = value.Value
			if err := loadReference(&r, read); err != nil {
				return "", Usagef("%s:%d: %s.%s: cannot read the reference data: %v", file, key.Line, path, r.Name, err)
			}
		}
		list = append(list, r)
	}
	return pipeline.ReferencesOf(list...), nil
}

// parseReferences reads a flag of the form name=file.csv,name:column=type,name=topic:T,name:registry=URL.
func parseReferences(text string) (pipeline.References, error) {
	var pairs pipeline.Names
	if pairs.UnmarshalText([]byte(text)) != nil {
		return "", errors.New("comma-separated name=FILE or name=topic:TOPIC pairs, with each name only once")
	}
	var list []pipeline.Reference
	sources, types, registries := pairs.Map(), map[string]pipeline.ColumnTypes{}, map[string]string{}
	for _, key := range SortedPaths(sources) {
		if name, column, isType := strings.Cut(key, ":"); column == "registry" && strings.HasPrefix(sources[name], "topic:") {
			registries[name] = sources[key]
			delete(sources, key)
		} else if isType {
			declared := types[name]
			if sources[name] == "" {
				return "", fmt.Errorf("a pair %s=FILE to go with the column type declared for %s", name, key)
			}
			if err := declared.Declare(column, sources[key]); err != nil {
				return "", fmt.Errorf("column types such as %s:%s=text (%w)", name, cmp.Or(column, "COLUMN"), err)
			}
			types[name] = declared
			delete(sources, key)
		}
	}
	for _, name := range SortedPaths(sources) {
		r := pipeline.Reference{Name: name, File: sources[name], Types: types[name]}
		if topic, ok := strings.CutPrefix(r.File, "topic:"); ok {
			r.File, r.Topic, r.Registry = "", topic, registries[name]
		} else if err := loadReference(&r, recordfile.ReadReference); err != nil {
			return "", fmt.Errorf("readable CSV or JSON files (%w)", err)
		}
		list = append(list, r)
	}
	return pipeline.ReferencesOf(list...), nil
}

func loadReference(r *pipeline.Reference, read referenceReader) (err error) {
	name, registry := r.Name, r.Registry // validation refuses a registry for a file
	*r, err = read(r.File, recordfile.Options{Types: r.Types})
	r.Name, r.Registry = name, registry
	return err
}

// referencesNode writes what decodeReferences reads.
func referencesNode(references pipeline.References) *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
	for _, r := range references.List() {
		value := Mapping{"topic": r.Topic}.node()
		if r.Registry != "" {
			value = Mapping{"topic": r.Topic, "registry": r.Registry}.node()
		} else if r.Topic == "" {
			file, err := filepath.Abs(r.File) // the output may be saved in another directory
			if err != nil {
				file = r.File
			}
			value = scalarNode(file)
		}
		if len(r.Types) > 0 {
			types := Mapping{}
			for column, kind := range r.Types {
				types[column] = string(kind)
			}
			value = &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle, Content: []*yaml.Node{scalarNode("file"), value, scalarNode("types"), types.node()}}
		}
		n.Content = append(n.Content, scalarNode(r.Name), value)
	}
	return n
}
