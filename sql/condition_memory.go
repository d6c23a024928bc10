package sql

import (
	"strings"

	"github.com/gemello/gemello/internal/regexcost"
	"github.com/gemello/gemello/sql/syntax"
)

// Estimates of the memory that compiling takes at its peak, in bytes.
const (
	tokenMemory       = 512
	instructionMemory = 256      // of a regular expression
	classMemory       = 32 << 10 // of a Unicode class such as \pL, which has hundreds of ranges
	// maxParsedClasses keeps the estimate itself cheap.
	maxParsedClasses = 32
)

// ConditionMemory estimates how many bytes it takes to compile and evaluate a WHERE condition,
// without compiling it. The length of the text says little, because a short pattern of REGEXMATCH
// can expand to 100,000 instructions.
func ConditionMemory(text string) int64 {
	const largest = 2 * maxCompileWork * instructionMemory
	tokens, _ := syntax.Tokenize(text, &syntax.Options{}) // Compile reports the error before it takes any memory.
	size := int64(len(tokens)) * tokenMemory
	var inMatch []bool // for each open parenthesis, whether it belongs to REGEXMATCH
	for i := range tokens {
		switch t := &tokens[i]; {
		case size >= largest, t.Upper() == "SELECT": // The text is a script, whose steps can multiply.
			return largest
		case t.Is("("):
			inMatch = append(inMatch, i > 0 && strings.EqualFold(tokens[i-1].Text, "REGEXMATCH"))
		case t.Is(")") && len(inMatch) > 0:
			if inMatch[len(inMatch)-1] {
				size += patternMemory(&tokens[i-2], &tokens[i-1])
			}
			inMatch = inMatch[:len(inMatch)-1]
		}
	}
	return size
}

// patternMemory estimates the memory of a REGEXMATCH call whose arguments end with two tokens.
func patternMemory(before, last *syntax.Token) int64 {
	classes := int64(strings.Count(strings.ToLower(last.Text), `\p`))
	instructions := maxRegexSize // for a pattern that is computed, or read from a record
	parsing := regexcost.Parsing(fromECMAScript(last.Text))
	if before.Is(",") && last.Kind == syntax.TokenString && classes <= maxParsedClasses && parsing <= maxRegexSize {
		r, _ := parseRegex(last.Text)
		instructions = max(r.size, parsing) // so that the caller stops before it has parsed many slow patterns
	}
	return int64(instructions)*instructionMemory + classes*classMemory
}
