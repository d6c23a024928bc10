package catalog

import (
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// An outline is the text of a query in a form that regular expressions can search. Its words are in lower case
// and have single blanks between them. It has no comments, casts or qualifiers pg_catalog, and a left join is the
// one word leftjoin. The texts between quotes are escaped as in a URL, so that they match no pattern by accident.
type outline string

var (
	noise     = regexp.MustCompile(` operator \( (\S+) \)| :: \w+| collate \w+`)
	leftJoin  = regexp.MustCompile(` left (outer )?join `)
	parameter = regexp.MustCompile(` \$(\d{1,4})\b`)
	qualifier = regexp.MustCompile(`\w+\.`)
)

// outlineOf returns "" if a string, a name in quotes or a comment is invalid, so that the engine reports the mistake.
func outlineOf(text string) outline {
	var b strings.Builder
	var before syntax.Lexeme
	for t := range syntax.PostgresLexemes(text) {
		if !isOneWord(before, t) {
			b.WriteByte(' ')
		}
		before = t
		switch {
		case t.IsString():
			b.WriteString(literal(t.Text))
		case t.Kind == syntax.TokenQuoted:
			b.WriteString(`"` + url.QueryEscape(t.Text) + `"`)
		case t.Err != nil && !t.IsBare() && t.Parameter() == 0 && !strings.Contains(otherOperators, t.Written):
			return ""
		case !t.Is(";"):
			b.WriteString(strings.ToLower(t.Written))
		}
	}
	text = singleBlanks(strings.ReplaceAll(b.String(), " pg_catalog.", " "))
	return outline(singleBlanks(leftJoin.ReplaceAllString(noise.ReplaceAllString(text, " $1"), " leftjoin ")))
}

// otherOperators are the characters that PostgreSQL has in operators and slices, and that the engine refuses.
const otherOperators = "!#:?@"

// isOneWord reports whether two tokens are parts of a name with dots, or of an operator such as ~~.
func isOneWord(a, b syntax.Lexeme) bool {
	inName := func(t syntax.Lexeme) bool { return t.IsBare() || t.Is(".") }
	inOperator := func(t syntax.Lexeme) bool { return strings.Trim(t.Written, "<>=!~") == "" }
	return a.End() == b.Start && ((inName(a) && inName(b)) || (inOperator(a) && inOperator(b)))
}

func singleBlanks(text string) string { return strings.Join(strings.Fields(text), " ") }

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
