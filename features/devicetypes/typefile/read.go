package typefile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/internal/yamlerror"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// MaxFile leaves room for comments and indentation.
const MaxFile = 2 * definition.MaxBytes

// Options say how a type gets its decoders, schemas and .proto files.
type Options struct {
	// Source returns the text of a file that the type names. If it is nil, the type must contain the text.
	Source func(name string) (pipeline.Source, error)
	// Load returns an error if a decoder cannot be loaded.
	Load func(*sql.UserFunction) error
}

// Parse returns the compiled type in a file's content. A type without a name is named after its file. An
// error wraps device.ErrArgument.
func Parse(path string, content []byte, o Options) (*driver.Type, error) {
	return ParseInto(&definition.Type{Name: strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))}, path, content, o)
}

// ParseInto is like [Parse] for a type that has its default name. After an error, t has all of its fields or none.
func ParseInto(t *definition.Type, path string, content []byte, o Options) (*driver.Type, error) {
	root, err := parseDocument(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w%.0w", path, err, device.ErrArgument)
	}
	compiled, err := build(root, t, o)
	if e, ok := errors.AsType[*definition.Error](err); ok {
		return nil, fmt.Errorf("%s:%d: %w", path, lineOf(root, e.Path), err)
	}
	return compiled, err
}

func build(root *yaml.Node, t *definition.Type, o Options) (*driver.Type, error) {
	if err := decodeMapping(root, t, nil); err != nil {
		return nil, err
	}
	for i := range t.Drivers {
		for key, source := range map[string]*pipeline.Source{"proto": &t.Drivers[i].Proto, "decoder": &t.Drivers[i].Decoder, "schema": &t.Drivers[i].Schema} {
			if *source == "" || source.IsCode() || o.Source == nil {
				continue
			}
			var err error
			if *source, err = o.Source(string(*source)); err != nil {
				return nil, definition.Invalid(definition.InDriver(i, key), "cannot read the file: %w", err)
			}
		}
	}
	return driver.Build(t, o.Load)
}

func parseDocument(content []byte) (*yaml.Node, error) {
	if len(content) > MaxFile {
		return nil, fmt.Errorf("the file is larger than %d KiB", MaxFile>>10)
	}
	text, err := textfile.Decode(content, textfile.HashComments)
	if err != nil {
		return nil, err
	}
	var document, further yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	switch err := decoder.Decode(&document); {
	case errors.Is(err, io.EOF):
		return nil, errors.New("the file is empty")
	case err != nil && strings.HasSuffix(err.Error(), "cannot start any token") && yamlerror.Hint(text) == "":
		return nil, fmt.Errorf("%s; put a value that begins with %% or @ in quotes", strings.TrimPrefix(err.Error(), "yaml: "))
	case err != nil:
		return nil, fmt.Errorf("%s%s", strings.TrimPrefix(err.Error(), "yaml: "), yamlerror.Hint(text))
	}
	if err := decoder.Decode(&further); !errors.Is(err, io.EOF) && (err != nil || further.Content[0].Tag != "!!null") {
		return nil, errors.New("the file has a second document; put each document into a separate file")
	}
	return document.Content[0], nil
}

func resolve(n *yaml.Node) *yaml.Node { return cmp.Or(n.Alias, n) }

