package resource

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Encode returns the YAML of a struct, a map or a [yaml.Node].
func Encode(v any) string {
	var b strings.Builder
	encoder := yaml.NewEncoder(&b)
	encoder.SetIndent(2)
	if err := encoder.Encode(v); err != nil {
		panic(err) // definitions consist of text, numbers, lists and maps
	}
	return b.String()
}

// Walk visits a node and all values below it, with keys such as panels[2].query. It skips what lies below a
// value for which visit returns false.
func Walk(key string, n *yaml.Node, visit func(key string, n *yaml.Node) bool) {
	if !visit(key, n) {
		return
	}
	switch n.Kind {
	case yaml.DocumentNode:
		Walk(key, n.Content[0], visit)
	case yaml.MappingNode:
		for pair := range slices.Chunk(n.Content, 2) {
			Walk(memberKey(key, pair[0].Value), pair[1], visit)
		}
	case yaml.SequenceNode:
		for i, item := range n.Content {
			Walk(itemKey(key, i), item, visit)
		}
	}
}

func memberKey(key, name string) string { return strings.TrimPrefix(key+"."+name, ".") }

func itemKey(key string, i int) string { return fmt.Sprintf("%s[%d]", key, i) }

// Variable returns what a resource's YAML has in place of a secret, such as ${SINK_BILLS_POSTGRES}.
func Variable(r Ref, key string) string {
	name := strings.Map(func(c rune) rune {
		if isAlphanumeric(c) {
			return c
		}
		return '_'
	}, r.ID()+"_"+key)
	return "${" + strings.ToUpper(name) + "}"
}

// FileName returns a name as part of a file's name. Different names give different results, and no result
// leaves its directory, is hidden, or looks like a test case.
func FileName(name string) string {
	var b strings.Builder
	isCase := strings.HasSuffix("."+strings.ToLower(name), ".case")
	for i, c := range []byte(name) {
		last := i == len(name)-1
		plain := isAlphanumeric(rune(c)) || c == '-' || c == '_' || (c == '.' && i > 0 && !last)
		if !plain || (isCase && last) {
			fmt.Fprintf(&b, "%%%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	const longest = 150 // file systems allow 255 bytes
	if b.Len() > longest {
		return b.String()[:longest] + "-" + Sum([]byte(name))
	}
	return b.String()
}

func isAlphanumeric(c rune) bool {
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')
}
