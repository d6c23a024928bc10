package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// goPackage is the part of the output of go list that is used here.
type goPackage struct {
	ImportPath, Name, Dir              string
	GoFiles, TestGoFiles, XTestGoFiles []string
	Imports, TestImports, XTestImports []string

	EmbedFiles, TestEmbedPatterns, XTestEmbedPatterns, SFiles []string
}

// listPackages returns the packages that match the patterns.
func listPackages(stderr io.Writer, tags string, patterns ...string) ([]goPackage, error) {
	list := exec.Command("go", append([]string{"list", "-tags", tags, "-json"}, patterns...)...)
	list.Stderr = stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	var packages []goPackage
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); {
		var p goPackage
		if err := dec.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		packages = append(packages, p)
	}
	return packages, nil
}

// nodePackages are the packages whose tests start whole nodes, slowest first, after the [commands]. They
// start before the other packages, so that a run does not end with one long package on an idle machine.
var nodePackages = []string{module + "/actors", module + "/test/node", module + "/edge", module + "/hub"}

// commands is the prefix of the packages of the command line, whose tests also start whole nodes.
const commands = module + "/cmd/gemello/"

// drivers are the packages whose slow tests run all of their nodes as child processes, which the race
// detector does not watch.
var drivers = []string{
	commands + "verifycmd", commands + "benchcmd", commands + "crashes", module + "/bench/verify/torture",
	module + "/test/deploy", module + "/test/monitoring", module + "/test/surface",
}

// sequential are packages that import sync for a cache or a pool, but whose tests use one goroutine. The
// detector sees their concurrent use in the tests of their importers.
var sequential = []string{module + "/device/query", module + "/features/history/rowfile", module + "/sinks/encode", module + "/windows/timezone"}

// comparisons are packages whose tests compare the answers of queries with a reference, which the detector
// makes several times slower. It sees the goroutines of a query in the tests of sql/past and of whole nodes.
var comparisons = []string{module + "/test/pastquery"}

const pipelinesCore = module + "/actors/partition/pipelines"

func startsNodes(importPath string) bool {
	return strings.HasPrefix(importPath, commands) || slices.Contains(nodePackages, importPath)
}

// selection divides packages by how their tests run.
type selection struct {
	plain, raced []string // without and with goroutines
	// repeat has the packages whose quick tests are also the input of the race detector, because
	// the package itself starts goroutines or takes locks. In nodePackages, the slow tests already
	// show whole nodes to the detector.
	repeat map[string]bool
	byPath map[string]goPackage
}

// selectPackages divides the packages that match the patterns, or all packages. It leaves out
// packages without tests.
func selectPackages(stderr io.Writer, tags string, patterns []string) (selection, error) {
	s := selection{repeat: map[string]bool{}, byPath: map[string]goPackage{}}
	packages, err := listPackages(stderr, tags, "./...")
	if err != nil {
		return s, err
	}
	concurrent, err := withGoroutines(packages)
	if err != nil {
		return s, err
	}
	if len(patterns) > 0 {
		if packages, err = listPackages(stderr, tags, patterns...); err != nil {
			return s, err
		}
	}
	for _, p := range packages {
		tests := slices.Concat(p.TestGoFiles, p.XTestGoFiles)
		if len(tests) == 0 {
			continue
		}
		s.byPath[p.ImportPath] = p
		if !concurrent[p.ImportPath] {
			s.plain = append(s.plain, p.ImportPath)
			continue
		}
		s.raced = append(s.raced, p.ImportPath)
		starts, err := startsGoroutine(p.Dir, append(tests, p.GoFiles...))
		if err != nil {
			return s, err
		}
		s.repeat[p.ImportPath] = (starts || slices.Contains(p.Imports, "sync")) && !startsNodes(p.ImportPath)
	}
	return s, nil
}

// spareDetector takes the [drivers], the [sequential] packages and the [comparisons] out of the race detector.
func (s *selection) spareDetector() {
	for _, p := range slices.Concat(drivers, sequential, comparisons) {
		if i := slices.Index(s.raced, p); i >= 0 {
			s.raced = slices.Delete(s.raced, i, i+1)
			s.plain = append(s.plain, p)
			delete(s.repeat, p)
		}
	}
}

// inOrder returns the packages in the order in which their tests should start.
func (s *selection) inOrder(paths []string) []goPackage {
	ofCommands := slices.DeleteFunc(slices.Clone(paths), func(p string) bool { return !strings.HasPrefix(p, commands) })
	order := slices.Concat(ofCommands, nodePackages, paths)
	var packages []goPackage
	for _, p := range paths {
		packages = append(packages, s.byPath[p])
	}
	slices.SortFunc(packages, func(a, b goPackage) int { return slices.Index(order, a.ImportPath) - slices.Index(order, b.ImportPath) })
	return packages
}

func importPaths(packages []goPackage) (paths []string) {
	for _, p := range packages {
		paths = append(paths, p.ImportPath)
	}
	return paths
}

// concurrentImports are the packages whose use shows that code is called from several
// goroutines, even if the code starts none.
var concurrentImports = []string{"sync", "context", "net/http"}

// selfContained is a package whose only goroutine is a watchdog that touches nothing of its caller.
// The tests of the pipelines core call it from one goroutine, and would take a quarter of an hour
// under the race detector. The package itself runs under the detector, as do all packages whose
// code imports it.
const selfContained = module + "/sql/udf"

// withGoroutines returns the import paths of the packages that have goroutines: a package
// or its tests start one, import one of concurrentImports, or import a package of the list
// whose code starts one.
func withGoroutines(packages []goPackage) (map[string]bool, error) {
	starts := map[string]bool{} // by its own code or through an import, tests aside
	for _, p := range packages {
		var err error
		if starts[p.ImportPath], err = startsGoroutine(p.Dir, p.GoFiles); err != nil {
			return nil, err
		}
	}
	for changed := true; changed; {
		changed = false
		for _, p := range packages {
			if !starts[p.ImportPath] && slices.ContainsFunc(p.Imports, func(i string) bool { return starts[i] }) {
				starts[p.ImportPath], changed = true, true
			}
		}
	}
	concurrent := map[string]bool{}
	for _, p := range packages {
		if p.ImportPath == pipelinesCore {
			// Its external tests compare the core with queries over the past, whose goroutines
			// never touch the core and run under the detector in their own package.
			p.XTestImports = nil
		}
		inTests, err := startsGoroutine(p.Dir, slices.Concat(p.TestGoFiles, p.XTestGoFiles))
		if err != nil {
			return nil, err
		}
		ofTests := slices.DeleteFunc(slices.Concat(p.TestImports, p.XTestImports), func(i string) bool { return i == selfContained })
		imported := slices.ContainsFunc(slices.Concat(p.Imports, ofTests), func(i string) bool {
			return starts[i] || slices.Contains(concurrentImports, i)
		})
		if starts[p.ImportPath] || inTests || imported {
			concurrent[p.ImportPath] = true
		}
	}
	return concurrent, nil
}

// startsGoroutine reports whether one of the files has a go statement, or calls a function
// named Go (sync.WaitGroup, errgroup.Group) or AfterFunc (time, context).
func startsGoroutine(dir string, files []string) (bool, error) {
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return false, err
		}
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.GoStmt:
				return true, nil
			case *ast.CallExpr:
				if f, ok := node.Fun.(*ast.SelectorExpr); ok && (f.Sel.Name == "Go" || f.Sel.Name == "AfterFunc") {
					return true, nil
				}
			}
		}
	}
	return false, nil
}
