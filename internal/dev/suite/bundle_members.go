package main

import (
	"errors"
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

// member is the internal or the external tests of a package, which can share a binary with other tests.
type member struct {
	goPackage
	dir                string   // the subfolder of the copy
	files              []string // the files that go test would compile or embed together with the tests
	tests, fuzzTargets []string
	exports            bool // the test files have exported names besides the tests
	needsProcess       bool
}

// readMembers lists the tests of a package. It returns nil if the package needs a separate binary,
// because a bundle would leave out a part of its tests or could not compile them. A package can ask for
// a separate binary by declaring a TestMain that calls m.Run.
func readMembers(p goPackage) ([]*member, error) {
	_, err := os.Stat(filepath.Join(p.Dir, "testdata", "fuzz"))
	switch hasCorpus := err == nil; {
	case p.Name == "main", // cannot be imported
		hasCorpus, // is found by the name of the fuzz target
		slices.Contains(p.TestGoFiles, "export_test.go"),                            // the external tests would not see it
		len(slices.Concat(p.TestEmbedPatterns, p.XTestEmbedPatterns, p.SFiles)) > 0, // are not copied
		slices.Contains(slices.Concat(p.TestImports, p.XTestImports), "flag"):       // names could clash
		return nil, nil
	}
	internal := &member{goPackage: p, dir: copyDir, files: slices.Concat(p.GoFiles, p.EmbedFiles)}
	external := &member{goPackage: p, dir: externalCopyDir}
	if err := errors.Join(internal.addTests(p.TestGoFiles), external.addTests(p.XTestGoFiles)); err != nil {
		return nil, err
	}
	mayShareCode := internal.exports && len(p.XTestGoFiles) > 0
	if internal.needsProcess || external.needsProcess || mayShareCode {
		return nil, nil
	}
	return []*member{internal, external}, nil
}

func (m *member) addTests(files []string) error {
	m.files = append(m.files, files...)
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(m.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		m.needsProcess = m.needsProcess || inspectsItself(file)
		for _, d := range file.Decls {
			switch d := d.(type) {
			case *ast.GenDecl:
				m.exports = m.exports || ast.FilterDecl(d, ast.IsExported)
			case *ast.FuncDecl:
				m.addFunction(d)
			}
		}
	}
	return nil
}

func (m *member) addFunction(f *ast.FuncDecl) {
	switch name := f.Name.Name; {
	case f.Recv != nil, hasKind(name, "Benchmark"):
	case name == "TestMain" && onlyChecksLeaks(f): // the bundle does that for every member
	case name == "TestMain", name == "init", hasKind(name, "Example"):
		m.needsProcess = true
	case hasKind(name, "Test"):
		m.tests = append(m.tests, name)
	case hasKind(name, "Fuzz"):
		m.fuzzTargets = append(m.fuzzTargets, name)
	case ast.IsExported(name):
		m.exports = true
	}
}

// leaveOut removes the tests that are done.
func (m *member) leaveOut(done map[string]bool) {
	isDone := func(name string) bool { return done[name] }
	m.tests = slices.DeleteFunc(m.tests, isDone)
	m.fuzzTargets = slices.DeleteFunc(m.fuzzTargets, isDone)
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
