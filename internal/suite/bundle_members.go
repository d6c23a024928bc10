package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// member is a package whose tests can share a binary with the tests of other packages.
type member struct {
	goPackage
	files              []string // the files that go test would compile together with the tests
	tests, fuzzTargets []string
}

// readMember lists the tests of a package. It returns nil if the package needs a separate binary,
// because a bundle would leave out a part of its tests or could not compile them. A package can ask for
// a separate binary by declaring a TestMain that calls m.Run.
func readMember(p goPackage) (*member, error) {
	_, err := os.Stat(filepath.Join(p.Dir, "testdata", "fuzz"))
	switch hasCorpus := err == nil; {
	case p.Name == "main", // cannot be imported
		hasCorpus, // is found by the name of the fuzz target
		len(p.TestGoFiles) > 0 && len(p.XTestGoFiles) > 0,                                            // may share code through an export_test.go
		len(slices.Concat(p.EmbedPatterns, p.TestEmbedPatterns, p.XTestEmbedPatterns, p.SFiles)) > 0, // are not copied
		slices.Contains(slices.Concat(p.TestImports, p.XTestImports), "flag"):                        // names could clash
		return nil, nil
	}
	m := &member{goPackage: p, files: p.XTestGoFiles}
	if len(p.TestGoFiles) > 0 {
		m.files = slices.Concat(p.GoFiles, p.TestGoFiles)
	}
	for _, name := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		if inspectsItself(file) {
			return nil, nil
		}
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Recv != nil {
				continue
			}
			switch name := f.Name.Name; {
			case name == "TestMain" && onlyChecksLeaks(f): // the bundle does that for every member
			case name == "TestMain", name == "init", hasKind(name, "Example"):
				return nil, nil
			case hasKind(name, "Test"):
				m.tests = append(m.tests, name)
			case hasKind(name, "Fuzz"):
				m.fuzzTargets = append(m.fuzzTargets, name)
			}
		}
	}
	if len(m.tests)+len(m.fuzzTargets) == 0 {
		return nil, nil
	}
	return m, nil
}

// selfInspection has the ways in which a test runs its own binary, or reads the names of its functions.
var selfInspection = []string{"os.Args", "os.Executable", "runtime.Stack", "runtime.Caller", "runtime.CallersFrames", "runtime.FuncForPC"}

// inspectsItself reports whether tests may depend on the names that a bundle changes. Such a test could
// pass without checking anything, as it would if -test.run matched no test.
func inspectsItself(file *ast.File) bool {
	for node := range ast.Preorder(file) {
		if e, ok := node.(*ast.SelectorExpr); ok && slices.Contains(selfInspection, types.ExprString(e)) {
			return true
		}
	}
	return false
}

// hasKind applies the rule of go test: the prefix must not be followed by a lower-case letter.
func hasKind(name, prefix string) bool {
	rest, ok := strings.CutPrefix(name, prefix)
	next, _ := utf8.DecodeRuneInString(rest)
	return ok && !unicode.IsLower(next)
}

func onlyChecksLeaks(testMain *ast.FuncDecl) bool {
	if len(testMain.Body.List) != 1 {
		return false
	}
	call, ok := testMain.Body.List[0].(*ast.ExprStmt)
	return ok && types.ExprString(call.X) == "goleak.VerifyTestMain(m)"
}
