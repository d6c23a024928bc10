package cases

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/internal/yamlerror"
	"github.com/gemello/gemello/sql/pipeline"
)

// Bounds of what a file may make of itself by repeating parts.
const (
	maxCases = 10_000
	maxNodes = 1_000_000
	maxDepth = 64
)

// reader reads the cases of one YAML file.
type reader struct {
	file   string
	folder *Folder // or nil
	cases  []*Case
	nodes  int // that were made into records
}

// parseYAML reads a file with a case, a list of cases that share what stands above them, or
// several documents.
func parseYAML(file string, text []byte, folder *Folder) ([]*Case, error) {
	r := &reader{file: file, folder: folder}
	for d := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var doc yaml.Node
		err := d.Decode(&doc)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("%s: invalid YAML: %s%s", file, strings.TrimPrefix(err.Error(), "yaml: "), yamlerror.Hint(text))
		}
		if len(doc.Content) == 0 {
			continue
		}
		base := &Case{File: file, Definition: plainDefinition(), folder: folder}
		if err := r.read(doc.Content[0], base, 0); err != nil {
			return nil, err
		}
	}
	if len(r.cases) == 0 {
		return nil, fmt.Errorf("%s: the file contains no test case", file)
	}
	return r.cases, nil
}

func plainDefinition() pipeline.Definition {
	d := pipeline.Default()
	d.Name = "case"
	return d
}

// settings are the keys of a case that are those of a pipeline.
func settings() []string {
	t := reflect.TypeFor[pipeline.Definition]()
	var names []string
	for i := range t.NumField() {
		// What the names of a query stand for is said where their records are.
		if f := t.Field(i); f.Tag.Get("usage") != "" && f.Type != reflect.TypeFor[pipeline.Names]() {
			names = append(names, f.Tag.Get("yaml"))
		}
	}
	return names
}

var caseKeys = []string{"name", "query", "inputs", "schemas", "twins", "state", "expect", "expect_state", "ordered", "ignore", "partitions", "arrival_by", "device", "properties", "refused", "bad_input", "rule", "from", "until", "cases"}

