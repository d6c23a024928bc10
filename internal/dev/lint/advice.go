package lint

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// notAdvice are the packages whose texts only look like commands with variables.
var notAdvice = []string{
	"bench/report",                    // runs fixed workloads, and prints what it runs
	"cluster/peers",                   // derives keys from such a text
	"features/certificates/authority", // names its CA so
	"windows/remark",                  // appends a constant remark to a command
	"internal/dev/...", "test/...",
}

// commandStart matches the start of a command. In "gemello %s, up %s", the verb is a version.
var commandStart = regexp.MustCompile(`(?:^|[\s'"(])gemello (?:[a-z]|%s [a-z])`)

// commandEnd matches the punctuation or the word with which a sentence goes on after a command. It also matches a zero
// byte, which no command can contain, and which ends the label in the input of a hash.
var commandEnd = regexp.MustCompile(`[;,)\n\x00]|[^\s=]['"]|[.:] | (?:again|and|as|at|can|cannot|does|for|from|has|if|in|is|lists|of|on|or|reads|shows|that|then|to|was|with) `)

// Advice checks that no command in a text gets a part from a format verb or a concatenation.
func Advice(t *Tree) []string {
	var out []string
	for _, f := range t.Files {
		if f.Test || matchesAny(notAdvice, f.Package) || !containsAny(f.Source, "gemello ") {
			continue
		}

		inSum := map[ast.Node]bool{} // the terms that were checked with their sum
		ast.Inspect(f.AST, func(n ast.Node) bool {
			text, isText := templateOf(n)
			if sum, isSum := n.(*ast.BinaryExpr); isSum && isText {
				inSum[sum.X], inSum[sum.Y] = true, true
			}

			if isText && !inSum[n] && slices.ContainsFunc(commandsIn(text), func(command string) bool { return strings.Contains(command, "%") }) {
				out = append(out, fmt.Sprintf("%s: a command is joined as text, so a shell could run a part of a name: "+
					"build it with shellword.Gemello, and print it with %%s", t.at(n)))
			}
			return true
		})
	}
	return out
}

// templateOf returns the text of a string literal or a sum. Each term that is no literal becomes a format verb.
func templateOf(n ast.Node) (text string, ok bool) {
	switch n := n.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(n.Value)
		return text, err == nil
	case *ast.BinaryExpr:
		left, hasLeft := templateOf(n.X)
		right, hasRight := templateOf(n.Y)
		if !hasLeft {
			left = "%s"
		}
		if !hasRight {
			right = "%s"
		}
		return left + right, n.Op == token.ADD && (hasLeft || hasRight)
	}
	return "", false
}

// commandsIn returns the commands that a text names.
func commandsIn(text string) (commands []string) {
	text = strings.NewReplacer("%.0w", "", "%%", "").Replace(text) // neither prints a value
	for _, start := range commandStart.FindAllStringIndex(text, -1) {
		command := text[start[0]+1:]
		if end := commandEnd.FindStringIndex(command); end != nil {
			command = command[:end[0]+1]
		}
		commands = append(commands, command)
	}
	return commands
}
