package refdocs

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// API is what the reference shows of an OpenAPI description.
type API struct {
	Operations []Operation // sorted by path
	parameters map[string]parameter
	schemas    map[string]*schema
	responses  map[string]body
}

// Operation is one method of one path.
type Operation struct {
	Method, Path         string
	Right                string `json:"x-gemello-right"` // a users.Right, or "none"
	Summary, Description string
	Tags                 []string
	Parameters           []parameter
	RequestBody          body
	Responses            map[string]body
}

type parameter struct {
	Ref                   string `json:"$ref"`
	Name, In, Description string
	Required              bool
	Schema                *schema
}

// body is the body of a request or of a response.
type body struct {
	Ref         string `json:"$ref"`
	Description string
	Content     map[string]struct{ Schema *schema }
}

type schema struct {
	Ref                  string `json:"$ref"`
	Type                 any    // a name or a list of names
	Format, Description  string
	Const                any
	Enum                 []any
	Minimum, Maximum     json.Number
	Required             []string
	Properties           map[string]*schema
	AdditionalProperties json.RawMessage // a schema or a Boolean
	Items                *schema
}

// ReadAPI reads an OpenAPI description that is divided among the JSON files of a directory.
func ReadAPI(dir fs.FS) (*API, error) {
	names, err := fs.Glob(dir, "*.json")
	if err != nil {
		return nil, err
	}
	var doc struct {
		Paths      map[string]map[string]json.RawMessage
		Components struct {
			Parameters map[string]parameter
			Schemas    map[string]*schema
			Responses  map[string]body
		}
	}
	var operations []Operation
	for _, name := range names {
		text, err := fs.ReadFile(dir, name)
		if err != nil {
			return nil, err
		}
		clear(doc.Paths) // the components accumulate
		if err := json.Unmarshal(text, &doc); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		for at, item := range doc.Paths {
			list, err := operationsOf(at, item)
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", name, at, err)
			}
			operations = append(operations, list...)
		}
	}
	slices.SortStableFunc(operations, func(a, b Operation) int { return strings.Compare(a.Path, b.Path) })
	return &API{operations, doc.Components.Parameters, doc.Components.Schemas, doc.Components.Responses}, nil
}

func operationsOf(at string, item map[string]json.RawMessage) ([]Operation, error) {
	var shared []parameter
	if text := item["parameters"]; text != nil {
		if err := json.Unmarshal(text, &shared); err != nil {
			return nil, err
		}
	}
	var list []Operation
	for _, method := range []string{"get", "head", "post", "put", "patch", "delete"} {
		if item[method] == nil {
			continue
		}
		o := Operation{Method: strings.ToUpper(method), Path: at}
		if err := json.Unmarshal(item[method], &o); err != nil {
			return nil, err
		}
		if o.Right == "" || o.Summary == "" || len(o.Tags) != 1 {
			return nil, fmt.Errorf("%s needs x-gemello-right, a summary and one tag", method)
		}
		o.Parameters = slices.Concat(shared, o.Parameters)
		list = append(list, o)
	}
	return list, nil
}

// resolve follows a reference. It returns an empty schema in place of a missing schema.
func (a *API) resolve(s *schema) *schema {
	if s == nil {
		return &schema{}
	}
	if s.Ref != "" {
		return a.resolve(a.schemas[path.Base(s.Ref)])
	}
	return s
}

// typeOf describes the values that a schema allows.
func (a *API) typeOf(s *schema) string {
	s = a.resolve(s)
	switch {
	case s.Const != nil:
		return Code(fmt.Sprint(s.Const))
	case s.Enum != nil:
		return codeList(s.Enum)
	case s.Items != nil:
		return "array of " + a.typeOf(s.Items)
	case s.Format == "date-time":
		return "time"
	case s.Minimum != "" && s.Maximum != "":
		return fmt.Sprintf("%s to %s", s.Minimum, s.Maximum)
	case s.Type == nil:
		return "any"
	}
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(s.Type), "[]"), " ", " or ")
}

func codeList[T any](values []T) string {
	var list []string
	for _, v := range values {
		switch text := fmt.Sprint(v); {
		case any(v) == nil:
			list = append(list, "null")
		case text == "":
			list = append(list, "empty")
		default:
			list = append(list, Code(text))
		}
	}
	return strings.Join(list, ", ")
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