// read adds the cases of a mapping to the list. They begin as a copy of base.
func (r *reader) read(n *yaml.Node, base *Case, depth int) error {
	c := base.clone()
	c.Name, c.line = "", n.Line
	var list *yaml.Node
	every := &c.every
	given := map[string]*yaml.Node{}
	err := r.each(n, append(slices.Clone(caseKeys), settings()...), func(key string, v *yaml.Node) (err error) {
		if slices.Contains([]string{"query", "partitions", "properties", "schemas", "state", "expect_state"}, key) || !slices.Contains(caseKeys, key) {
			c.queryKey = key
		}
		given[key] = v
		switch key {
		case "rule":
			err = r.rule(c, v)
		case "from":
			c.From, err = r.time(key, v)
		case "until":
			c.Until, err = r.time(key, v)
		case "name":
			c.Name, err = r.text(key, v)
		case "query":
			err = r.query(c, v)
		case "inputs":
			c.Inputs, err = r.inputs(v)
		case "references":
			c.References, err = r.references(v)
		case "schemas":
			c.Schemas, err = r.schemas(v)
		case "twins":
			c.Twins = new(Content)
			*c.Twins, err = r.content(key, v, nil, nil)
		case "state":
			c.State = new(Content)
			*c.State, err = r.content(key, v, nil, nil)
		case "expect_state":
			c.ExpectState = new(Content)
			*c.ExpectState, err = r.content(key, v, nil, nil)
		case "expect":
			c.Expect, err = r.expect(v)
		case "ordered":
			every.ordered, err = r.boolean(key, v)
		case "ignore":
			every.ignore, err = r.list(key, v)
		case "partitions":
			var text string
			if text, err = r.text(key, v); err == nil {
				n, wrong := strconv.ParseInt(text, 10, 32)
				if c.Partitions = int32(n); wrong != nil {
					err = r.wrong(v, key, text, "an integer")
				}
			}
		case "refused":
			var text string
			if text, err = r.text(key, v); err == nil {
				n, wrong := strconv.Atoi(text)
				if c.Refused = &n; wrong != nil || n < 0 {
					err = r.wrong(v, key, text, "the number of records that the query should reject")
				}
			}
		case "bad_input":
			c.BadInput, err = r.boolean(key, v)
		case "arrival_by":
			every.arrivalBy, err = r.text(key, v)
		case "device":
			every.device, err = r.text(key, v)
		case "properties":
			every.properties, err = r.properties(v)
		case "cases":
			list = v
		case "columns", "functions", "proto", "decoder", "schema":
			field, _, _ := config.FieldNamed(reflect.ValueOf(&c.Definition).Elem(), key)
			if err = r.checkSources(v, 0); err == nil || key == "columns" {
				err = config.DecodeLeafOrStruct(r.file, key, v, field, map[string]string{})
			}
		default:
			field, _, _ := config.FieldNamed(reflect.ValueOf(&c.Definition).Elem(), key)
			var text string
			if text, err = r.text(key, v); err == nil {
				if allowed, ok := config.SetText(field, text); !ok {
					err = r.wrong(v, key, text, allowed)
				}
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	if e := c.Definition.ExpandDelay(func(key string) bool { return given[key] != nil }); e != nil {
		return r.wrong(given[e.Key], e.Key, e.Value, e.Allowed)
	}
	if list == nil {
		if len(r.cases) == maxCases {
			return fmt.Errorf("%s: the file has more than %d test cases; split the test cases into smaller sets", r.file, maxCases)
		}
		c.settle()
		r.cases = append(r.cases, c)
		return nil
	}
	if list.Kind != yaml.SequenceNode || len(list.Content) == 0 || depth == 1 {
		return r.wrong(list, "cases", list.Value, "a list of test cases, without another cases key inside them")
	}
	for i, item := range list.Content {
		if err := r.read(item, c, depth+1); err != nil {
			return err
		}
		one := r.cases[len(r.cases)-1]
		if one.Name == "" {
			one.Name = fmt.Sprintf("case %d", i+1)
		}
		if c.Name != "" {
			one.Name = c.Name + ", " + one.Name
		}
	}
	return nil
}

// each visits the keys of a mapping, each of which must be allowed and there once.
func (r *reader) each(n *yaml.Node, allowed []string, visit func(key string, v *yaml.Node) error) error {
	n = resolve(n)
	if n.Kind != yaml.MappingNode {
		return fmt.Errorf("%s:%d: expected a mapping with the keys %s", r.file, n.Line, strings.Join(allowed, ", "))
	}
	seen := map[string]bool{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, v := n.Content[i], resolve(n.Content[i+1])
		if allowed != nil && !slices.Contains(allowed, key.Value) {
			return fmt.Errorf("%s:%d: unknown key %q%s (the keys are %s)", r.file, key.Line, key.Value, spelling.DidYouMean(key.Value, allowed), strings.Join(allowed, ", "))
		}
		if seen[key.Value] {
			return fmt.Errorf("%s:%d: the key %q appears twice; remove one of them", r.file, key.Line, key.Value)
		}
		seen[key.Value] = true
		if err := visit(key.Value, v); err != nil {
			return err
		}
	}
	return nil
}

func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func (r *reader) wrong(n *yaml.Node, key, value, allowed string) error {
	return &config.Error{Origin: fmt.Sprintf("%s:%d", r.file, n.Line), Key: key, Value: value, Allowed: allowed}
}

func (r *reader) text(key string, n *yaml.Node) (string, error) {
	if n.Kind != yaml.ScalarNode || n.Tag == "!!null" {
		return "", r.wrong(n, key, n.Value, "a single value")
	}
	return n.Value, nil
}

func (r *reader) boolean(key string, n *yaml.Node) (bool, error) {
	var v bool
	if n.Kind != yaml.ScalarNode || n.Decode(&v) != nil {
		return false, r.wrong(n, key, n.Value, "true or false")
	}
	return v, nil
}

func (r *reader) list(key string, n *yaml.Node) ([]string, error) {
	if n.Kind == yaml.ScalarNode && n.Tag != "!!null" {
		return []string{n.Value}, nil
	}
	if n.Kind != yaml.SequenceNode {
		return nil, r.wrong(n, key, n.Value, "a list of columns")
	}
	var all []string
	for _, item := range n.Content {
		text, err := r.text(key, resolve(item))
		if err != nil {
			return nil, err
		}
		all = append(all, text)
	}
	return all, nil
}

var selects = regexp.MustCompile(`(?i)\bselect\s`)

// query takes the text of a query, or the file that has it.
func (r *reader) query(c *Case, n *yaml.Node) error {
	text, err := r.text("query", n)
	if err != nil {
		return err
	}
	c.QueryFile, c.Definition.Query = "", ""
	if selects.MatchString(text) {
		c.Definition.Query = strings.TrimRight(text, " \t\n")
	} else if text != "" {
		c.QueryFile, err = r.path(n, text)
	}
	return err
}

// path is that of a file as the case names it.
func (r *reader) path(n *yaml.Node, name string) (string, error) {
	file := name
	if !filepath.IsAbs(name) {
		file = filepath.Join(filepath.Dir(r.file), filepath.FromSlash(name))
	}
	if r.folder != nil && (filepath.IsAbs(name) || r.folder.excludes(file)) {
		return "", fmt.Errorf("%s:%d: %s %w", r.file, n.Line, name, errOutside)
	}
	return file, nil
}
