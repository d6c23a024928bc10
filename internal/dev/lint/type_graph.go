package lint

import (
	"go/ast"
	"strings"
)

// typeGraph has the types that each package-level declaration names, outside tests and function bodies.
type typeGraph struct {
	uses       map[symbol][]typeUse
	exported   []symbol
	generic    map[symbol]bool // types and functions with type parameters
	statements map[symbol]int  // in all methods of a type
}

func newTypeGraph(t *Tree) *typeGraph {
	g := &typeGraph{uses: map[symbol][]typeUse{}, generic: map[symbol]bool{}, statements: map[symbol]int{}}
	for _, f := range t.Files {
		if !f.Test && f.AST.Name.Name != "main" {
			g.addFile(f)
		}
	}
	return g
}

// addFile adds the declarations of a file. A method counts as a member of its receiver's type.
func (g *typeGraph) addFile(f *File) {
	add := func(name, member string, typ ast.Node) symbol {
		s := symbol{Module + "/" + f.Package, name}
		if _, known := g.uses[s]; !known && ast.IsExported(name) {
			g.exported = append(g.exported, s)
		}
		g.uses[s] = f.appendUses(g.uses[s], member, typ)
		return s
	}

	ast.Inspect(f.AST, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Recv == nil {
				s := add(n.Name.Name, "()", n.Type)
				g.generic[s] = n.Type.TypeParams != nil
			} else if receiver := f.appendUses(nil, "", n.Recv); len(receiver) > 0 {
				s := add(receiver[0].to.name, "."+n.Name.Name+"()", n.Type)
				g.statements[s] += countStatements(n)
			}
		case *ast.TypeSpec:
			s := add(n.Name.Name, "", n.Type)
			g.generic[s] = n.TypeParams != nil
		case *ast.ValueSpec:
			for _, name := range n.Names {
				if n.Type != nil {
					add(name.Name, "", n.Type)
				}
			}
		default:
			return true
		}
		return false
	})
}

func countStatements(root ast.Node) (count int) {
	for n := range ast.Preorder(root) {
		switch n.(type) {
		case *ast.BlockStmt: // only groups other statements
		case ast.Stmt:
			count++
		}
	}
	return count
}

// way leads from an exported name to the use of a type.
type way struct {
	text string
	last typeUse
}

// waysTo returns the shortest way to each wanted use of a type. The ways begin at the exported names of
// all packages but the exempt ones.
func (g *typeGraph) waysTo(wanted func(from, to symbol) bool, exempt []string) (found []way) {
	var queue []way
	seen := map[symbol]bool{}
	for _, s := range g.exported {
		if pkg, _ := ours(s.pkg); !matchesAny(exempt, pkg) {
			seen[s] = true
			queue = append(queue, way{text: s.String(), last: typeUse{to: s}})
		}
	}

	for ; len(queue) > 0; queue = queue[1:] {
		from := queue[0].last.to
		for _, use := range g.uses[from] {
			next := way{text: queue[0].text + use.member + " -> " + use.to.String(), last: use}
			if wanted(from, use.to) {
				found = append(found, next)
			} else if !seen[use.to] {
				seen[use.to] = true
				queue = append(queue, next)
			}
		}
	}
	return found
}

// symbol is a package-level name with the import path of its package.
type symbol struct{ pkg, name string }

func (s symbol) String() string { return localName(s.pkg) + "." + s.name }

// typeUse is a use of a type in a declaration.
type typeUse struct {
	member string // the field or method, with a leading dot; may be empty
	to     symbol
	at     ast.Node
}

// appendUses appends the named types in a type expression to list.
func (f *File) appendUses(list []typeUse, member string, typ ast.Node) []typeUse {
	ast.Inspect(typ, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Field:
			name := member
			if len(n.Names) > 0 && !strings.HasSuffix(member, "()") {
				name += "." + n.Names[0].Name
			}
			list = f.appendUses(list, name, n.Type)
		case *ast.SelectorExpr:
			if x, ok := n.X.(*ast.Ident); ok {
				list = append(list, typeUse{member, symbol{f.Imports[x.Name], n.Sel.Name}, n})
			}
		case *ast.Ident:
			list = append(list, typeUse{member, symbol{Module + "/" + f.Package, n.Name}, n})
		default:
			return true
		}
		return false
	})
	return list
}
