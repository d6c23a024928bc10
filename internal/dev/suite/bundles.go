package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// bundles links the tests of each top-level folder into one binary.
//
// go test links a binary for each package, and most of the binaries contain the same large libraries.
// Linking them all takes longer than running the tests. Moving the tests into fewer packages would
// help too, but would separate them from their code and force packages to export their internals.
//
// A bundle is an ordinary test package that exists only in the overlay of the go command:
//
//  1. The files of each member, including its tests, appear again in a subfolder, under names that do
//     not end in _test.go. This copy can be imported. Other packages still import the original. The
//     two never meet, because a test inside a package cannot import anything that imports the package.
//     External tests are a member of their own, and import the original.
//  2. A generated test for each member changes to the member's folder, and runs the member's tests as
//     subtests. Members run one after the other, so their working directories do not conflict. A member
//     fails if it leaves a goroutine running, which could disturb the next member.
//  3. The report translates the names back.
//
// A package whose tests need a separate process keeps its binary; see [readMembers]. Go still caches
// the results, and go test works on each package as usual.
type bundles struct {
	packages []string          // what go test must run: the bundles and the remaining packages
	drivers  map[string]string // the source of each bundle, by its folder
	overlay  map[string]string // the real file, by the name under which it appears
	origins  origins
}

const (
	bundlesDir      = "bin/bundles" // has an empty folder for each bundle, in which its binary starts
	copyDir         = "bundled"
	externalCopyDir = "bundled_external"
	copySuffix      = ".bundled.go"
)

// driverHelper is the part of a bundle's source that is the same for all bundles.
const driverHelper = `
func enter(t testing.TB, dir string) {
	if err := os.Chdir(dir); err != nil {
		t.Fatal(err)
	}
	earlier := goleak.IgnoreCurrent()
	t.Cleanup(func() { goleak.VerifyNone(t, earlier) })
}
`

// planBundles groups the packages, and leaves the tests that are done out of the bundles. A bundle takes
// the place of its first member in the order of the packages.
func planBundles(packages []goPackage, done results) (*bundles, error) {
	b := &bundles{drivers: map[string]string{}, overlay: map[string]string{}, origins: origins{}}
	members := map[string][]*member{}
	for _, p := range packages {
		parts, err := readMembers(p)
		if err != nil {
			return nil, err
		}
		if parts == nil || slices.Contains(nodePackages, p.ImportPath) {
			b.packages = append(b.packages, p.ImportPath)
			continue
		}
		top, _, _ := strings.Cut(strings.TrimPrefix(p.ImportPath, module+"/"), "/")
		dir := path.Join(bundlesDir, top)
		for _, m := range parts {
			m.leaveOut(done[p.ImportPath])
			if len(m.tests)+len(m.fuzzTargets) == 0 {
				continue
			}
			if members[dir] == nil {
				b.packages = append(b.packages, path.Join(module, dir))
			}
			members[dir] = append(members[dir], m)
		}
	}
	for dir, list := range members {
		b.add(dir, list)
	}
	return b, nil
}

func (b *bundles) add(dir string, members []*member) {
	var imports, tests strings.Builder
	for _, m := range members {
		for _, file := range m.files {
			b.overlay[filepath.Join(m.Dir, m.dir, nameOfCopy(file))] = filepath.Join(m.Dir, file)
		}
		name := strings.NewReplacer(module, "", "/", "_", "-", "_").Replace(m.ImportPath) + strings.TrimPrefix(m.dir, copyDir)
		enter := fmt.Sprintf("enter(t, %q)", m.Dir)
		fmt.Fprintf(&imports, "import %s %q\n", name, path.Join(m.ImportPath, m.dir))

		b.origins["Test"+name] = origin{pkg: m.ImportPath}
		fmt.Fprintf(&tests, "func Test%s(t *testing.T) {\n%s\n", name, enter)
		for _, test := range m.tests {
			fmt.Fprintf(&tests, "t.Run(%q, %s.%[1]s)\n", test, name)
		}
		tests.WriteString("}\n")
		// A fuzz target cannot be a subtest.
		for _, target := range m.fuzzTargets {
			wrapper := "Fuzz" + name + "_" + target
			b.origins[wrapper] = origin{m.ImportPath, target}
			fmt.Fprintf(&tests, "func %s(t *testing.F) { %s; %s.%s(t) }\n", wrapper, enter, name, target)
		}
	}
	b.drivers[dir] = "package bundle\n" + `import ("os"; "testing"; "go.uber.org/goleak")` + "\n" + imports.String() + driverHelper + tests.String()
}

func nameOfCopy(file string) string {
	if name, ok := strings.CutSuffix(file, ".go"); ok {
		return name + copySuffix
	}
	return file // an embedded file
}

// write stores the generated files in a temporary folder, and returns the flag for go test.
func (b *bundles) write(temp string) (string, error) {
	for dir, source := range b.drivers {
		file := filepath.Join(temp, path.Base(dir)+".go")
		b.overlay[filepath.Join(dir, "bundle_test.go")] = file
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return "", err
		}
		if err := os.WriteFile(file, []byte(source), 0o600); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": b.overlay})
	if err != nil {
		return "", err
	}
	file := filepath.Join(temp, "overlay.json")
	return "-overlay=" + file, os.WriteFile(file, text, 0o600)
}

// origin is what a generated test runs: one fuzz target, or all tests of the package if target is empty.
type origin struct{ pkg, target string }

// origins has the origin of each generated test, by its name.
type origins map[string]origin

// translate gives an event the package and the test name that it would have without bundles.
func (o origins) translate(e event) event {
	generated, below, _ := strings.Cut(e.Test, "/")
	if from, ok := o[generated]; ok {
		e.Package, e.Test = from.pkg, strings.Trim(from.target+"/"+below, "/")
	}
	return e
}

// originalFiles restores the names of the files in a test's or the compiler's output.
func originalFiles(output string) string {
	if !strings.Contains(output, copySuffix) {
		return output
	}
	return strings.NewReplacer("/"+copyDir+"/", "/", "/"+externalCopyDir+"/", "/", copySuffix, ".go").Replace(output)
}
