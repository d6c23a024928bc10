package config

import (
	"cmp"
	"encoding"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// Key is one setting: a leaf of Config, addressable in one Config value.
type Key struct {
	Path   string // log.sasl.user
	Usage  string
	Secret bool
	Value  reflect.Value
}

// EnvPrefix begins the name of every environment variable that is read.
const EnvPrefix = "GEMELLO_"

func (k Key) Env() string {
	return EnvPrefix + strings.ToUpper(strings.ReplaceAll(k.Path, ".", "_"))
}

// Keys lists the settings of c in the order of the struct.
func Keys(c *Config) []Key {
	var keys []Key
	var walk func(prefix string, v reflect.Value)
	walk = func(prefix string, v reflect.Value) {
		for i := range v.NumField() {
			f := v.Type().Field(i)
			name := f.Tag.Get("yaml")
			if !f.IsExported() || name == "" {
				continue
			}
			if f.Type.Kind() == reflect.Struct {
				walk(prefix+name+".", v.Field(i))
				continue
			}
			keys = append(keys, Key{
				Path:   prefix + name,
				Usage:  f.Tag.Get("usage"),
				Secret: f.Tag.Get("secret") != "",
				Value:  v.Field(i),
			})
		}
	}
	walk("", reflect.ValueOf(c).Elem())
	return keys
}

// SetText sets a leaf from one piece of text, the way flags and the environment
// give it. Lists are separated by commas. allowed describes good values when
// err is not nil.
func SetText(v reflect.Value, text string) (allowed string, ok bool) {
	switch x := v.Addr().Interface().(type) {
	case encoding.TextUnmarshaler:
		if err := x.UnmarshalText([]byte(text)); err != nil {
			return err.Error(), false
		}
		return "", true
	case *pipeline.Functions:
		f, err := parseFunctions(text)
		if err != nil {
			return err.Error(), false
		}
		*x = f
		return "", true
	case *pipeline.Source:
		s, err := readSource(text)
		if err != nil {
			return fmt.Sprintf("a readable file (%v)", err), false
		}
		*x = s
		return "", true
	case *pipeline.References:
		r, err := parseReferences(text)
		if err != nil {
			return err.Error(), false
		}
		*x = r
		return "", true
	case *windows.Tick:
		d, err := duration.Parse(text)
		if err != nil {
			return err.Error(), false
		}
		*x = windows.Ticks(d)
		return "", true
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(text)
	case reflect.Bool:
		b, err := strconv.ParseBool(text)
		if err != nil {
			return "true or false", false
		}
		v.SetBool(b)
	case reflect.Int:
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return "a whole number", false
		}
		v.SetInt(n)
	case reflect.Slice:
		var items []string
		for item := range strings.SplitSeq(text, ",") {
			if item = strings.TrimSpace(item); item != "" {
				items = append(items, item)
			}
		}
		v.Set(reflect.ValueOf(items))
	default:
		panic("config: a setting of kind " + v.Kind().String())
	}
	return "", true
}

