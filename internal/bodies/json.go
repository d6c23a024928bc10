package bodies

import "github.com/gemello/gemello/internal/jsonscan"

// JSONValues counts the array elements and object members of a JSON text that are nested at most
// depth deep. It allocates nothing and does not validate the text. A limit in bytes is not enough
// for a decoder, because a value of a few bytes can take hundreds of bytes once it is decoded.
func JSONValues(text []byte, depth int) (n int) {
	level, expected := 0, false
	for i := 0; i < len(text); i++ {
		c := text[i]
		if c <= ' ' {
			continue
		}
		if expected && level <= depth && c != ']' && c != '}' {
			n++
		}
		expected = c == '[' || c == '{' || c == ','
		switch c {
		case '[', '{':
			level++
		case ']', '}':
			level--
		case '"':
			if i = jsonscan.StringEnd(text, i) - 1; i < 0 {
				return n
			}
		}
	}
	return n
}
