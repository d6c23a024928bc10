package warning

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxClause is the length of a sentence in characters, with room for a path or for another server's error.
const maxClause = 200

// Clause shortens a long message to one whole sentence. It leaves out the advice after the first semicolon. If the
// rest is still long, only its main clause remains.
func Clause(message string) string {
	clause, _, _ := strings.Cut(strings.Join(strings.Fields(message), " "), "; ")
	if utf8.RuneCountInString(clause) <= maxClause {
		return clause
	}

	for _, joint := range []string{": ", " (", ", because ", ", so ", ", and ", ", but ", ", which "} {
		clause, _, _ = strings.Cut(clause, joint)
	}
	return clause
}

// Advice returns what follows the first semicolon of a message, and thus what [Clause] leaves out. It may be empty.
func Advice(message string) string {
	_, advice, _ := strings.Cut(message, "; ")
	return advice
}

// Sentence returns a text with a capital letter and a full stop. A first word that is a command, a key or
// a path keeps its spelling.
func Sentence(text string) string {
	if text == "" {
		return ""
	}

	word, _, _ := strings.Cut(text, " ")
	if isName := word == "gemello" || strings.ContainsAny(word, "._/-"); !isName {
		first, size := utf8.DecodeRuneInString(text)
		text = string(unicode.ToUpper(first)) + text[size:]
	}

	if last, _ := utf8.DecodeLastRuneInString(text); strings.ContainsRune(".!?…", last) {
		return text
	}
	return text + "."
}

// Explained returns p with the first clause of a long explanation as its message. If that leaves
// something out, the details begin with the whole explanation.
func (p Problem) Explained(text string) Problem {
	p.Message = Sentence(Clause(text))
	if whole := Sentence(text); whole != p.Message {
		p.Details = append([]string{whole}, p.Details...)
	}
	return p
}