// decodeMapping fills a struct. The YAML library could do that, but its errors name the types of Go.
func decodeMapping(n *yaml.Node, into any, path []string) error {
	if n = resolve(n); n.Kind != yaml.MappingNode {
		return definition.Invalid(path, "expected keys with values")
	}
	target := reflect.ValueOf(into).Elem()
	var keys, seen []string
	for _, f := range reflect.VisibleFields(target.Type()) {
		key, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		keys = append(keys, key)
	}
	for pair := range slices.Chunk(n.Content, 2) {
		key := pair[0].Value
		i, below := slices.Index(keys, key), append(slices.Clone(path), key)
		switch {
		case strings.Contains(key, "\u00a0"):
			return definition.Invalid(below, "the line contains a non-breaking space; replace it with a normal space")
		case i < 0 || key == "-":
			keys = slices.DeleteFunc(keys, func(k string) bool { return k == "-" })
			return definition.Invalid(below, "unknown key%s", cmp.Or(spelling.DidYouMean(key, keys), "; the keys are "+strings.Join(keys, ", ")+"; put a value that contains a comma in quotes"))
		case slices.Contains(seen, key):
			return definition.Invalid(below, "the key appears twice")
		}
		seen = append(seen, key)
		if err := decodeValue(resolve(pair[1]), target.Field(i).Addr().Interface(), below); err != nil {
			return err
		}
	}
	return nil
}

func decodeValue(n *yaml.Node, into any, path []string) error {
	expected := "text; put it in quotes"
	switch into := into.(type) {
	case *[]definition.Field:
		return decodeFields(n, into)
	case *[]definition.Driver:
		if n.Kind != yaml.SequenceNode && n.Tag != "!!null" || len(n.Content) > definition.MaxDrivers {
			return definition.Invalid(path, "expected a list of at most %d drivers, each of which begins with '- '", definition.MaxDrivers)
		}
		*into = make([]definition.Driver, len(n.Content))
		for i, item := range n.Content {
			if err := decodeMapping(item, &(*into)[i], definition.InDriver(i)); err != nil {
				return err
			}
		}
		return nil
	case **definition.Pairs:
		*into = &definition.Pairs{}
		return decodeMapping(n, *into, path)
	case *definition.Names:
		expected = "the name of a member, or a list of names"
		if n.Kind == yaml.ScalarNode {
			n = &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{n}}
		}
	case *int:
		if expected = "a whole number"; n.Tag == "!!float" { // the library would drop the fraction
			return definition.Invalid(path, "expected %s", expected)
		}
	case **float64:
		expected = "a number"
	case **bool:
		expected = "true or false"
	case *[]string:
		expected = "a list, such as [time, power]"
		if slices.ContainsFunc(n.Content, func(item *yaml.Node) bool { return item.Tag == "!!null" }) { // the library would drop it
			return definition.Invalid(path, "every column needs a name, even if no field uses it")
		}
	case *map[string]string:
		expected = "names with values, each name once; put a value that begins with [ or contains a comma in quotes"
	}
	if err := n.Decode(into); err != nil {
		return definition.Invalid(path, "expected %s", expected)
	}
	return nil
}

// decodeFields keeps the order of the fields. A field may be just its type, as in 'heating: boolean'.
func decodeFields(n *yaml.Node, fields *[]definition.Field) error {
	if n.Kind != yaml.MappingNode || len(n.Content) > 2*definition.MaxFields {
		return definition.Invalid([]string{"fields"}, "expected 1 to %d names with their settings, such as 'temperature: {type: number}'", definition.MaxFields)
	}
	for pair := range slices.Chunk(n.Content, 2) {
		f := definition.Field{Name: pair[0].Value}
		if settings := resolve(pair[1]); settings.Kind == yaml.ScalarNode {
			f.Kind = definition.Kind(settings.Value)
		} else if err := decodeMapping(settings, &f, []string{"fields", f.Name}); err != nil {
			*fields = nil
			return err
		}
		*fields = append(*fields, f)
	}
	return nil
}

// lineOf returns the line of the deepest part of a path that the file has.
func lineOf(n *yaml.Node, path []string) int {
	line := n.Line
	for _, step := range path {
		var next *yaml.Node
		if i, err := strconv.Atoi(step); n.Kind == yaml.SequenceNode && err == nil && i < len(n.Content) {
			next, line = n.Content[i], n.Content[i].Line
		}
		for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
			if n.Content[i].Value == step {
				next, line = n.Content[i+1], n.Content[i].Line
			}
		}
		if next == nil {
			break
		}
		n = next
	}
	return line
}
