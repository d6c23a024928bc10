package lint

import (
	"fmt"
	"go/ast"
	"go/token"
)

// sandboxedTests is the one package whose TestMain may ask for testing.Short. That TestMain cannot skip,
// so it leaves out the sandbox, and the tests that need the sandbox skip.
const sandboxedTests = "test/deploy"

// Short checks that testing.Short only decides whether a test is skipped. The full run leaves out the
// tests that have passed with -short, so a test that merely did less there would never run in full.
func Short(t *Tree) []string {
	var out []string
	for _, f := range t.Files {
		if !containsAny(f.Source, ".Short") {
			continue
		}
		allowed := map[ast.Expr]bool{}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				return f.Package != sandboxedTests || n.Name.Name != "TestMain"
			case *ast.IfStmt:
				if onlySkips(n.Body) {
					markCalls(n.Cond, allowed)
				}
			case *ast.SelectorExpr:
				if f.selects(n, "testing", "Short") && !allowed[n] {
					out = append(out, fmt.Sprintf("%s: testing.Short does more than skip, so the test might never run in full: "+
						"move the slow part into a test or subtest that begins with if testing.Short() { t.Skip(reason) }", t.at(n)))
				}
			}
			return true
		})
	}
	return out
}

// markCalls marks the functions whose results a condition combines with && and ||.
func markCalls(condition ast.Expr, marks map[ast.Expr]bool) {
	switch e := ast.Unparen(condition).(type) {
	case *ast.CallExpr:
		marks[e.Fun] = true
	case *ast.BinaryExpr:
		if e.Op == token.LAND || e.Op == token.LOR {
			markCalls(e.X, marks)
			markCalls(e.Y, marks)
		}
	}
}

// onlySkips reports whether a block is a single call of a method Skip or Skipf.
func onlySkips(block *ast.BlockStmt) bool {
	if len(block.List) != 1 {
		return false
	}
	statement, ok := block.List[0].(*ast.ExprStmt)
	if !ok {
		return false
	}
	call, ok := statement.X.(*ast.CallExpr)
	if !ok {
		return false
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	return ok && (method.Sel.Name == "Skip" || method.Sel.Name == "Skipf")
}
