package conditions

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// oddName matches names that devices use and that need brackets: DS18B20-1, pm2.5 and Battery Level.
var oddName = regexp.MustCompile(`^\pL[\pL\d_]*(?:[-.]\d[\pL\d_]*| \pL[\pL\d_]*)`)

// suggestBrackets returns the error of a text. If the error is inside a name, and square brackets around
// that name make the text compile, the error says so.
func suggestBrackets(err error, text string, compile func(string) error) error {
	e, ok := errors.AsType[*syntax.Error](err)
	if !ok || e.Line != 1 {
		return err
	}
	runes := []rune(text)
	before := string(runes[:min(max(e.Column-1, 0), len(runes))])
	start := strings.LastIndexAny(strings.TrimRight(before, "- "), " .(,<>=") + 1
	name := oddName.FindString(text[start:])
	if start+len(name) <= len(before) || compile(text[:start]+"["+name+"]"+text[start+len(name):]) != nil {
		return err
	}
	better := *e
	better.Column = utf8.RuneCountInString(text[:start]) + 1
	better.Msg, better.Expected = "a name with a hyphen, a dot or a space needs square brackets", "["+name+"] if this is one name"
	return &better
}

// stringLiteral matches a string, and the start of a comparison with a number if one follows.
var stringLiteral = regexp.MustCompile(`'((?:[^']|'')*)'(\s*[<>=!]+\s*-?\d)?`)

// quotedName returns a string that the text compares with a number as if it were a field, or "".
func quotedName(text string) string {
	for _, m := range stringLiteral.FindAllStringSubmatch(text, -1) {
		if _, err := strconv.ParseFloat(m[1], 64); m[2] != "" && err != nil {
			return m[1]
		}
	}
	return ""
}

// namesNumber reports whether an expression is just a field, and the sample has only numbers in that field.
func namesNumber(x *expression, sample *fields.Sample) bool {
	path := strings.NewReplacer("[", "", "]", "", `"`, "").Replace(x.text)
	return sample != nil && slices.ContainsFunc(sample.Fields(), func(f fields.Field) bool {
		return strings.EqualFold(strings.Join(f.Path, "."), path) &&
			!slices.ContainsFunc(f.Types, func(k windows.Kind) bool { return k != windows.Bigint && k != windows.Float })
	})
}
