package lint

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestBrokenLinksAndMentionsAreFound(t *testing.T) {
	for _, c := range []struct{ name, path, text, want string }{
		{"page and heading", "docs/guides/a.md", "[x](../b.md#set-logretention)", ""},
		{"repeated heading", "docs/a.md", "[x](b.md#example-1)", ""},
		{"image and directory", "README.md", "![x](docs/c.png) [y](docs)", ""},
		{"URL", "README.md", "[x](https://example.com/y.md)", ""},
		{"code is not a link", "README.md", "`a[0](b)`\n```\n[x](y)\n```\n", ""},
		{"missing page", "docs/a.md", "```\n```\n[x](c.md)", "docs/a.md:3: broken link c.md: docs/c.md does not exist"},
		{"missing heading", "docs/a.md", "[x](b.md#example-2)", "has no heading with the anchor #example-2"},
		{"comment in a code block", "docs/a.md", "[x](b.md#comment)", "has no heading"},
		{"missing heading on the same page", "a/README.md", "# A\n[x](#b)", "a/README.md:2:"},
		{"printed path", "a/a.go", "package a\n\nconst m = \"see docs/b.md#example.\"", ""},
		{"printed path that is missing", "a/a.go", "package a\n\nconst m = \"see docs/c.md\"", "a/a.go:3: docs/c.md does not exist"},
		{"missing example", "docs/a.md", "Run `examples/device.py`.", "examples/device.py does not exist"},
	} {
		t.Run(c.name, func(t *testing.T) {
			tree, err := Load(fstest.MapFS{
				"docs/b.md":  {Data: []byte("# Set `log.retention`\n## Example\n```\n# comment\n```\n## Example\n")},
				"docs/c.png": {Data: []byte{0}},
				c.path:       {Data: []byte(c.text)},
			})
			if err != nil {
				t.Fatal(err)
			}
			got := strings.Join(append(Links(tree), Mentions(tree)...), "\n")
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("findings %q, want %q", got, c.want)
			}
		})
	}
}
