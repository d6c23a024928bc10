package lint

import (
	"fmt"
	"go/ast"
	"slices"
	"strings"
)

// costlyLibrary is a package whose types lead to much generic code.
type costlyLibrary struct {
	path  string
	cheap []string // its types that lead to none
}

var costlyLibraries = []costlyLibrary{
	{path: "github.com/cockroachdb/pebble/v2"},
	{path: "github.com/cockroachdb/pebble/v2/sstable"},
	{path: "github.com/twmb/franz-go/pkg/kgo", cheap: []string{"Record", "RecordHeader", "RecordAttrs", "Decompressor"}},
	{path: "github.com/twmb/franz-go/pkg/kadm", cheap: []string{"Metadata"}},
	{path: "github.com/asynkron/protoactor-go/remote"},
	{path: "github.com/hashicorp/memberlist", cheap: []string{"Packet"}},
	{path: "google.golang.org/grpc"},
}

// pebbleParts may show Pebble's types, because only the packages that hide Pebble build on them.
var pebbleParts = []string{"persistence/pace", "persistence/logserver/storage"}

// Generics checks that no exported name leads to a type of a costly library.
//
// When a package uses a type, Go compiles the methods of every generic type that is reachable from
// that type into the package again. Unexported fields count, and so do the signatures of unexported
// methods. One field of type *pebble.DB therefore adds about two seconds to every package above it,
// and to each of their tests. The linker drops the copies, so only the build time shows the cost.
//
// The check follows fields and signatures breadth first, and so reports the shortest way. Function
// bodies do not count, even if they are inlined.
func Generics(t *Tree) []string {
	type step struct {
		to  symbol
		way string
	}
	var queue []step
	uses, seen := map[symbol][]typeUse{}, map[symbol]bool{}
	for _, f := range t.Files {
		if f.Test || f.AST.Name.Name == "main" {
			continue
		}
		f.declarations(func(name, member string, typ ast.Node) {
			s := symbol{Module + "/" + f.Package, name}
			uses[s] = f.appendUses(uses[s], member, typ)
			if ast.IsExported(name) && !seen[s] && !matchesAny(pebbleParts, f.Package) {
				seen[s] = true
				queue = append(queue, step{s, s.String()})
			}
		})
	}
	var out []string
	for ; len(queue) > 0; queue = queue[1:] {
		for _, m := range uses[queue[0].to] {
			if seen[m.to] {
				continue
			}
			way := queue[0].way + m.member + " -> " + m.to.String()
			if m.to.costly() {
				out = append(out, fmt.Sprintf("%s: %s: every importer would compile the library's generic code again; "+
					"give one field on this way an interface type, or turn one method into a function", t.at(m.at), way))
				continue
			}
			seen[m.to] = true
			queue = append(queue, step{m.to, way})
		}
	}
	return out
}

// symbol is a package-level name with the import path of its package.
type symbol struct{ pkg, name string }

func (s symbol) String() string { return localName(s.pkg) + "." + s.name }

func (s symbol) costly() bool {
	return slices.ContainsFunc(costlyLibraries, func(l costlyLibrary) bool { return l.path == s.pkg && !slices.Contains(l.cheap, s.name) })
}

// typeUse is a use of a type in a declaration.
type typeUse struct {
	member string // the field or method, with a leading dot; may be empty
	to     symbol
	at     ast.Node
}

// declarations calls visit with the type of each package-level declaration. A method counts as a member
// of its receiver's type.
func (f *File) declarations(visit func(name, member string, typ ast.Node)) {
	ast.Inspect(f.AST, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Recv == nil {
				visit(n.Name.Name, "()", n.Type)
			} else if receiver := f.appendUses(nil, "", n.Recv); len(receiver) > 0 {
				visit(receiver[0].to.name, "."+n.Name.Name+"()", n.Type)
			}
		case *ast.TypeSpec:
			visit(n.Name.Name, "", n.Type)
		case *ast.ValueSpec:
			for _, name := range n.Names {
				if n.Type != nil {
					visit(name.Name, "", n.Type)
				}
			}
		default:
			return true
		}
		return false
	})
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
