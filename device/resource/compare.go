package resource

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Change is a setting in which two versions of a resource differ. An empty value stands for the default.
type Change struct {
	Key  string `json:"key"`
	From string `json:"from"`
	To   string `json:"to"`
}

// Hidden replaces the value of a secret in a [Change].
const Hidden = "(hidden)"

// Compare returns the settings in which two versions differ. It compares a file by its content, and the
// values of secrets only if both versions know them.
func Compare(old, next *Resource) []Change {
	oldRoot, root := old.parse(), next.parse()
	changes := append([]Change{}, align("", oldRoot, root)...)
	oldKeys, before := old.settings(oldRoot)
	keys, after := next.settings(root)
	for _, key := range keys {
		secretDiffers := old.Secrets != nil && next.Secrets != nil && old.Secrets[key] != next.Secrets[key]
		if before[key] != after[key] || secretDiffers {
			changes = append(changes, Change{key, before[key], after[key]})
		}
	}
	for _, key := range oldKeys {
		if after[key] == "" {
			changes = append(changes, Change{key, before[key], ""})
		}
	}
	if len(changes) == 0 && !slices.Equal(oldKeys, keys) {
		changes = append(changes, Change{"order", strings.Join(oldKeys, "\n"), strings.Join(keys, "\n")})
	}
	return changes
}

// parse returns the root of the resource's YAML, or nil.
func (r *Resource) parse() *yaml.Node {
	var document yaml.Node
	if yaml.Unmarshal([]byte(r.YAML), &document) != nil || document.IsZero() {
		return nil
	}
	return document.Content[0]
}

// settings returns the keys below a root in their order, and their values, of which none is empty.
func (r *Resource) settings(root *yaml.Node) (keys []string, values map[string]string) {
	values = map[string]string{}
	if root == nil {
		return nil, values
	}
	Walk("", root, func(key string, n *yaml.Node) bool {
		switch {
		case key == "" || (n.Kind == yaml.MappingNode && len(n.Content) > 0):
			return true
		case slices.ContainsFunc(n.Content, func(item *yaml.Node) bool { return item.Kind == yaml.MappingNode }):
			return true
		}
		keys = append(keys, key)
		values[key] = cmp.Or(r.value(key, n), `""`)
		return false
	})
	return keys, values
}

func (r *Resource) value(key string, n *yaml.Node) string {
	if n.Kind != yaml.ScalarNode {
		n.Style = yaml.FlowStyle
		return strings.TrimSpace(Encode(n))
	}
	if n.Value == Variable(r.Ref, key) {
		return Hidden
	}
	for _, f := range r.Files {
		isPicture := strings.HasSuffix(key, ".picture") && path.Base(f.Name) == n.Value+path.Ext(f.Name) // a panel has no path
		if f.Sum != "" && (f.Name == n.Value || isPicture) {
			return f.Name + " (" + f.Sum + ")"
		} else if f.Name == n.Value {
			return f.Text
		}
	}
	return n.Value
}
