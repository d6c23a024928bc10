package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/payload/protoschema"
	"github.com/gemello/gemello/sql/pipeline"
)

// decodeFunctions reads the functions of a pipeline. Each value of the mapping is the name of a
// file, relative to the YAML file, or the code itself.
func decodeFunctions(file, path string, n *yaml.Node) (pipeline.Functions, error) {
	return DecodeFunctions(file, path, n, func(name string) (string, error) { return ReadFunction(besideFile(file, name)) })
}

// DecodeFunctions is decodeFunctions with another way to read the files.
func DecodeFunctions(file, path string, n *yaml.Node, read func(name string) (string, error)) (pipeline.Functions, error) {
	if n.Kind != yaml.MappingNode {
		return "", &Error{Origin: fmt.Sprintf("%s:%d", file, n.Line), Key: path, Value: nodeText(n), Allowed: "a mapping from names to JavaScript files, such as {hex2Int: hex2Int.js}"}
	}
	code, err := decodeMapping(file, path, n)
	if err != nil {
		return "", err
	}
	for i := 0; i < len(n.Content); i += 2 {
		key := resolveAlias(n.Content[i])
		if pipeline.Source(code[key.Value]).IsCode() {
			continue
		}
		if code[key.Value], err = read(code[key.Value]); err != nil {
			return "", Usagef("%s:%d: %s.%s: %v", file, key.Line, path, key.Value, err)
		}
	}
	return pipeline.FunctionsOf(code), nil
}

// besideFile returns the path of a file that a YAML file names.
func besideFile(file, name string) string {
	if name = filepath.FromSlash(name); filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(filepath.Dir(file), name)
}

// decodeSource reads a pipeline's .proto file or decoder. The value is the name of a file, relative
// to the YAML file, or the text itself.
func decodeSource(file, path string, n *yaml.Node) (pipeline.Source, error) {
	if text := pipeline.Source(n.Value); text == "" || text.IsCode() {
		return text, nil
	}
	text, err := ReadSourceBeside(file, n.Value)
	if err != nil {
		return "", Usagef("%s:%d: %s: cannot read the file: %v", file, n.Line, path, err)
	}
	return text, nil
}

// ReadSourceBeside reads a decoder or .proto file whose name is relative to a YAML file.
func ReadSourceBeside(file, name string) (pipeline.Source, error) {
	return readSource(besideFile(file, name))
}

// readSource returns the text of a decoder, or of a .proto file with its imports.
func readSource(file string) (pipeline.Source, error) {
	if file == "" {
		return "", nil
	}
	text, err := readCode(file)
	if err == nil && text == "" {
		err = fmt.Errorf("%s is empty", file)
	}
	if err == nil && strings.EqualFold(filepath.Ext(file), ".proto") {
		text, err = protoschema.Bundle(text, func(path string) (string, error) { return readImport(file, path) })
	}
	return pipeline.Source(text), err
}

// readCode returns the text of a .proto file or decoder. Both have the comments of JavaScript.
func readCode(file string) (string, error) {
	text, err := textfile.Text(file, textfile.JavaScriptComments)
	return strings.ReplaceAll(string(text), "\r\n", "\n"), err
}

// readImport returns the text of a .proto file's import, or "". The path of an import begins at the root
// of its project, which is the file's directory or one above it.
func readImport(file, path string) (string, error) {
	at, err := filepath.Abs(file)
	if err != nil {
		return "", err
	}
	for at != filepath.Dir(at) {
		at = filepath.Dir(at)
		name := filepath.Join(at, filepath.FromSlash(path))
		if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
			return readCode(name)
		}
	}
	return "", nil
}

// parseFunctions reads the files that a flag names as name=file.js,name=file.js.
func parseFunctions(text string) (pipeline.Functions, error) {
	var files pipeline.Names
	if files.UnmarshalText([]byte(text)) != nil {
		return "", errors.New("comma-separated name=file.js pairs, with each name only once")
	}
	code := files.Map()
	for _, name := range SortedPaths(code) {
		var err error
		if code[name], err = ReadFunction(code[name]); err != nil {
			return "", fmt.Errorf("JavaScript files (%w)", err)
		}
	}
	return pipeline.FunctionsOf(code), nil
}

// ReadFunction returns the code in the file of a user function.
func ReadFunction(file string) (string, error) {
	switch strings.ToLower(filepath.Ext(file)) {
	case ".wasm", ".wat":
		return "", fmt.Errorf("%s: WebAssembly functions are not supported; write the function in JavaScript", file)
	case ".cs", ".dll":
		return "", fmt.Errorf("%s: C# functions are not supported; write the function in JavaScript", file)
	case ".json":
		return "", fmt.Errorf("%s is not JavaScript; name the function's .js file (Azure Machine Learning functions are not supported)", file)
	}
	code, err := textfile.Text(file, textfile.JavaScriptComments)
	if err != nil {
		return "", fmt.Errorf("cannot read the function's JavaScript file: %w", err)
	}
	// A checkout with other line ends must not count as a changed pipeline.
	return strings.ReplaceAll(string(code), "\r\n", "\n"), nil
}
