package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// pages lists the files that have tables of the report.
func pages() []string { return []string{"docs/performance.md", "docs/operate/sizing.md", "README.md"} }

var tablePlace = regexp.MustCompile(`(?s)<!-- report: (\S+) -->\n.*?<!-- end of report -->`)

// writePages replaces the tables of all pages, or of none if a figure is missing.
func writePages(root string) error {
	texts, err := renderPages(root)
	for file, text := range texts {
		err = errors.Join(err, os.WriteFile(file, []byte(text), 0o644))
	}
	return err
}

// renderPages returns the text that each page should have.
func renderPages(root string) (map[string]string, error) {
	r, err := readResults(root)
	if err != nil {
		return nil, err
	}
	texts, all := map[string]string{}, r.tables()
	if err := r.err(); err != nil {
		return nil, err
	}
	for _, page := range pages() {
		file := filepath.Join(root, page)
		old, err := os.ReadFile(file)
		texts[file] = tablePlace.ReplaceAllStringFunc(string(old), func(place string) string {
			name := tablePlace.FindStringSubmatch(place)[1]
			if all[name] == "" {
				err = fmt.Errorf("%s asks for the unknown table %q", page, name)
			}
			return "<!-- report: " + name + " -->\n\n" + all[name] + "\n<!-- end of report -->"
		})
		if err != nil {
			return nil, err
		}
	}
	return texts, nil
}

// table writes Markdown. The first row is the header.
func table(rows ...[]any) string {
	var b strings.Builder
	for i, cells := range rows {
		for _, cell := range cells {
			b.WriteString(strings.TrimRight(fmt.Sprintf("| %v", cell), " ") + " ")
		}
		if b.WriteString("|\n"); i == 0 {
			b.WriteString(strings.Repeat("|---", len(cells)) + "|\n")
		}
	}
	return b.String()
}

func row(cells ...any) []any { return cells }
