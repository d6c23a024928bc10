package jscheck

import (
	"regexp"
	"slices"
	"strings"
)

type token struct {
	text   string
	offset int
	parent int // the index of the enclosing bracket, or -1
	match  int // the index of the other bracket of a pair, or the token's own index
}

type tokens []token

var (
	tokenPattern = regexp.MustCompile(`^(?s:\s+|//[^\n]*|/\*.*?(?:\*/|$)|[\pL\w$]+|"(?:\\.|[^"\\\n])*"?|'(?:\\.|[^'\\\n])*'?|\x60(?:\\.|[^\x60\\])*\x60?|` +
		`\+\+|--|=>|\.\.\.|[=!]==?|(?:\?\?|\|\||&&|[-+*/%&|^<>])=|.)`)
	regExpPattern = regexp.MustCompile(`^/(?:\\.|\[(?:\\.|[^\]\\\n])*\]?|[^/\\\n])*/?`)
)

// scan splits code into tokens, without spaces and comments.
func scan(code string) (list tokens) {
	for offset, parent := 0, -1; offset < len(code); {
		i := len(list)
		t := token{text: prefix(tokenPattern, code[offset:]), offset: offset, parent: parent, match: i}
		skipped := strings.TrimSpace(t.text) == "" || strings.HasPrefix(t.text, "//") || strings.HasPrefix(t.text, "/*")
		switch t.text {
		case "/", "/=":
			if list.is(i-1, "(", "[", "{", ",", ";", ":", "?", "=", "=>", "!", "&", "|", "return") {
				t.text = prefix(regExpPattern, code[offset:])
			}
		case "(", "[", "{":
			parent = i
		case ")", "]", "}":
			if parent >= 0 {
				list[parent].match, t.match = i, parent
				parent = list[parent].parent
				t.parent = parent
			}
		}
		offset += len(t.text)
		if !skipped {
			list = append(list, t)
		}
	}
	return list
}

// prefix returns the match of a pattern that must match. With a reader, the time of a match does not
// depend on the length of the remaining text.
func prefix(pattern *regexp.Regexp, text string) string {
	return text[:pattern.FindReaderIndex(strings.NewReader(text))[1]]
}

// is reports whether there is a token at an index, with one of the texts.
func (list tokens) is(i int, texts ...string) bool {
	return i >= 0 && i < len(list) && slices.Contains(texts, list[i].text)
}

// opensParameters reports whether a token begins the parameters of a function.
func (list tokens) opensParameters(i int) bool {
	return list.is(i, "(") && list.is(list[i].match+1, "{", "=>") && !list.is(i-1, "if", "for", "while", "switch", "catch")
}
