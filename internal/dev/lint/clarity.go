package lint

import (
	"fmt"
	"go/ast"
	"go/token"
	"maps"
	"slices"
	"strings"
)

// olderFiles lists the files whose code broke a rule of [Clarity] before the rule existed. Git could
// tell a file's age, but not in a shallow clone or an archive, and not after the file was split.
const olderFiles = "internal/dev/lint/older_files.txt"

// Clarity checks that no header of an if or switch statement hides a side effect, and that && within ||
// has parentheses. Older files are exempt. An exemption that is no longer needed is a finding, so that
// the list of older files shrinks.
func Clarity(t *Tree) []string {
	exempt := map[string]int{} // path -> line of the list
	for n, line := range strings.Split(string(t.Texts[olderFiles]), "\n") {
		if p := strings.TrimSpace(line); p != "" && !strings.HasPrefix(p, "#") {
			exempt[p] = n + 1
		}
	}
	var out []string
	for _, f := range t.Files {
		findings := t.unclear(f)
		line, listed := exempt[f.Path]
		delete(exempt, f.Path)
		if !listed {
			out = append(out, findings...)
		} else if len(findings) == 0 {
			out = append(out, fmt.Sprintf("%s:%d: %s no longer needs an exemption: delete this line", olderFiles, line, f.Path))
		}
	}
	for _, p := range slices.Sorted(maps.Keys(exempt)) {
		out = append(out, fmt.Sprintf("%s:%d: %s does not exist: delete this line, or write the new path if the file has moved", olderFiles, exempt[p], p))
	}
	return out
}

// unclear returns the findings of [Clarity] for one file, whether or not the file is exempt.
func (t *Tree) unclear(f *File) []string {
	var out []string
	checkHeader := func(keyword string, init ast.Stmt) {
		if effect := sideEffect(init); effect != "" {
			out = append(out, fmt.Sprintf("%s: the %s header hides %s: put that statement on its own line before the %[2]s", t.at(init), keyword, effect))
		}
	}
	ast.Inspect(f.AST, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.IfStmt:
			checkHeader("if", n.Init)
		case *ast.SwitchStmt:
			checkHeader("switch", n.Init)
		case *ast.TypeSwitchStmt:
			checkHeader("switch", n.Init)
		case *ast.BinaryExpr:
			if n.Op == token.LOR && (isAnd(n.X) || isAnd(n.Y)) {
				out = append(out, fmt.Sprintf("%s: && within || has no parentheses: write a || (b && c), or name the parts of the condition", t.at(n)))
			}
		}
		return true
	})
	return slices.Compact(out) // a chain of || is one finding
}

func isAnd(e ast.Expr) bool {
	binary, ok := e.(*ast.BinaryExpr)
	return ok && binary.Op == token.LAND
}

// sideEffect describes the effect of a header's statement. It returns "" if there is no statement, or if
// the statement only declares or assigns plain variables.
func sideEffect(init ast.Stmt) string {
	switch s := init.(type) {
	case *ast.ExprStmt:
		return "a call or receive whose result is not used"
	case *ast.SendStmt:
		return "a send"
	case *ast.IncDecStmt:
		return "a change with " + s.Tok.String()
	case *ast.AssignStmt:
		if s.Tok != token.DEFINE && s.Tok != token.ASSIGN {
			return "a change with " + s.Tok.String()
		}
		used := false
		for _, target := range s.Lhs {
			variable, ok := target.(*ast.Ident)
			if !ok {
				return "a change of a field, an element or a pointer's target"
			}
			used = used || variable.Name != "_"
		}
		if !used {
			return "a call or receive whose result is not used"
		}
	}
	return ""
}
