package protoschema

import (
	"fmt"
	"io/fs"
	"strings"

	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
)

// A bundle is the text of a .proto file, followed by the files that it imports. Each of those begins
// with a line that has the marker and the file's path. Pipelines store bundles, so the marker must not
// change.
const (
	marker     = "\n// gemello imported file: "
	mainPath   = "(main)"
	maxImports = 64
)

var errTooManyImports = fmt.Errorf("the file imports more than %d files; remove the imports that the message does not need", maxImports)

// Bundle returns a text for Compile that has a .proto file and all that it imports. A file that compiles
// alone stays as it is. Otherwise the comments are left out, because they are most of a typical file.
//
// read returns the text of an import, or "" if there is no such file. It gets only relative paths that
// end in .proto and have no "..". Faults in the files are left for Compile to report.
func Bundle(source string, read func(path string) (string, error)) (bundle string, err error) {
	defer survive(&err)
	if _, wrong := compileBundle(source); wrong == nil || strings.Contains(source, marker) {
		return source, nil
	}
	bundle, paths := compact(source)
	seen, count := map[string]bool{}, 0
	for ; len(paths) > 0; paths = paths[1:] {
		path := paths[0]
		if seen[path] || isReserved(path) || !fs.ValidPath(path) || !strings.HasSuffix(path, ".proto") || strings.ContainsAny(path, "\\\n") {
			continue
		}
		seen[path] = true
		text, err := read(path)
		if err != nil {
			return "", err
		}
		if text == "" {
			continue
		}
		if count++; count > maxImports {
			return "", errTooManyImports
		}
		text, more := compact(text)
		bundle, paths = bundle+marker+path+"\n"+text, append(paths, more...)
	}
	if count == 0 {
		return source, nil
	}
	return bundle, nil
}

// compact returns a file without comments and indentation, and its imports. Lines keep their numbers.
func compact(source string) (text string, imports []string) {
	tree, err := parser.Parse(mainPath, strings.NewReader(source), reporter.NewHandler(nil))
	if err != nil {
		return source, nil
	}
	for _, d := range tree.Decls {
		if i, ok := d.(*ast.ImportNode); ok {
			imports = append(imports, i.Name.AsString())
		}
	}
	var b strings.Builder
	line, end, tokens := 1, 0, tree.Tokens()
	for t, ok := tokens.First(); ok; t, ok = tokens.Next(t) {
		token := tree.TokenInfo(t)
		start := token.Start()
		if start.Line > line {
			b.WriteString(strings.Repeat("\n", start.Line-line))
		} else if start.Offset > end {
			b.WriteByte(' ')
		}
		b.WriteString(token.RawText())
		line, end = start.Line, start.Offset+len(token.RawText())
	}
	return b.String(), imports
}

// splitBundle returns the first file of a bundle, and the others by their paths.
func splitBundle(bundle string) (main string, imported map[string]string, err error) {
	if strings.Count(bundle, marker) > maxImports {
		return "", nil, errTooManyImports
	}
	parts := strings.Split(bundle, marker)
	imported = map[string]string{}
	for _, part := range parts[1:] {
		path, text, _ := strings.Cut(part, "\n")
		imported[strings.TrimSuffix(path, "\r")] = text
	}
	return parts[0], imported, nil
}
