package textfile

import "bytes"

// RelaxJSON returns a copy of text in which blanks replace what people and their editors add to
// JSON: comments (//, # and /* */) and a comma before a closing bracket. Every other byte keeps
// its offset and line, so an error in the result has its position in text.
func RelaxJSON(text []byte) []byte {
	out := bytes.Clone(text)
	comma := -1   // offset of a comma that only blanks and comments have followed
	var last byte // the last byte that is no blank and no comment
	for at := 0; at < len(out); {
		c := out[at]
		if c == ' ' || c == '\t' || c == '\n' || c == '\r' {
			at++
			continue
		}
		if n := jsonComment(out[at:]); n < 0 {
			return out // the comment is not closed, which the parser reports
		} else if n > 0 {
			for end := at + n; at < end; at++ {
				if out[at] != '\n' {
					out[at] = ' '
				}
			}
			continue
		}
		if comma >= 0 && (c == '}' || c == ']') {
			out[comma] = ' '
		}
		if comma = -1; c == ',' && last != ',' && last != '[' && last != '{' {
			comma = at
		}
		if last = c; c == '"' {
			at += JSONStringLength(out[at:])
		} else {
			at++
		}
	}
	return out
}

// jsonComment returns the length of the comment that text begins with: 0 if there is none, and -1
// if it is not closed.
func jsonComment(text []byte) int {
	switch {
	case text[0] != '/' && text[0] != '#':
		return 0
	case text[0] == '#', bytes.HasPrefix(text, []byte("//")):
		return lineEnd(text, 0)
	case bytes.HasPrefix(text, []byte("/*")):
		if end := bytes.Index(text[2:], []byte("*/")); end >= 0 {
			return end + 4
		}
		return -1
	}
	return 0
}

// JSONStringLength returns the length of the JSON string that text begins with, including both
// quotation marks. A string that is not closed ends with its line.
func JSONStringLength(text []byte) int {
	for at := 1; at < len(text); at++ {
		switch text[at] {
		case '"':
			return at + 1
		case '\n':
			return at
		case '\\':
			if at+1 < len(text) && text[at+1] != '\n' {
				at++
			}
		}
	}
	return len(text)
}
