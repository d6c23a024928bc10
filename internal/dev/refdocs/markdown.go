package refdocs

import (
	"regexp"
	"strings"
)

// literal matches a word that is code rather than prose: a flag, a key, a path, a URL, or
// anything with characters that Markdown would interpret.
var literal = regexp.MustCompile(`^--?[a-z]|[_<>$@{}=*\\\[\]]|://|^\.?/\w|^[a-z]{2,}(\.[a-z]{2,})+|^[A-Z]+:[A-Z]+$|^[a-z]+:[A-Z]+$`)

// span matches text in backticks, text in single quotes, or one word.
var span = regexp.MustCompile("\\(?`[^`]*`\\S*|\\(?'[^' ][^']*'\\S*|\\S+")

// Prose turns plain help text into one line of Markdown, with literals in backticks.
func Prose(text string) string {
	return span.ReplaceAllStringFunc(strings.Join(strings.Fields(text), " "), func(word string) string {
		core := strings.TrimRight(strings.TrimLeft(word, "("), ").,;:?")
		if strings.Count(core, "(") > strings.Count(core, ")") && strings.Contains(word, core+")") {
			core += ")"
		}
		before, after, _ := strings.Cut(word, core)
		switch {
		case strings.Contains(core, "`"):
			return word
		case len(core) > 2 && core[0] == '\'' && core[len(core)-1] == '\'':
			return before + Code(core[1:len(core)-1]) + after
		case literal.MatchString(core):
			return before + Code(core) + after
		}
		return word
	})
}

// Sentence is [Prose] for a flag's help, which starts in lower case and has no full stop.
func Sentence(text string) string {
	text = Prose(text)
	if text == "" {
		return ""
	}
	if first := text[0]; first >= 'a' && first <= 'z' {
		text = strings.ToUpper(text[:1]) + text[1:]
	}
	if strings.ContainsAny(text[len(text)-1:], ".:?") {
		return text
	}
	return text + "."
}

// Code puts text in backticks, unless it is empty.
func Code(text string) string {
	if text == "" {
		return ""
	}
	return "`" + text + "`"
}

// Row returns one row of a table.
func Row(cells ...string) string {
	row := "|"
	for _, c := range cells {
		row += " " + strings.ReplaceAll(c, "|", `\|`) + " |"
	}
	return row + "\n"
}

// Header returns the first two lines of a table.
func Header(titles ...string) string {
	return Row(titles...) + strings.Repeat("|---", len(titles)) + "|\n"
}
