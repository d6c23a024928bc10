package warning

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// maxClause is the length of a short sentence, in characters.
	maxClause = 100
	// maxBrief also leaves room for a path, or for another server's error.
	maxBrief = 200
)

// Clause shortens a long message for a list. It leaves out the advice after the first semicolon, and the words that
// make the rest longer than a short sentence.
func Clause(message string) string {
	first, _, _ := strings.Cut(message, "; ")
	return shorten(first, maxClause)
}

func shorten(text string, most int) string {
	chars := []rune(text)
	if len(chars) <= most {
		return text
	}

	start := string(chars[:most])
	if space := strings.LastIndexByte(start, ' '); space > 0 {
		start = start[:space]
	}
	return strings.TrimRight(start, ",:") + "…"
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

// Brief returns the first clause of a long explanation as a short sentence, and the remaining clauses.
func Brief(text string) (sentence, rest string) {
	clause, rest, _ := strings.Cut(strings.Join(strings.Fields(text), " "), "; ")
	return Sentence(shorten(clause, maxBrief)), rest
}

// Explained returns p with the first clause of a long explanation as its message. If that leaves
// something out, the details begin with the whole explanation.
func (p Problem) Explained(text string) Problem {
	p.Message, _ = Brief(text)
	if whole := Sentence(text); whole != p.Message {
		p.Details = append([]string{whole}, p.Details...)
	}
	return p
}
