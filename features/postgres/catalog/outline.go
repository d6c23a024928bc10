package catalog

import (
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// An outline is the text of a query in a form that regular expressions can search. Its words are in lower case
// and have single blanks between them. It has no comments, casts or qualifiers pg_catalog, and a left join is the
// one word leftjoin. The texts between quotes are escaped as in a URL, so that they match no pattern by accident.
type outline string

var (
	word      = regexp.MustCompile(`(?s)--[^\n]*|/\*.*?\*/|[eE]'(?:[^'\\]|''|\\.)*'|'(?:[^']|'')*'|"(?:[^"]|"")*"|[\w.$]+|::|[<>=!~]+|[^\s;]`)
	noise     = regexp.MustCompile(` operator \( (\S+) \)| :: \w+| collate \w+`)
	leftJoin  = regexp.MustCompile(` left (outer )?join `)
	parameter = regexp.MustCompile(` \$(\d{1,4})\b`)
	qualifier = regexp.MustCompile(`\w+\.`)
)

func outlineOf(text string) outline {
	var b strings.Builder
	for _, w := range word.FindAllString(text, -1) {
		switch {
		case strings.HasPrefix(w, "--"), strings.HasPrefix(w, "/*"):
			continue
		case len(w) > 1 && (w[0] == '\'' || w[0] == '"'):
			w = w[:1] + url.QueryEscape(strings.ReplaceAll(w[1:len(w)-1], w[:1]+w[:1], w[:1])) + w[:1]
		case len(w) > 2 && w[1] == '\'':
			w = literal(strings.NewReplacer(`\\`, `\`, `\'`, `'`, `''`, `'`).Replace(w[2 : len(w)-1]))
		default:
			if w = strings.TrimPrefix(strings.ToLower(w), "pg_catalog."); w == "" {
				continue
			}
		}
		b.WriteString(" " + w)
	}
	text = leftJoin.ReplaceAllString(noise.ReplaceAllString(b.String(), " $1"), " leftjoin ")
	return outline(strings.Join(strings.Fields(text), " "))
}

func literal(text string) string { return "'" + url.QueryEscape(text) + "'" }

// unquote returns the text of a word between quotes, or the word itself.
func unquote(w string) string {
	text, _ := url.QueryUnescape(strings.Trim(w, `'"`))
	return text
}

// parameters returns the greatest number of a parameter.
func (o outline) parameters() (count int) {
	for _, m := range parameter.FindAllStringSubmatch(string(o), -1) {
		n, _ := strconv.Atoi(m[1])
		count = max(count, n)
	}
	return count
}

// with returns the outline with the values in place of its parameters.
func (o outline) with(values []sql.Parameter) outline {
	return outline(parameter.ReplaceAllStringFunc(string(o), func(name string) string {
		var v windows.Value
		if n, _ := strconv.Atoi(name[2:]); n > 0 && n <= len(values) {
			v = values[n-1].Value
		}
		return " " + literal(textOf(v))
	}))
}

// textOf returns a string or a bigint as text, and "" for any other value.
func textOf(v windows.Value) string {
	switch v.Kind() {
	case windows.Bigint:
		return strconv.FormatInt(v.Bigint(), 10)
	case windows.String:
		return v.Str()
	}
	return ""
}

// An item is a column of a SELECT.
type item struct {
	name string
	// keys are the names of the facts that the column could mean, with the best first: its alias, its whole
	// expression, and its first word.
	keys [3]string
}

// split returns the columns of the outermost SELECT, and the text from its FROM on.
func (o outline) split() (items []item, from outline) {
	words := strings.Fields(string(o))
	for i, first, depth := 1, 1, 0; i < len(words); i++ {
		switch w := words[i]; {
		case w == "(" || w == "[":
			depth++
		case w == ")" || w == "]":
			depth--
		case depth == 0 && (w == "," || w == "from") && i > first:
			if items, first = append(items, itemOf(words[first:i])), i+1; w == "from" {
				return items, outline(strings.Join(words[i:], " "))
			}
		}
	}
	return nil, ""
}

func itemOf(words []string) item {
	first := qualifier.ReplaceAllString(words[0], "")
	name, alias := first, ""
	if n := len(words); n > 2 && words[n-2] == "as" {
		name, words = unquote(words[n-1]), words[:n-2]
		alias = strings.ToLower(name)
	}
	return item{name, [3]string{alias, qualifier.ReplaceAllString(strings.Join(words, " "), ""), first}}
}
