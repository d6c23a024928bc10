package lint

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestCitationsResolve(t *testing.T) {
	for _, c := range []struct {
		name, path, text string
		want             string // parts of the findings, one a line; "" for none
	}{
		{"section", "a/a.go", "package a\n\n// a is (semantics 4.1).\nvar a int", ""},
		{"section that is missing", "a/a.go", "package a\n\n// a is (semantics 4.2).\nvar a int", "a/a.go:3: docs/internals/rules/semantics.md has no section 4.2"},
		{"chapter of a section", "a/a.go", "package a // semantics 4", "no section 4:"},
		{"several", "a/a.go", "package a // semantics 4.1, 4.3 and 5", "no section 4.3\nno section 5"},
		{"on the next line", "a/a.go", "package a\n\n// a is as long as (semantics\n// 4.2).\nvar a int", "a/a.go:3: docs/internals/rules/semantics.md has no section 4.2"},
		{"at the beginning", "a/a.go", "package a // Design 4.1: all holds.", "design.md has no section 4.1"},
		{"example, and a letter put in between", "a/a.go", "package a // semantics 15-K, 1.2a", ""},
		{"another example", "a/a.go", "package a // semantics 15-L", "no section 15-L"},
		{"in a string", "a/a.go", "package a\n\nvar a = \"semantics 9\"", ""},
		{"no citation", "a/a.go", "package a // The semantics of 9 designs, 3 of them new.", ""},
		{"page", "docs/a.md", "# A\n\nAs azure-iot-wire 2.3 says.\n", "docs/a.md:3: docs/internals/rules/azure-iot-wire.md has no section 2.3"},
		{"test data", "a/testdata/a", "# idle (semantics 4.1,\n# 4.2)\n", "a/testdata/a:1: docs/internals/rules/semantics.md has no section 4.2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			tree, err := Load(fstest.MapFS{
				"docs/internals/rules/semantics.md": {Data: []byte("# Semantics\n\n### 1.2a Ahead\n\n### 4.1 Edges\n\n### 15-K Numbers\n")},
				c.path:                              {Data: []byte(c.text)},
			})
			if err != nil {
				t.Fatal(err)
			}
			got := Citations(tree)
			var want []string
			if c.want != "" {
				want = strings.Split(c.want, "\n")
			}
			if len(got) != len(want) {
				t.Fatalf("findings %q, want %q", got, want)
			}
			for i := range want {
				if !strings.Contains(got[i], want[i]) {
					t.Errorf("finding %q, want %q in it", got[i], want[i])
				}
			}
		})
	}
}
