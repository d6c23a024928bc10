package cases

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
)

// testConfig is the file that azure-streamanalytics-cicd and the extension for Visual Studio
// Code keep test cases in. Names of members are found in any case.
type testConfig struct {
	Script    string
	TestCases []struct {
		Name   string
		Inputs []struct {
			InputAlias, Type, Format, FilePath string
		}
		ExpectedOutputs []struct {
			OutputAlias, FilePath string
			IgnoreFields          []string
			Required              *bool
		}
	}
}

// isTestConfig tells a testConfig.json from a case that is written as JSON.
func isTestConfig(text []byte) bool {
	var c struct{ TestCases json.RawMessage }
	return json.Unmarshal(textfile.RelaxJSON(text), &c) == nil && c.TestCases != nil
}

// unmarshalRelaxed reads JSON that may have comments and last commas, as Visual Studio Code
// allows. A syntax error has its line and column.
func unmarshalRelaxed(text []byte, v any) error {
	text = textfile.RelaxJSON(text)
	if err := textfile.CheckJSON(text); err != nil {
		return err
	}
	err := json.Unmarshal(text, v)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("%s: %s cannot be a JSON %s", textfile.Position(text, int(wrong.Offset)), cmp.Or(wrong.Field, "the document"), wrong.Value)
	}
	return err
}

// parseTestConfig reads the cases of a testConfig.json.
//
// The tools apply no time policy to records of files, so these are read in the order of
// their event times. Azure reads all values of CSV as text.
func parseTestConfig(file string, text []byte, folder *Folder) ([]*Case, error) {
	var config testConfig
	if err := unmarshalRelaxed(text, &config); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if len(config.TestCases) == 0 {
		return nil, fmt.Errorf("%s: the file contains no test case", file)
	}
	dir := filepath.Dir(file)
	script, err := findScript(dir, config.Script)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	files, _ := functionFiles(filepath.Dir(script)) // the run reports the error
	files = append(files, script)
	find := func(name string) string {
		files = append(files, findFile(dir, name))
		return files[len(files)-1]
	}
	var all []*Case
	for i, t := range config.TestCases {
		c := &Case{File: file, Name: t.Name, Definition: pipeline.Default(), QueryFile: script, InOrder: true, ofProject: true}
		if c.Name == "" {
			c.Name = fmt.Sprintf("case %d", i+1)
		}
		c.Definition.Name = "case"
		all = append(all, c)
		for _, in := range t.Inputs {
			content := Content{File: find(in.FilePath), Format: Format(strings.ToLower(in.Format)), AllText: true}
			switch {
			case in.FilePath == "":
				c.Unsupported = fmt.Errorf("input '%s' has no FilePath; set it to the file that holds the input records", in.InputAlias)
			case content.Format != "" && content.Format != JSON && content.Format != CSV && content.Format != Avro:
				c.Unsupported = fmt.Errorf("input '%s': the format %s is not supported; convert its file to JSON", in.InputAlias, in.Format)
			}
			if strings.HasPrefix(strings.ToLower(in.Type), "reference") {
				if content.Format == JSON || content.Format == CSV {
					content.Format = "" // the file's name and content decide, since Format is often a leftover
				}
				c.References = append(c.References, Reference{Name: in.InputAlias, Content: content})
			} else {
				c.Inputs = append(c.Inputs, Input{Name: in.InputAlias, Content: content})
			}
		}
		c.RunOnly = t.ExpectedOutputs != nil // a missing or misspelt member is a mistake
		for _, out := range t.ExpectedOutputs {
			if out.Required == nil || *out.Required {
				if c.RunOnly = false; out.FilePath == "" {
					c.Unsupported = fmt.Errorf("output '%s' has no FilePath; set it to the file that holds the expected rows", out.OutputAlias)
				}
				c.Expect = append(c.Expect, Expectation{
					Output: out.OutputAlias, Content: Content{File: find(out.FilePath), Format: JSON}, Ignore: out.IgnoreFields,
				})
			}
		}
	}
	if i := slices.IndexFunc(files, folder.excludes); i >= 0 {
		return nil, fmt.Errorf("%s:1: %s %w", file, files[i], errOutside)
	}
	return all, nil
}

// findScript finds the query. The tools take it from the project, whatever Script says.
func findScript(dir, script string) (string, error) {
	if script != "" {
		if found := findFile(dir, script); exists(found) {
			return found, nil
		}
	}
	for _, d := range []string{dir, filepath.Dir(dir)} {
		text, err := textfile.Text(filepath.Join(d, "asaproj.json"), nil)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return "", err
		}
		var project struct{ StartFile string }
		if err := unmarshalRelaxed(text, &project); err != nil {
			return "", fmt.Errorf("%s: %w", filepath.Join(d, "asaproj.json"), err)
		}
		if project.StartFile != "" {
			return findFile(d, project.StartFile), nil
		}
	}
	return "", fmt.Errorf("cannot find the script %q, and no asaproj.json file specifies a query file to use instead; set the key 'Script' to the path of the query, relative to this file", script)
}

// maxParts bounds how many ends of a path are looked up.
const maxParts = 32

// findFile finds a file that a testConfig.json names. The tools write whole paths, which hold
// on one machine only: elsewhere it is the file with the longest end of the path below the
// directory of the testConfig.json or the one above.
func findFile(dir, name string) string {
	if name == "" {
		return ""
	}
	parts := strings.FieldsFunc(name, func(r rune) bool { return r == '/' || r == '\\' })
	absolute := filepath.IsAbs(name) || strings.HasPrefix(name, `\`) || len(name) > 1 && name[1] == ':'
	if absolute && exists(name) {
		return name
	}
	relative := filepath.Join(dir, filepath.Join(parts...))
	if !absolute || len(parts) == 0 {
		return relative
	}
	for i := max(0, len(parts)-maxParts); i < len(parts); i++ {
		for _, d := range []string{dir, filepath.Dir(dir)} {
			if path := filepath.Join(d, filepath.Join(parts[i:]...)); exists(path) {
				return path
			}
		}
	}
	return filepath.Join(dir, parts[len(parts)-1])
}

func exists(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular()
}