// DecodeNode fills the struct v from a YAML mapping; unknown and repeated keys
// are errors. Of the struct's fields, those that the mapping lacks are left.
func DecodeNode(file, prefix string, n *yaml.Node, v reflect.Value, origin map[string]string) error {
	n = resolveAlias(n)
	at := func(n *yaml.Node) string { return fmt.Sprintf("%s:%d", file, n.Line) }
	if isNull(n) {
		return nil
	}
	if n.Kind != yaml.MappingNode {
		return &Error{Origin: at(n), Key: cmp.Or(strings.TrimSuffix(prefix, "."), "top level"), Value: nodeText(n), Allowed: "a mapping with the keys " + strings.Join(FieldNames(v.Type()), ", ")}
	}
	seen := make(map[string]bool)
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, val := expandFileKey(v, n.Content[i], resolveAlias(n.Content[i+1]))
		if v.Type() == reflect.TypeFor[pipeline.Definition]() {
			var err error
			key, val, err = ExpandQueryFile(file, key, val, func(name string) (string, error) { return readQuery(besideFile(file, name)) })
			if err != nil {
				return err
			}
		}
		path := prefix + key.Value
		if seen[key.Value] {
			return Usagef("%s: the key %q appears twice; remove one of them", at(key), path)
		}
		seen[key.Value] = true
		field, tag, ok := FieldNamed(v, key.Value)
		if !ok {
			return unknownKey(at(key), path, FieldNames(v.Type()))
		}
		if tag.Get("secret") != "" {
			return Usagef("%s: %s: secrets are not allowed in the configuration file; set the environment variable %s, or put the secret in a file and set %s",
				at(key), path, Key{Path: path}.Env(), path+"_file")
		}
		if isEmptyLimit(tag, val) {
			return Usagef("%s: %s is empty, so it would limit nothing; give it a value, or remove the key if you want no limit", at(key), path)
		}
		if isNull(val) {
			continue
		}
		if tag.Get("split") == "never" && val.Kind == yaml.ScalarNode {
			val = &yaml.Node{Kind: yaml.SequenceNode, Line: val.Line, Content: []*yaml.Node{val}}
		}
		if err := DecodeLeafOrStruct(file, path, val, field, origin); err != nil {
			return err
		}
	}
	return nil
}

func DecodeLeafOrStruct(file, path string, n *yaml.Node, v reflect.Value, origin map[string]string) error {
	at := fmt.Sprintf("%s:%d", file, n.Line)
	switch {
	case v.Kind() == reflect.Struct:
		return DecodeNode(file, path+".", n, v, origin)
	case IsItems(v.Type()):
		if n.Kind != yaml.SequenceNode {
			return &Error{Origin: at, Key: path, Value: nodeText(n), Allowed: "a list of " + path}
		}
		items := reflect.MakeSlice(v.Type(), 0, len(n.Content))
		for i, item := range n.Content {
			p := defaultItem(v.Type().Elem())
			itemPath := fmt.Sprintf("%s[%d]", path, i)
			origin[itemPath] = fmt.Sprintf("%s:%d", file, item.Line)
			if err := DecodeNode(file, itemPath+".", item, p, origin); err != nil {
				return err
			}
			if d, ok := p.Addr().Interface().(*pipeline.Definition); ok {
				if e := d.ExpandDelay(func(key string) bool { return origin[itemPath+"."+key] != "" }); e != nil {
					key := itemPath + "." + e.Key
					return &Error{Origin: origin[key], Key: key, Value: e.Value, Allowed: e.Allowed}
				}
			}
			items = reflect.Append(items, p)
		}
		v.Set(items)
	case v.Kind() == reflect.Slice && n.Kind == yaml.SequenceNode:
		items := make([]string, 0, len(n.Content))
		for _, item := range n.Content {
			item = resolveAlias(item)
			if item.Kind != yaml.ScalarNode {
				return &Error{Origin: at, Key: path, Value: nodeText(item), Allowed: "a list of strings"}
			}
			items = append(items, item.Value)
		}
		v.Set(reflect.ValueOf(items))
	case v.Type() == reflect.TypeFor[pipeline.Columns]() && n.Kind == yaml.SequenceNode:
		var names []string
		if err := DecodeLeafOrStruct(file, path, n, reflect.ValueOf(&names).Elem(), origin); err != nil {
			return err
		}
		v.Set(reflect.ValueOf(pipeline.ColumnsOf(names...)))
	case v.Type() == reflect.TypeFor[pipeline.Names]() && n.Kind == yaml.MappingNode:
		names := map[string]string{}
		if n.Decode(&names) != nil {
			return &Error{Origin: at, Key: path, Value: nodeText(n), Allowed: "a mapping from names to topics, such as {iot-in: devices}"}
		}
		v.Set(reflect.ValueOf(pipeline.NamesOf(names)))
	case v.Type() == reflect.TypeFor[pipeline.Functions]():
		f, err := decodeFunctions(file, path, n)
		if err != nil {
			return err
		}
		v.Set(reflect.ValueOf(f))
	case v.Type() == reflect.TypeFor[pipeline.Source]() && n.Kind == yaml.ScalarNode:
		s, err := decodeSource(file, path, n)
		if err != nil {
			return err
		}
		v.Set(reflect.ValueOf(s))
	case v.Type() == reflect.TypeFor[pipeline.References]():
		r, err := decodeReferences(file, path, n)
		if err != nil {
			return err
		}
		v.Set(reflect.ValueOf(r))
	case v.Type() == reflect.TypeFor[Mapping]():
		m, err := decodeMapping(file, path, n)
		if err != nil {
			return err
		}
		v.Set(reflect.ValueOf(m))
	case n.Kind != yaml.ScalarNode:
		return &Error{Origin: at, Key: path, Value: nodeText(n), Allowed: "a single value, not a list or mapping"}
	default:
		if allowed, ok := SetText(v, n.Value); !ok {
			return &Error{Origin: at, Key: path, Value: n.Value, Allowed: allowed}
		}
	}
	origin[path] = at
	return nil
}

func resolveAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

// isEmptyLimit reports whether a key that narrows something has no value, as after an unset template
// variable. Such a key has the struct tag limit:"nonempty", or limit:"nonnull" if "" or [] is the
// documented way to turn the limit off.
func isEmptyLimit(tag reflect.StructTag, n *yaml.Node) bool {
	switch tag.Get("limit") {
	case "nonnull":
		return isNull(n)
	case "nonempty":
		return isNull(n) || len(n.Content) == 0 && strings.TrimSpace(strings.ReplaceAll(n.Value, ",", "")) == ""
	}
	return false
}

// nodeText is a node on one line, for messages.
func nodeText(n *yaml.Node) string {
	if n.Kind == yaml.ScalarNode {
		return n.Value
	}
	b, err := yaml.Marshal(n)
	if err != nil {
		return "?"
	}
	return strings.TrimSpace(string(b))
}

func FieldNamed(v reflect.Value, name string) (reflect.Value, reflect.StructTag, bool) {
	for i := range v.NumField() {
		if f := v.Type().Field(i); name != "" && f.Tag.Get("yaml") == name {
			return v.Field(i), f.Tag, true
		}
	}
	return reflect.Value{}, "", false
}

func FieldNames(t reflect.Type) []string {
	var names []string
	for i := range t.NumField() {
		f := t.Field(i)
		if name := f.Tag.Get("yaml"); name != "" && f.Tag.Get("secret") == "" {
			names = append(names, name)
		}
	}
	return names
}

func unknownKey(at, path string, allowed []string) error {
	name := path[strings.LastIndexByte(path, '.')+1:]
	if near := spelling.Nearest(name, allowed); near != "" {
		return Usagef("%s: unknown key %s; did you mean %q?", at, QuoteValue(path), near)
	}
	return Usagef("%s: unknown key %s; the valid keys here are %s", at, QuoteValue(path), strings.Join(allowed, ", "))
}

// IsItems reports whether a setting is a list of structs.
func IsItems(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct
}

// defaultItem returns a settable item of a list with its defaults.
func defaultItem(t reflect.Type) reflect.Value {
	v := reflect.New(t).Elem()
	switch x := v.Addr().Interface().(type) {
	case *pipeline.Definition:
		*x = pipeline.Default()
	case *BridgeConfig:
		*x = defaultBridge()
	case *RouteConfig:
		*x = RouteConfig{Source: devices.SourceTelemetry, Enabled: true}
	}
	return v
}

func LeafText(v reflect.Value) string {
	if IsItems(v.Type()) {
		return ""
	}
	switch x := v.Interface().(type) {
	case []string:
		return strings.Join(x, ",")
	case Mapping:
		return x.String()
	case windows.Tick:
		return duration.Format(x.Duration())
	default:
		return fmt.Sprint(x)
	}
}

// SortedPaths lists map keys in a fixed order, so that of several mistakes the
// same one is always named.
func SortedPaths[V any](m map[string]V) []string {
	paths := make([]string, 0, len(m))
	for p := range m {
		paths = append(paths, p)
	}
	slices.Sort(paths)
	return paths
}
