package manifest

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// looseToken matches a comment, a string in either kind of quotes, a word or number, or any other
// character that is not white space.
const looseToken = `(?s)//[^\r\n]*|/\*.*?\*/|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[\pL\d_$.+-]+|[^\s\pZ]`

// decodeLoose decodes JSON with the additions that Azure's agent accepts in createOptions: comments,
// single quotes, names without quotes, trailing commas, line breaks in strings, hexadecimal and octal
// numbers, and undefined. It rewrites each token as strict JSON, and leaves the grammar to decode.
func decodeLoose(text string) (any, error) {
	if v, err := decode([]byte(text)); err == nil {
		return v, nil
	}
	// An unclosed comment or string makes the search read to the end, so the first one ends the loop.
	var tokens []string
	var starts []int
	pattern := regexp.MustCompile(looseToken)
	for at := 0; ; {
		span := pattern.FindStringIndex(text[at:])
		if span == nil {
			break
		}
		token := text[at+span[0] : at+span[1]]
		if token == "/" || token == `"` || token == "'" {
			return nil, fmt.Errorf("syntax error at byte %d", at+span[1])
		} else if token[0] != '/' {
			tokens, starts = append(tokens, token), append(starts, at+span[0])
		}
		at += span[1]
	}
	var strict []byte
	var ends []int64 // of each token in strict
	for i, token := range tokens {
		next := ""
		if i+1 < len(tokens) {
			next = tokens[i+1]
		}
		strict = append(strict, strictToken(token, next)+" "...)
		ends = append(ends, int64(len(strict)))
	}
	if len(tokens) == 0 {
		return nil, nil
	}
	if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(strict, new(json.RawMessage))); ok {
		i, _ := slices.BinarySearch(ends[:len(ends)-1], syntax.Offset)
		return nil, fmt.Errorf("syntax error at byte %d", starts[i]+1)
	}
	return decode(strict)
}

// strictToken returns a token as JSON spells it. next is the token that follows.
func strictToken(token, next string) string {
	switch {
	case token[0] == '"' || token[0] == '\'':
		return strictString(token[1 : len(token)-1])
	case token == "," && (next == "}" || next == "]"):
		return ""
	case next == ":" && !strings.ContainsAny(token, `{}[],:\`):
		return strictString(token)
	case token == "undefined":
		return "null"
	case token[0] == '0':
		if n, err := strconv.ParseInt(token, 0, 64); err == nil {
			return strconv.FormatInt(n, 10)
		}
	}
	return token
}

// strictString puts the content of a string, which still has its escapes, in double quotes.
func strictString(content string) string {
	out := []byte{'"'}
	for i := 0; i < len(content); i++ {
		switch c := content[i]; {
		case c == '\\': // looseToken ensures that a character follows
			if i++; content[i] != '\'' {
				out = append(out, c)
			}
			out = append(out, content[i])
		case c == '"' || c < ' ':
			out = fmt.Appendf(out, `\u%04x`, c)
		default:
			out = append(out, c)
		}
	}
	return string(out) + `"`
}
