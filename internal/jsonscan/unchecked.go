package jsonscan

// StringEnd returns the offset after the string whose opening quote is at i, or Invalid if the string
// is not closed.
func StringEnd[T string | []byte](s T, i int) int {
	for i++; i < len(s); i++ {
		switch s[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return Invalid
}

// Measure returns the number of values inside a valid JSON text, and its deepest nesting. An empty
// object or array counts as having one value.
func Measure(text []byte) (values, deepest int) {
	depth, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '{' || c == '[':
			depth++
			values, deepest = values+1, max(deepest, depth)
		case c == '}' || c == ']':
			depth--
		case c == ',':
			values++
		}
	}
	return values, deepest
}
