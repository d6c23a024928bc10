package folder

import (
	"cmp"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/device/resource"
)

// VariablePrefix precedes a variable's name in the environment, so that a folder cannot read other variables.
const VariablePrefix = "GEMELLO_VAR_"

var (
	// A further dollar sign makes a variable literal text.
	variablePattern = regexp.MustCompile(`^(\$*)\$\{([A-Za-z_]\w*)\}$`)
	plainPattern    = regexp.MustCompile(`^(true|false|-?(0|[1-9]\d{0,14})(\.\d*[1-9])?)$`)
	indexPattern    = regexp.MustCompile(`\[\d+\]`)
)

// variable is a whole value ${NAME} in a file.
type variable struct {
	key, name string
	literal   bool
	node      *yaml.Node
}

func keyParts(key string) []string { return strings.Split(indexPattern.ReplaceAllString(key, ""), ".") }

// eachValue visits the values in which variables are substituted.
func (k *Kind) eachValue(root *yaml.Node, visit func(key string, n *yaml.Node)) {
	resource.Walk("", root, func(key string, n *yaml.Node) bool {
		isCode := slices.ContainsFunc(keyParts(key), func(part string) bool { return slices.Contains(k.Code, part) })
		if !isCode && n.Kind == yaml.ScalarNode {
			visit(key, n)
		}
		return !isCode
	})
}

func (k *Kind) variables(root *yaml.Node) (found []variable) {
	k.eachValue(root, func(key string, n *yaml.Node) {
		if m := variablePattern.FindStringSubmatch(n.Value); m != nil && n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) == 0 {
			found = append(found, variable{key, m[2], m[1] != "", n})
		}
	})
	return found
}

// IsVariable reports whether the value of a key comes from a variable.
func (f *File) IsVariable(key string) bool {
	return slices.ContainsFunc(f.variables, func(v variable) bool { return v.key == key && !v.literal })
}

// replace returns a text in which each variable is replaced by a YAML value of one line.
//
// The parser has found the variables, so a value cannot change the structure. Encoding the parsed tree again
// would be simpler, but later errors would then name the wrong lines.
func replace(text string, variables []variable, value func(variable) string) string {
	lines := strings.Split(text, "\n")
	for _, v := range slices.Backward(variables) {
		token := v.node.Value
		if v.node.Style&yaml.DoubleQuotedStyle != 0 {
			token = `"` + token + `"`
		} else if v.node.Style&yaml.SingleQuotedStyle != 0 {
			token = "'" + token + "'"
		}
		i := min(v.node.Line, len(lines)) - 1
		line := []rune(lines[i])
		column := min(v.node.Column-1, len(line))
		lines[i] = string(line[:column]) + strings.Replace(string(line[column:]), token, value(v), 1)
	}
	return strings.Join(lines, "\n")
}

// substitute returns a text with the values of its variables, or with stand-ins for those that are unset.
func (k *Kind) substitute(text string, variables []variable, values map[string]string) string {
	return replace(text, variables, func(v variable) string {
		parts := keyParts(v.key)
		switch value := cmp.Or(values[v.name], k.StandIns[parts[len(parts)-1]], k.StandIns[parts[0]]); {
		case v.literal:
			return strconv.Quote(v.node.Value[1:])
		case value == "":
			return "null"
		case plainPattern.MatchString(value):
			return value
		default:
			return strconv.Quote(value) // YAML knows all of Go's escapes
		}
	})
}

// Hide replaces the values of the folder's variables in a message with the names of the variables.
func (f *Folder) Hide(message string) string {
	names := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(f.values)) {
		for _, form := range formsOf(f.values[name]) {
			names[form] = "${" + name + "}"
		}
	}
	delete(names, "")
	forms := slices.SortedFunc(maps.Keys(names), func(a, b string) int { return len(b) - len(a) })
	var b strings.Builder
	for at := 0; at < len(message); {
		if i := slices.IndexFunc(forms, func(form string) bool { return standsAt(message, at, form) }); i >= 0 {
			b.WriteString(names[forms[i]])
			at += len(forms[i])
		} else {
			b.WriteByte(message[at])
			at++
		}
	}
	return b.String()
}

// formsOf returns the ways in which a message may repeat a value: quoted, cut short, or as parts of a URL.
func formsOf(value string) []string {
	forms := strings.FieldsFunc(value, func(c rune) bool { return c == '\n' || c == ',' })
	for _, text := range []string{value, strings.Trim(strconv.Quote(value), `"`)} {
		forms = append(forms, text)
		for n := 16; n < min(len(text), 300); n++ {
			forms = append(forms, text[:n])
		}
	}
	if u, err := url.Parse(value); err == nil { // the name in webhook:NAME is Opaque
		password, _ := u.User.Password()
		forms = append(forms, u.Host, u.Hostname(), u.Host+u.Path, u.Opaque, password)
	}
	return forms
}

// standsAt reports whether a message has a value at an index. A short value, such as 8 or test, counts only as a
// word of its own, so that it does not garble file names and line numbers.
func standsAt(message string, at int, value string) bool {
	if !strings.HasPrefix(message[at:], value) {
		return false
	}
	end := at + len(value)
	begins := at == 0 || strings.IndexByte(" \"'([=/", message[at-1]) >= 0
	ends := end == len(message) || strings.IndexByte(" \"')],;:\n", message[end]) >= 0
	return len(value) >= 12 || (begins && ends) || (len(value) >= 6 && ends)
}
