package dashfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/internal/yamlerror"
)

// maxFile leaves room for comments and indentation.
const maxFile = 1 << 20

// Read returns the normalized dashboard of a file.
func Read(path string) (*definition.Dashboard, error) {
	content, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	return Parse(path, content)
}

// Parse returns the normalized dashboard of a file's content. A dashboard without a name is named after
// its file. An error begins with the path and, if possible, the line.
func Parse(path string, content []byte) (*definition.Dashboard, error) {
	root, err := parseDocument(content)
	if err != nil {
		return nil, yamlError(path, err)
	}
	d := new(definition.Dashboard)
	if line, err := checkDashboard(root); err != nil {
		return nil, fmt.Errorf("%s:%d: %w", path, line, err)
	}
	if err := root.Decode(d); err != nil {
		return nil, yamlError(path, err)
	}
	if d.Name == "" {
		d.Name = strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
	}
	if err := d.Normalize(); err != nil {
		return nil, fmt.Errorf("%s:%d: %w", path, lineOf(root, err), err)
	}
	return d, nil
}

func parseDocument(content []byte) (*yaml.Node, error) {
	if len(content) > maxFile {
		return nil, fmt.Errorf("the file is larger than %d KiB, so it cannot be a dashboard", maxFile>>10)
	}
	text, err := textfile.Decode(content, textfile.HashComments)
	if err != nil {
		return nil, err
	}
	var document, further yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	switch err := decoder.Decode(&document); {
	case errors.Is(err, io.EOF):
		return nil, errors.New("the file is empty; a dashboard needs a title and panels")
	case err != nil:
		return nil, fmt.Errorf("%w%s", err, yamlerror.Hint(text))
	}
	switch err := decoder.Decode(&further); {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, err
	case err == nil && further.Content[0].Tag != "!!null":
		return nil, fmt.Errorf("line %d: a second document begins; put each dashboard into a file of its own", further.Line)
	}
	return document.Content[0], nil
}

var linePrefix = regexp.MustCompile(`^(?:yaml: )?(?:line (\d+): )?`)

// yamlError gives an error of the YAML library the form of the other errors.
func yamlError(path string, err error) error {
	text := err.Error()
	if list, ok := errors.AsType[*yaml.TypeError](err); ok {
		text = list.Errors[0]
	}
	if strings.HasSuffix(text, "cannot start any token") {
		text += "; put a value that begins with % or @ in quotes"
	}
	prefix := linePrefix.FindStringSubmatch(text)
	if prefix[1] != "" {
		path += ":" + prefix[1]
	}
	return fmt.Errorf("%s: %s", path, text[len(prefix[0]):])
}

// lineOf returns the line of the file that an error of Normalize is about.
func lineOf(root *yaml.Node, err error) int {
	e, ok := errors.AsType[*definition.Error](err)
	if !ok {
		return root.Line
	}
	item := root
	if list := items(root, e.List); e.Index < len(list) {
		item = list[e.Index]
	}
	value := member(item, e.Key)
	switch {
	case value == nil:
		return item.Line
	case value.Style&yaml.LiteralStyle != 0: // the text begins below the |, and keeps its lines
		return value.Line + rest.PlaceOf(err).Line
	}
	return value.Line
}

// member returns the value of a key, or nil if the node is no mapping with that key.
func member(mapping *yaml.Node, key string) *yaml.Node {
	for i := 0; mapping.Kind == yaml.MappingNode && i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1]
		}
	}
	return nil
}
