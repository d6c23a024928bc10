package migration

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// For a few constructs, the old meaning was no fault, and the author may have relied on it. The hub cannot know whether
// the new meaning is wanted, so it suspends the run until the owner says so.

// replacement is a construct whose meaning has changed, and the text that has its old meaning.
type replacement struct{ old, new string }

// These limits keep the cause short, which is stored in the settings and in each checkpoint.
const (
	mostReplacements   = 4
	longestReplacement = 160
	longestRefusal     = 400
)

// replacements returns those that a script needs in order to keep its meaning.
func (s *script) replacements() []replacement {
	list := s.changedBuiltins()
	if s.rules == 1 {
		list = slices.Concat(list, s.changedMatches(), s.hiddenColumns())
	}

	seen := map[replacement]bool{}
	return slices.DeleteFunc(list, func(r replacement) bool {
		isRepeat := seen[r]
		seen[r] = true
		return isRepeat
	})
}

// suspension returns why a script must not run, or "" if it may.
func (s *script) suspension() string {
	all := s.replacements()
	var olds, news []string
	for _, r := range all[:min(len(all), mostReplacements)] {
		olds, news = append(olds, syntax.ClipTo(r.old, longestReplacement)), append(news, syntax.ClipTo(r.new, longestReplacement))
	}

	var likewise string
	if len(all) > mostReplacements {
		likewise = ", and likewise in further places"
	}

	switch {
	case len(olds) > 0:
		return fmt.Sprintf("an upgrade has changed the meaning of %s; to keep the results, apply the query with %s instead%s",
			strings.Join(olds, " and "), strings.Join(news, " and "), likewise)
	case s.refusal != nil:
		return fmt.Sprintf("since an upgrade, the query is not valid; apply a corrected query (%s)", syntax.ClipTo(s.refusal.Error(), longestRefusal))
	}
	return ""
}

