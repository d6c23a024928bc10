package lint

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// reference is the folder whose pages comments cite: "semantics 4.1" is section
// 4.1 of its page semantics.md.
const reference = "docs/internals/rules/"

// cited matches a page and the sections that follow its name, as in "semantics 2.1,
// 5.2" or "azure-iot-wire 1.5 and 2". A section is a number, with a letter where one
// was put in between (1.2a), or an example (15-K).
var cited = regexp.MustCompile(`\b(azure-iot-wire|[Ss]emantics|[Dd]esign)\s+(` + section + `(?:(?:,| and| or)\s+` + section + `)*)`)

const section = `\d+(?:-[A-Z]|(?:\.\d+)*[a-z]?)\b`

var (
	sections    = regexp.MustCompile(section)
	headings    = regexp.MustCompile(`(?m)^#+ (` + section + `)`)
	commentMark = regexp.MustCompile(`(?m)^[ \t]*(//|#)[ \t]?`)
)

// Citations checks that each section that a comment or a page cites is a heading of
// the page in docs/internals/rules.
func Citations(t *Tree) []string {
	known := map[string]bool{}
	for p, text := range t.Texts {
		if page, ok := strings.CutPrefix(p, reference); ok {
			for _, h := range headings.FindAllSubmatch(text, -1) {
				known[strings.TrimSuffix(page, ".md")+" "+string(h[1])] = true
			}
		}
	}
	var out []string
	check := func(where string, first int, text []byte) {
		if !containsAny(text, "azure-iot-wire", "semantics", "Semantics", "design", "Design") {
			return
		}
		// A citation may go on in the next line of a comment.
		text = commentMark.ReplaceAll(text, nil)
		for _, c := range cited.FindAllSubmatchIndex(text, -1) {
			page := strings.ToLower(string(text[c[2]:c[3]]))
			line := first + bytes.Count(text[:c[0]], []byte("\n"))
			for _, s := range sections.FindAll(text[c[4]:c[5]], -1) {
				if !known[page+" "+string(s)] {
					out = append(out, fmt.Sprintf("%s:%d: %s%s.md has no section %s: cite one that is there, or write it", where, line, reference, page, s))
				}
			}
		}
	}
	for _, f := range t.Files {
		for _, g := range f.AST.Comments {
			at := t.fset.Position(g.Pos())
			check(f.Path, at.Line, f.Source[at.Offset:t.fset.Position(g.End()).Offset])
		}
	}
	for _, p := range slices.Sorted(maps.Keys(t.Texts)) {
		check(p, 1, t.Texts[p])
	}
	return out
}
