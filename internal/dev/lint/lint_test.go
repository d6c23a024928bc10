package lint

import (
	"os"
	"testing"
)

func TestTree(t *testing.T) {
	tree, err := Load(os.DirFS("../../.."))
	if err != nil {
		t.Fatal(err)
	}
	if len(tree.Files) == 0 {
		t.Fatal("no source found")
	}
	for name, rule := range map[string]Rule{
		"imports": Imports, "layers": Layers, "purity": Purity, "tests": Tests, "output": Output,
		"state": State, "sizes": Sizes, "packages": Packages, "paths": Paths, "citations": Citations,
		"links": Links, "mentions": Mentions, "generics": Generics, "tag readers": TagReaders,
		"clarity": Clarity, "short": Short, "sockets": Sockets, "advice": Advice,
	} {
		t.Run(name, func(t *testing.T) {
			for _, f := range rule(tree) {
				t.Error(f)
			}
		})
	}
}

func TestANewPackageThatCompilesConditionsIsFound(t *testing.T) {
	tree := &Tree{Files: []*File{{Package: "features/new", Source: []byte("q, err := query.ParseCondition(text)")}}}
	if found := TagReaders(tree); len(found) != 1 {
		t.Errorf("the findings are %q", found)
	}
}
