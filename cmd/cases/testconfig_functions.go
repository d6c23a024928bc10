package cases

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
)

// projectFunctions returns the functions of an Azure Stream Analytics project that a query calls.
// The project's directory is that of the query file.
//
// A project has a function NAME in Functions/NAME.js, with its settings in NAME.js.json. Settings
// without JavaScript describe another kind of function.
func projectFunctions(dir, query string) (pipeline.Functions, error) {
	files, err := functionFiles(dir)
	if err != nil {
		return "", err
	}
	code := map[string]string{}
	for _, file := range files {
		stem := trimExtension(trimExtension(file, ".json"), ".js")
		isScript := strings.EqualFold(filepath.Ext(file), ".js")
		if !isScript && (!strings.EqualFold(filepath.Ext(file), ".json") || exists(stem+".js")) {
			continue
		}
		settings := readFunctionSettings(stem)
		name := cmp.Or(settings.Name, filepath.Base(stem))
		switch kind := strings.ToLower(settings.Type); {
		case !regexp.MustCompile(`(?i)\bud[fa]\s*\.\s*` + regexp.QuoteMeta(strings.ToValidUTF8(name, "?")) + `\s*\(`).MatchString(query):
		case isScript:
			if code[name], err = config.ReadFunction(file); err != nil {
				return "", err
			}
		case strings.Contains(kind, "learning") || strings.Contains(kind, "ml"):
			return "", fmt.Errorf("%s: udf.%s is an Azure Machine Learning function, which is not supported; write the function in JavaScript", file, name)
		}
	}
	return pipeline.FunctionsOf(code), nil
}

func trimExtension(file, extension string) string {
	if strings.EqualFold(filepath.Ext(file), extension) {
		return file[:len(file)-len(extension)]
	}
	return file
}

// functionFiles lists the files in the Functions folder, and the JavaScript files elsewhere that
// asaproj.json names.
func functionFiles(dir string) (files []string, err error) {
	for _, folder := range []string{"Functions", "functions"} {
		entries, err := os.ReadDir(filepath.Join(dir, folder))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("cannot list the user-defined functions of the Stream Analytics project: %w", err)
		}
		for _, e := range entries {
			files = append(files, filepath.Join(dir, folder, e.Name()))
		}
	}
	var project struct{ Configurations []struct{ FilePath string } }
	if text, err := textfile.Text(filepath.Join(dir, "asaproj.json"), nil); err == nil && unmarshalRelaxed(text, &project) == nil {
		for _, c := range project.Configurations {
			if file := findFile(dir, trimExtension(c.FilePath, ".json")); strings.EqualFold(filepath.Ext(file), ".js") && exists(file) {
				files = append(files, file)
			}
		}
	}
	return files, nil
}

type functionSettings struct{ Name, Type string }

// readFunctionSettings returns the settings of the function whose files begin with stem. They are
// optional, so a missing or broken file gives none.
func readFunctionSettings(stem string) (s functionSettings) {
	for _, file := range []string{stem + ".js.json", stem + ".json"} {
		if text, err := textfile.Text(file, nil); err == nil && unmarshalRelaxed(text, &s) == nil {
			return s
		}
	}
	return functionSettings{}
}