// builtinsAfterSources returns the indexes of the tokens $time and $tags that follow the name of a source and a dot.
func (s *script) builtinsAfterSources() (indexes []int) {
	for i := 2; i < len(s.tokens); i++ {
		isBuiltin := strings.EqualFold(s.tokens[i].Text, syntax.MeasuredText) || strings.EqualFold(s.tokens[i].Text, syntax.TagsText)
		beginsPath := i == 2 || !s.tokens[i-3].Is(".")
		followsSource := s.tokens[i-1].Is(".") && beginsPath && s.isSource(s.tokens[i-2].Text)
		if isBuiltin && followsSource {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// changedBuiltins finds a.$time and a.$tags. Until they became built-in columns, they were members of the payload.
// From then on, a.[$time] and a.[$tags] were those columns too, although brackets stand for a member.
func (s *script) changedBuiltins() (list []replacement) {
	for _, i := range s.builtinsAfterSources() {
		source, name := syntax.QuoteName(s.tokens[i-2].Text), s.tokens[i].Text
		plain, bracketed := source+"."+name, source+".["+name+"]"

		wasBuiltin := s.rules >= 7
		if strings.EqualFold(name, syntax.MeasuredText) {
			wasBuiltin = s.rules >= 5 && !s.tokens[i+1].Is(".")
		}

		switch isQuoted := s.tokens[i].Kind == syntax.TokenBracket || s.tokens[i].Kind == syntax.TokenQuoted; {
		case isQuoted && wasBuiltin:
			list = append(list, replacement{bracketed, plain})
		case !isQuoted && !wasBuiltin && !s.isPathInTime(i):
			list = append(list, replacement{plain, bracketed})
		}
	}
	return list
}

// isPathInTime reports whether a token is the $time in a.$time.x, which has always been a member.
func (s *script) isPathInTime(i int) bool {
	return strings.EqualFold(s.tokens[i].Text, syntax.MeasuredText) && s.tokens[i+1].Is(".")
}

// escapeOrFlags matches the parts of a pattern whose letters have no case to ignore.
var escapeOrFlags = regexp.MustCompile(`\\.|^\(\?-?i\).*`)

// changedMatches finds the calls of REGEXMATCH, which respected case, and returned 1 instead of the position.
func (s *script) changedMatches() (list []replacement) {
	for _, call := range s.callsOf("REGEXMATCH") {
		if len(call.Args) != 2 || len(list) > mostReplacements {
			continue
		}

		pattern, isLiteral := textOf(call.Args[1])
		letters := escapeOrFlags.ReplaceAllString(pattern, "")
		mindsCase := !isLiteral || strings.ToLower(letters) != strings.ToUpper(letters)
		comparison := s.comparisonOf(call)
		if !mindsCase && comparesWith(comparison, 0) {
			continue
		}

		exact := syntax.PrintExpr(call.Args[1])
		if mindsCase && isLiteral {
			exact = "'(?-i)" + exact[1:]
		} else if mindsCase {
			exact = "CONCAT('(?-i)', " + exact + ")"
		}

		// SIGN has the old value everywhere. The usual comparison gets a plainer text.
		matches := fmt.Sprintf("REGEXMATCH(%s, %s)", syntax.PrintExpr(call.Args[0]), exact)
		if comparesWith(comparison, 1) && comparison.Op == "=" {
			list = append(list, replacement{syntax.PrintExpr(comparison), matches + " > 0"})
		} else {
			list = append(list, replacement{syntax.PrintExpr(call), "SIGN(" + matches + ")"})
		}
	}
	return list
}

// comparisonOf returns the comparison that has a call on its left, or nil.
func (s *script) comparisonOf(call *syntax.Call) *syntax.BinaryExpr {
	for _, x := range s.exprs {
		b, isBinary := x.(*syntax.BinaryExpr)
		if !isBinary || !slices.Contains([]string{"=", "<>", "!=", ">"}, b.Op) {
			continue
		}
		if left, isCall := b.X.(*syntax.Call); isCall && left.Pos == call.Pos && left.Name == call.Name {
			return b
		}
	}
	return nil
}

func comparesWith(comparison *syntax.BinaryExpr, n int) bool {
	return comparison != nil && syntax.PrintExpr(comparison.Y) == fmt.Sprint(n)
}

// hiddenColumns finds items such as v * 2 AS v after a *. They replaced the column of the *, which now hides them.
func (s *script) hiddenColumns() (list []replacement) {
	for _, q := range s.selects {
		star := slices.IndexFunc(q.Items, isStar)
		if star < 0 {
			continue
		}

		for _, item := range q.Items[star+1:] {
			readsItself := func(x syntax.Expr) bool {
				path := syntax.ColumnPath(x)
				return len(path) > 0 && syntax.EqualNames(path[len(path)-1], item.Alias)
			}
			if item.Star || readsItself(item.Expr) || !syntax.ContainsExpr(item.Expr, readsItself) {
				continue
			}

			text := syntax.PrintExpr(item.Expr) + " AS " + syntax.QuoteName(item.Alias)
			list = append(list, replacement{"SELECT *, " + text, "SELECT " + text + ", *"})
		}
	}
	return list
}

// mostStandInEdits bounds the columns that a stand-in replaces.
const mostStandInEdits = 256

// findStandIn returns pipeline.Former.StandIn with its queries, or nothing if it finds no such text. It turns each column
// that the compiler refuses into a member of the payload, which is what earlier releases have read there.
func (s *script) findStandIn() (string, []*sql.Query) {
	d := s.definition
	d.Former.StandIn = d.Query

	for range mostStandInEdits {
		queries, err := pipelines.Compile(&d, true)
		if err == nil {
			return d.Former.StandIn, queries
		}

		fault, hasPlace := errors.AsType[*syntax.Error](err)
		if !hasPlace {
			break
		}
		edited := withMemberAt(d.Former.StandIn, syntax.Pos{Line: fault.Line, Column: fault.Column})
		if edited == d.Former.StandIn {
			break
		}
		d.Former.StandIn = edited
	}
	return "", nil
}

// columnPath matches a column at the start of a text. Its groups are the first name, and the rest.
var columnPath = regexp.MustCompile(`^(\w+|\[[^\]]*\])((?:\.(?:\$?\w+|\[[^\]]*\]))+)`)

// builtinName matches $time and $tags without brackets in a path.
var builtinName = regexp.MustCompile(`\.(\$\w+)`)

// withMemberAt returns a text in which the column at a place is a member of the payload.
func withMemberAt(text string, at syntax.Pos) string {
	lines := strings.SplitAfter(text, "\n")
	if at.Line < 1 || at.Line > len(lines) {
		return text
	}
	line := []rune(lines[at.Line-1])
	column := min(max(at.Column-1, 0), len(line))

	lines[at.Line-1] = string(line[:column]) + columnPath.ReplaceAllStringFunc(string(line[column:]), func(path string) string {
		if bracketed := builtinName.ReplaceAllString(path, ".[$1]"); bracketed != path {
			return bracketed
		}
		return syntax.QuoteName(path) // a column of APPLY or JOIN was NULL in TIMESTAMP BY, as this member is
	})
	return strings.Join(lines, "")
}
