package cases

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/internal/textfile"
)

// maxFiles bounds what a directory may hold.
const maxFiles = 10_000

// Find returns the files of cases that an argument names: itself, or those in a directory
// and below it that are called case.yaml, NAME.case.yaml or testConfig.json.
func Find(path string) ([]string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return []string{path}, nil
	}
	var files []string
	err = filepath.WalkDir(path, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !isCaseName(d.Name()) {
			return err
		}
		if files = append(files, name); len(files) > maxFiles {
			return fmt.Errorf("the directory %s has more than %d test case files; split the test cases into smaller sets", path, maxFiles)
		}
		return nil
	})
	if err == nil && len(files) == 0 {
		err = fmt.Errorf("%s: the directory has no test cases; expected files named case.yaml, NAME.case.yaml or testConfig.json", path)
	}
	return files, err
}

func isCaseName(name string) bool {
	if strings.EqualFold(name, "testConfig.json") {
		return true
	}
	stem, yaml := strings.CutSuffix(name, ".yaml")
	if !yaml {
		if stem, yaml = strings.CutSuffix(name, ".yml"); !yaml {
			return false
		}
	}
	return stem == "case" || strings.HasSuffix(stem, ".case")
}

// Load reads the cases of a file.
func Load(file string) ([]*Case, error) { return (*Folder)(nil).Load(file) }

var errOutside = errors.New("is outside the folder; copy the file into the folder and give its relative path")

// excludes reports whether a path leads out of the folder, by its name or through a symbolic link.
func (f *Folder) excludes(file string) bool {
	if f == nil || file == "" {
		return false
	}
	name, err := filepath.Rel(f.Dir, file)
	if err == nil {
		_, err = fs.Stat(f.FS, filepath.ToSlash(name))
	}
	return err != nil && !errors.Is(err, fs.ErrNotExist)
}

// Load reads the cases of a file in the folder, which may be nil.
func (f *Folder) Load(file string) ([]*Case, error) {
	if f.excludes(file) {
		return nil, fmt.Errorf("%s:1: the target of the link %w", file, errOutside)
	}
	text, err := textfile.Text(file, textfile.HashComments)
	if err != nil {
		return nil, err
	}
	if isTestConfig(text) || strings.EqualFold(filepath.Base(file), "testConfig.json") && textfile.CheckJSON(textfile.RelaxJSON(text)) != nil {
		return parseTestConfig(file, text, f)
	}
	return parseYAML(file, text, f)
}
