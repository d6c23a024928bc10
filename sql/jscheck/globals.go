package jscheck

import (
	"strings"
	"unicode"
)

// ChangedGlobal returns the first global variable that a function of the code changes, and the line of the
// change. It returns "" if there is none. It leaves out names that are also declared locally, and variables
// that are assigned before any function reads them, because those are only scratch space.
func ChangedGlobal(code string) (name string, line int) {
	list := scan(code)
	globals, read := list.globals(), map[string]bool{}
	for i := 0; i < len(list); i++ {
		for end := list.functionEnd(i); i < end; i++ {
			t := list[i]
			switch {
			case !globals[t.text] || list.is(i-1, "."):
			case !read[t.text] && list.initializes(i, end):
				delete(globals, t.text)
			case list.changes(i):
				return t.text, 1 + strings.Count(code[:t.offset], "\n")
			default:
				read[t.text] = true
			}
		}
	}
	return "", 0
}

// globals returns the variables that are declared at the top level and nowhere else.
func (list tokens) globals() map[string]bool {
	globals := map[string]bool{"globalThis": true}
	declares := map[int]bool{} // by bracket: a name after that bracket or after a comma is being declared
	for i, t := range list {
		declared := list.is(i-1, "let", "var", "const") || (declares[t.parent] && list.is(i-1, ",", "(", "[", "{", "..."))
		switch {
		case list.is(i, "let", "var", "const", ";"):
			declares[t.parent] = t.text != ";"
		case t.match > i:
			declares[i] = declared || list.opensParameters(i)
		case list.is(i+1, "=>") || (declared && t.parent >= 0):
			globals[t.text] = false
		case declared && (unicode.IsLetter(rune(t.text[0])) || strings.ContainsAny(t.text[:1], "_$")):
			if _, known := globals[t.text]; !known {
				globals[t.text] = true
			}
		}
	}
	return globals
}

// functionEnd returns where the body of a function ends that begins at a token, or else that token's index.
// It leaves out a function in parentheses, which usually runs once while the file is loaded.
func (list tokens) functionEnd(i int) int {
	switch {
	case list.is(list[i].parent, "("):
	case list.is(i, "{") && i > 0 && (list.is(i-1, "=>") || list.opensParameters(list[i-1].match)):
		return list[i].match
	case list.is(i-1, "=>"):
		return list.statementEnd(i)
	}
	return i
}

// statementEnd returns the index of the token that ends the statement at a token.
func (list tokens) statementEnd(i int) int {
	const longest = 200 // tokens; code without semicolons must not take quadratic time
	limit := min(len(list), i+longest)
	for i < limit && list[i].match >= i && !list.is(i, ";", "let", "var", "const", "function", "return", "for", "if") {
		i = list[i].match + 1
	}
	return min(i, limit)
}

// initializes reports whether the variable at a token always gets a new value there, which the function
// then uses. end is the end of that function.
func (list tokens) initializes(i, end int) bool {
	if !list.is(i+1, "=") || !list.is(i-1, "{", "}", ";", "(") {
		return false
	}
	parent := list[i].parent
	always := list.is(i-2, "for") || (parent >= 0 && list[parent].match == end)
	for use := i + 1; always && use < end; use++ {
		if list[use].text == list[i].text && !list.is(use-1, ".") {
			return use >= list.statementEnd(i)
		}
	}
	return false
}

// changes reports whether the code changes the variable at a token, or one of the variable's members.
func (list tokens) changes(i int) bool {
	next := i + 1
	for list.is(next, ".", "[") {
		next = max(next+2, list[next].match+1)
	}
	if next > i+1 && list.is(next, "(") {
		return list.is(next-1, "push", "pop", "shift", "unshift", "splice", "set", "add", "delete")
	}
	return list.is(i-1, "++", "--", "delete") || list.is(next, "++", "--", "=", "+=", "-=", "*=", "/=", "%=", "|=", "&=", "^=", "??=", "||=", "&&=")
}
