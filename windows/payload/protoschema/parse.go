package protoschema

import (
	"strings"

	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
)

// The parser's stack takes kilobytes for each open bracket, and for each field in an option's value.
const (
	maxNesting      = 100
	maxOptionFields = 4096
)

// parse parses a file, unless that would take too much memory. Brackets that do not match need no
// check, because the parser stops at its first error.
func parse(path, source string, h *reporter.Handler) (*ast.FileNode, error) {
	var depth, fields int
	var previous byte
	optionDepth := 0 // the depth within the outermost braces of an option's value, or 0 outside them
	for i := 0; i < len(source); i++ {
		c := source[i]
		if n := ignoredLength(source[i:]); n > 0 {
			i += n - 1
			continue
		}
		switch c {
		case '{', '[', '<', '(':
			depth, fields = depth+1, fields+1
			if previous == '=' && c == '{' && optionDepth == 0 {
				optionDepth, fields = depth, 0
			}
		case '}', ']', '>', ')':
			if depth--; depth < optionDepth {
				optionDepth = 0
			}
		case ':':
			fields++
		}
		previous = c
		if depth > maxNesting {
			return nil, reporter.Errorf(spanAt(path, source, i), "brackets are nested more than %d levels deep; close them, or use a flatter structure", maxNesting)
		}
		if optionDepth > 0 && fields > maxOptionFields {
			return nil, reporter.Errorf(spanAt(path, source, i), "the value of an option has more than %d parts; remove the option", maxOptionFields)
		}
	}
	return parser.Parse(path, strings.NewReader(source), h)
}

// ignoredLength returns the length of the space, comment or string with which a text begins, or 0.
func ignoredLength(text string) int {
	rest := text
	switch c := text[0]; {
	case c <= ' ':
		return 1
	case strings.HasPrefix(text, "//"):
		_, rest, _ = strings.Cut(text, "\n")
	case strings.HasPrefix(text, "/*"):
		_, rest, _ = strings.Cut(text[2:], "*/")
	case c == '"' || c == '\'':
		n := 1
		for ; n < len(text) && text[n] != c; n++ {
			if text[n] == '\\' {
				n++
			}
		}
		return n + 1
	}
	return len(text) - len(rest)
}

func spanAt(path, source string, offset int) ast.SourceSpan {
	before := source[:offset]
	at := ast.SourcePos{Filename: path, Line: strings.Count(before, "\n") + 1, Col: offset - strings.LastIndexByte(before, '\n')}
	return ast.NewSourceSpan(at, at)
}
