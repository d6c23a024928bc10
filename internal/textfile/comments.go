package textfile

import (
	"bytes"
	"unicode/utf8"
)

// HashComments finds what follows a # at the start of a line, blanks before it left out.
func HashComments(text []byte) (found [][2]int) {
	for at := 0; at < len(text); {
		end := lineEnd(text, at)
		line := text[at:end]
		if rest := bytes.TrimLeft(line, " \t"); len(rest) > 0 && rest[0] == '#' {
			found = append(found, [2]int{end - len(rest), end})
		}
		at = end + 1
	}
	return found
}

// TailComments finds what follows a # anywhere in a line.
func TailComments(text []byte) (found [][2]int) {
	for at := 0; at < len(text); {
		end := lineEnd(text, at)
		if i := bytes.IndexByte(text[at:end], '#'); i >= 0 {
			found = append(found, [2]int{at + i, end})
		}
		at = end + 1
	}
	return found
}

// SQLComments finds what follows -- in a line and what stands between /* and */, which
// nest, but not within a string or a quoted name. It also finds the no-break spaces of
// Windows-1252 between words, which a query gets when it is copied from a web page.
func SQLComments(text []byte) (found [][2]int) {
	for at := 0; at < len(text); {
		switch rest := text[at:]; {
		case bytes.HasPrefix(rest, []byte("--")):
			end := lineEnd(text, at)
			found = append(found, [2]int{at, end})
			at = end
		case bytes.HasPrefix(rest, []byte("/*")):
			end := at + blockEnd(rest)
			found = append(found, [2]int{at, end})
			at = end
		case rest[0] == '\'' || rest[0] == '"' || rest[0] == '[':
			closing := rest[0]
			if closing == '[' {
				closing = ']'
			}
			n := bytes.IndexByte(rest[1:], closing)
			if n < 0 {
				return found // it never ends, which is for the parser to tell
			}
			at += n + 2
		case rest[0] == 0xa0:
			found = append(found, [2]int{at, at + 1})
			at++
		default:
			_, n := utf8.DecodeRune(rest)
			at += n
		}
	}
	return found
}

// blockEnd is the length of the comment that a text begins with.
func blockEnd(text []byte) int {
	depth := 0
	for n := 0; n+1 < len(text); {
		switch string(text[n : n+2]) {
		case "/*":
			depth++
			n += 2
		case "*/":
			if depth--; depth == 0 {
				return n + 2
			}
			n += 2
		default:
			n++
		}
	}
	return len(text)
}

func lineEnd(text []byte, at int) int {
	if i := bytes.IndexByte(text[at:], '\n'); i >= 0 {
		return at + i
	}
	return len(text)
}
