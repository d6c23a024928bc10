package textfile

import "bytes"

// JavaScriptComments finds what follows // in a line and what stands between /* and */, but not
// within a string. It does not recognize regular expressions, so a quotation mark in one hides
// the comment of that line.
func JavaScriptComments(text []byte) (found [][2]int) {
	end := func(from int, closer string) int {
		if n := bytes.Index(text[from:], []byte(closer)); n >= 0 {
			return from + n
		}
		return len(text)
	}
	for i := 0; i < len(text); i++ {
		switch c, from := text[i], i; {
		case c == '"' || c == '\'' || c == '`':
			for i++; i < len(text) && text[i] != c && (text[i] != '\n' || c == '`'); i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case bytes.HasPrefix(text[i:], []byte("//")):
			i = end(i+2, "\n")
			found = append(found, [2]int{from, i})
		case bytes.HasPrefix(text[i:], []byte("/*")):
			i = end(i+2, "*/")
			found = append(found, [2]int{from, i})
			i++
		}
	}
	return found
}
