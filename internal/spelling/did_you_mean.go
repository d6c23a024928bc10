package spelling

import "strings"

const suggestionStart = "; did you mean "

// DidYouMean is the end of a message about a name that is not allowed.
func DidYouMean(name string, allowed []string) string {
	if near := Nearest(name, allowed); near != "" {
		return Suggest(near)
	}
	return ""
}

// Suggest returns the end of a message that suggests a name.
func Suggest(name string) string { return suggestionStart + name + "?" }

// CutSuggestion returns the part of a message before the result of [Suggest], and reports whether there is one.
func CutSuggestion(message string) (before string, found bool) {
	before, _, found = strings.Cut(message, suggestionStart)
	return before, found
}
