package protoschema

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/reporter"
)

// The parser's stack takes kilobytes for each open bracket, and for each field in an option's value.
const (
	maxNesting      = 100
	maxOptionFields = 4096
)

// maxSharedRanges limits the extension ranges with the same options, which are compiled for each range.
const maxSharedRanges = 16

// CheckCost returns an error if [Compile] would take too much memory or time. Call it for every text that
// a caller submits. It is not part of Compile, because a stored pipeline must still open.
func CheckCost(source string) error {
	main, imported, _ := splitBundle(source) // Compile reports the error before it parses anything
	err := checkFile(mainPath, main)
	for _, path := range slices.Sorted(maps.Keys(imported)) {
		if err == nil {
			err = checkFile(path, imported[path])
		}
	}
	if err != nil {
		return fmt.Errorf("cannot compile the .proto file: %w", withPosition(err))
	}
	return nil
}

// checkFile ignores whether brackets match, because the parser stops at its first error.
func checkFile(path, source string) error {
	var depth, fields int
	commas := 0 // in the current statement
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
		case ',':
			commas++
		case ';':
			commas = 0
		}
		previous = c
		if c == '[' && optionDepth == 0 && commas >= maxSharedRanges {
			return reporter.Errorf(spanAt(path, source, i), "more than %d extension ranges share these options; split the statement", maxSharedRanges)
		}
		if depth > maxNesting {
			return reporter.Errorf(spanAt(path, source, i), "brackets are nested more than %d levels deep; close them, or use a flatter structure", maxNesting)
		}
		if optionDepth > 0 && fields > maxOptionFields {
			return reporter.Errorf(spanAt(path, source, i), "the value of an option has more than %d parts; remove the option", maxOptionFields)
		}
	}
	return nil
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
