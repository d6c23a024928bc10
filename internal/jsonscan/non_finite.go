package jsonscan

import "strings"

// IsNonFinite reports whether a word is nan, inf or infinity, in any case and with or without a sign.
// JSON has no such numbers, but C's printf and Python write them for a sensor that has failed.
func IsNonFinite(word string) bool {
	if word != "" && (word[0] == '-' || word[0] == '+') {
		word = word[1:]
	}
	return strings.EqualFold(word, "nan") || strings.EqualFold(word, "inf") || strings.EqualFold(word, "infinity")
}

// NullNonFinite returns a copy of an object, an array or JSON lines with null in place of each word
// outside strings that [IsNonFinite]. If there is no such word, it returns the text itself and false.
//
// It never changes valid JSON, so readers need it only after a parse has failed. The result may still
// be invalid for another reason.
func NullNonFinite(text []byte) (_ []byte, changed bool) {
	if first := Peek(text, Space(text, 0)); first != '{' && first != '[' {
		return text, false
	}
	var out []byte
	copied, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\n':
			quoted = false // a line that was cut off within a string must not affect the next line
		case c == '"':
			quoted = !quoted
		case c == '\\' && Peek(text, i+1) != '\n':
			i++
		case !quoted && (c == ':' || c == ',' || c == '['):
			from := Space(text, i+1)
			if end := wordEnd(text, from); end > from && IsNonFinite(string(text[from:end])) {
				out = append(append(out, text[copied:from]...), "null"...)
				copied = end
			}
		}
	}
	if out == nil {
		return text, false
	}
	return append(out, text[copied:]...), true
}

// wordEnd passes letters and signs.
func wordEnd(text []byte, i int) int {
	for i < len(text) && ((text[i]|0x20)-'a' < 26 || text[i] == '-' || text[i] == '+') {
		i++
	}
	return i
}
